#include "client_filter.h"

#include <algorithm>
#include <array>
#include <set>

#include <skein/base/text.h>
#include <skein/session/access.h>
#include <skein/session/session_line.h>

namespace skein {

namespace {

// The input to the parser of one client filter. On invalid input, the parser replies with an error and
// returns an empty predicate.
struct FilterValue {
  Call& call;
  std::size_t& at;  // The argument index of the value. The parser advances it to the last value it uses.
  std::string_view name;

  [[nodiscard]] std::string_view text() const { return call.arg(at); }
  [[nodiscard]] bool is_negated() const { return name.starts_with("NOT-"); }
  [[nodiscard]] ClientFilter::Test refuse(std::string_view error) const {
    call.reply.error(error);
    return {};
  }
};

ClientFilter::Test filter_by_id(const FilterValue& value) {
  // As in Valkey, the list after NOT-ID may be empty, so a word that is not a number starts the next filter.
  if (value.is_negated() && !parse_int64(value.text())) {
    --value.at;
    return [](const Session&) { return false; };
  }
  std::set<std::uint64_t> ids;
  for (;; ++value.at) {
    const auto id = parse_int64(value.text());
    if (!id || *id < 1) return value.refuse("ERR client-id should be greater than 0");
    ids.insert(static_cast<std::uint64_t>(*id));
    if (value.at + 1 == value.call.size() || !parse_int64(value.call.arg(value.at + 1))) break;
  }
  return [ids = std::move(ids)](const Session& session) { return ids.contains(session.id()); };
}

ClientFilter::Test filter_by_type(const FilterValue& value) {
  const auto type = parse_client_class(value.text());
  if (!type) return value.refuse(errors::unknown_client_type(errors::shown(value.text())));
  return [type](const Session& session) { return class_of(session) == *type; };
}

ClientFilter::Test filter_by_user(const FilterValue& value) {
  const User* const user = value.call.node.access.users().find(value.text()).get();
  if (user == nullptr) return value.refuse(fmt::format("ERR No such user '{}'", errors::shown(value.text())));
  return [user](const Session& session) { return session.user.get() == user; };
}

// Matches clients whose field equals the filter's value. An empty value matches no client, not even an
// unnamed one.
template <std::string Session::*kField>
ClientFilter::Test filter_by_text(const FilterValue& value) {
  return [text = value.text()](const Session& session) { return !text.empty() && session.*kField == text; };
}

template <std::string ClientLibrary::*kField>
ClientFilter::Test filter_by_library(const FilterValue& value) {
  return [text = value.text()](const Session& session) {
    return !text.empty() && session.library != nullptr && (*session.library).*kField == text;
  };
}

std::string not_an_integer(std::string_view name) {
  return fmt::format("ERR {} is not an integer or out of range", name);
}

template <MonoTime Session::*kSince>
ClientFilter::Test filter_by_age(const FilterValue& value) {
  const std::string name = to_lower(value.name);
  const auto least = parse_int64(value.text());
  if (!least) return value.refuse(not_an_integer(name));
  if (*least < 1) return value.refuse(fmt::format("ERR {} should be greater than 0", name));
  return [least, now = value.call.now.mono](const Session& session) {
    return std::chrono::duration_cast<seconds>(now - session.*kSince).count() >= *least;
  };
}

ClientFilter::Test filter_by_db(const FilterValue& value) {
  const auto db = parse_int64(value.text());
  if (!db) return value.refuse(not_an_integer(value.name));
  const int count = value.call.keyspace.count();
  if (*db < 0 || *db >= count)
    return value.refuse(fmt::format("ERR {} number should be between 0 and {}", value.name, count - 1));
  return [db](const Session& session) { return session.db == *db; };
}

ClientFilter::Test filter_by_ip(const FilterValue& value) {
  return [ip = value.text()](const Session& session) {
    const std::string_view host = std::string_view(session.address).substr(0, session.address.rfind(':'));
    return (host.starts_with('[') ? host.substr(1, host.size() - 2) : host) == ip;
  };
}

// Matches clients that have all the flag or capability letters in the filter's value.
ClientFilter::Test filter_by_letters(const FilterValue& value, std::string_view what, std::string_view known,
                                     std::string (*letters_of)(const Session&)) {
  if (value.text().find_first_not_of(known) != std::string_view::npos) {
    return value.refuse(fmt::format("ERR Unknown {} found in the {} filter: {}", what,
                                    value.is_negated() ? value.name : "provided",
                                    errors::shown(value.text(), 128)));
  }
  std::string wanted;
  std::ranges::copy_if(known, std::back_inserter(wanted),
                       [&](char letter) { return value.text().find(letter) != std::string_view::npos; });
  return [wanted = std::move(wanted), letters_of](const Session& session) {
    return wanted.find_first_not_of(letters_of(session)) == std::string::npos;
  };
}

// The accepted letters include Valkey's flags for client states that Skein does not have. Those letters match
// no client.
ClientFilter::Test filter_by_flags(const FilterValue& value) {
  return filter_by_letters(value, "flags", "OSMPxbtRBdcuAUreTIiEN", client_flags);
}

ClientFilter::Test filter_by_capa(const FilterValue& value) {
  return filter_by_letters(value, "capa", "r", [](const Session& session) {
    return std::string(session.shuts(gate::kRedirect) ? "r" : "");
  });
}

ClientFilter::Test skip_client(const Session& self, bool skips) {
  return [&self, skips](const Session& session) { return !skips || &session != &self; };
}

ClientFilter::Test filter_by_skipme(const FilterValue& value) {
  const bool skips = value.call.is_word(value.at, "yes");
  if (!skips && !value.call.is_word(value.at, "no")) return value.refuse(errors::kSyntax);
  return skip_client(value.call.session, skips);
}

struct FilterRow {
  std::string_view name;
  std::string_view negated_name;  // Empty if the filter has no negation.
  ClientFilter::Test (*parse)(const FilterValue&);
};

constexpr auto kFilterRows = std::to_array<FilterRow>({
    {"ID", "NOT-ID", filter_by_id},
    {"TYPE", "NOT-TYPE", filter_by_type},
    {"USER", "NOT-USER", filter_by_user},
    {"ADDR", "NOT-ADDR", filter_by_text<&Session::address>},
    {"LADDR", "NOT-LADDR", filter_by_text<&Session::local_address>},
    {"NAME", "NOT-NAME", filter_by_text<&Session::name>},
    {"LIB-NAME", "NOT-LIB-NAME", filter_by_library<&ClientLibrary::name>},
    {"LIB-VER", "NOT-LIB-VER", filter_by_library<&ClientLibrary::version>},
    {"FLAGS", "NOT-FLAGS", filter_by_flags},
    {"CAPA", "NOT-CAPA", filter_by_capa},
    {"DB", "NOT-DB", filter_by_db},
    {"IP", "NOT-IP", filter_by_ip},
    {"MAXAGE", "", filter_by_age<&Session::created>},
    {"IDLE", "", filter_by_age<&Session::last_active>},
    {"SKIPME", "", filter_by_skipme},
});

const FilterRow* find_filter_row(std::string_view word) {
  const auto row = std::ranges::find_if(kFilterRows, [&](const FilterRow& each) {
    return equals_ignore_case(word, each.name) || equals_ignore_case(word, each.negated_name);
  });
  return word.empty() || row == kFilterRows.end() ? nullptr : &*row;
}

}  // namespace

bool ClientFilter::is_filter_name(std::string_view word) { return find_filter_row(word) != nullptr; }

std::optional<ClientFilter> ClientFilter::parse(Call& call, bool skips_self) {
  ClientFilter filter;
  filter.tests_.emplace("SKIPME", skip_client(call.session, skips_self));
  for (std::size_t at = 2; at < call.size(); ++at) {
    const std::string_view word = call.arg(at);
    const FilterRow* const row = find_filter_row(word);
    if (row == nullptr || ++at == call.size()) {
      call.reply.error(errors::kSyntax);
      return std::nullopt;
    }
    const FilterValue value{call, at, equals_ignore_case(word, row->name) ? row->name : row->negated_name};
    Test test = row->parse(value);
    if (!test) return std::nullopt;
    if (value.is_negated()) test = std::not_fn(std::move(test));
    if (value.name != "NOT-ID") filter.tests_.erase(value.name);
    filter.tests_.emplace(value.name, std::move(test));
  }
  return filter;
}

bool ClientFilter::matches(const Session& session) const {
  return std::ranges::all_of(tests_, [&](const auto& named) { return named.second(session); });
}

}  // namespace skein
