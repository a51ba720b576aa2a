#include <skein/replication/stream_check.h>

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include <skein/base/module_id.h>
#include <skein/base/text.h>
#include <skein/replication/peer_verdict.h>

namespace skein {

struct StreamCheck::Row {
  // Describes which servers lack a feature: Redis version `from` and older, and also Valkey if `in_valkey` is
  // set.
  struct Lack {
    PeerAge from = PeerAge::kRedis74;
    bool in_valkey = false;

    [[nodiscard]] bool hits(std::optional<RdbAudience> reader) const {
      return reader && (reader->age >= from || (in_valkey && reader->family == RdbFamily::kValkey));
    }
  };
  struct Option {
    std::string_view name;
    Lack lack;
  };

  std::string_view command;
  // The servers that lack the whole command. It applies only to rows without `options` or `payload_at`.
  Lack lack = {};
  std::span<const Option> options = {};
  std::size_t options_from = 0;
  bool options_end_at_id = false;
  std::size_t payload_at = 0;
};

namespace {

using CheckRow = StreamCheck::Row;

constexpr CheckRow::Lack kSince70{PeerAge::kRedis62};
constexpr CheckRow::Lack kSince74{PeerAge::kRedis70};
constexpr CheckRow::Lack kSince8{PeerAge::kRedis74};
constexpr CheckRow::Lack kOfRedis8{PeerAge::kRedis74, true};

constexpr CheckRow::Option kSetConditions[] = {{"IFEQ", kSince8},
                                               {"IFNE", kOfRedis8},
                                               {"IFDEQ", kOfRedis8},
                                               {"IFDNE", kOfRedis8}};
constexpr CheckRow::Option kEntryOptions[] = {{"KEEPREF", kOfRedis8},
                                              {"DELREF", kOfRedis8},
                                              {"ACKED", kOfRedis8},
                                              {"IDMP", kOfRedis8},
                                              {"IDMPAUTO", kOfRedis8}};
constexpr CheckRow::Option kExpiryConditions[] = {{"NX", kSince70},
                                                  {"XX", kSince70},
                                                  {"GT", kSince70},
                                                  {"LT", kSince70}};
constexpr CheckRow::Option kStreamCounters[] = {{"ENTRIESREAD", kSince70},
                                                {"ENTRIESADDED", kSince70},
                                                {"MAXDELETEDID", kSince70}};
constexpr CheckRow::Option kNewLibraries[] = {{"LOAD", kSince70}, {"RESTORE", kSince70}};

// The argument indexes at which options start in XGROUP CREATE or SETID, and in XSETID.
constexpr std::size_t kGroupOptionsFrom = 5;
constexpr std::size_t kSetIdOptionsFrom = 3;

constexpr std::array kCheckRows{
    CheckRow{.command = "SET", .options = kSetConditions, .options_from = 3},
    CheckRow{.command = "XADD", .options = kEntryOptions, .options_from = 2, .options_end_at_id = true},
    CheckRow{.command = "XTRIM", .options = kEntryOptions, .options_from = 2},
    CheckRow{.command = "PEXPIREAT", .options = kExpiryConditions, .options_from = 3},
    CheckRow{.command = "XGROUP", .options = kStreamCounters, .options_from = kGroupOptionsFrom},
    CheckRow{.command = "XSETID", .options = kStreamCounters, .options_from = kSetIdOptionsFrom},
    CheckRow{.command = "FUNCTION", .options = kNewLibraries, .options_from = 1},
    CheckRow{.command = "RESTORE", .payload_at = 3},
    CheckRow{.command = "RESTORE-ASKING", .payload_at = 3},
    CheckRow{"HPEXPIREAT", kSince74},
    CheckRow{"HPERSIST", kSince74},
    CheckRow{"HSETEX", kSince8},
    CheckRow{"HGETEX", kSince8},
    CheckRow{"HGETDEL", kSince8},
    CheckRow{"MSETEX", kSince8},
    CheckRow{"XDELEX", kOfRedis8},
    CheckRow{"XACKDEL", kOfRedis8},
    CheckRow{"XNACK", kOfRedis8},
    CheckRow{"TRIMSLOTS", kOfRedis8},
};

// Only this many trailing bytes of an argument are kept, CRLF included. That is more than any command or
// option name has, so a truncated argument cannot match one.
constexpr std::size_t kKeptOfWord = 24;
constexpr std::size_t kLineEnd = 2;
// A DUMP payload ends with a two-byte little-endian RDB version and an eight-byte checksum.
constexpr std::size_t kPayloadFooter = 10;
constexpr std::uint64_t kLongestNumber = std::uint64_t{1} << 48;

bool is_entry_id(std::string_view word) {
  return !word.empty() && word.find_first_not_of("0123456789-*") == std::string_view::npos;
}

// Lowercases the distance unit of a GEO command, because Redis 6.2 accepts only lowercase units.
void lower_unit(std::vector<std::string_view>& words) {
  std::size_t at = equals_ignore_case(words[0], "GEORADIUS")           ? 5
                   : equals_ignore_case(words[0], "GEORADIUSBYMEMBER") ? 4
                                                                       : 0;
  if (equals_ignore_case(words[0], "GEOSEARCHSTORE")) {
    for (std::size_t i = 3; i < words.size(); ++i) {
      if (equals_ignore_case(words[i], "BYRADIUS")) at = i + 2;
      if (equals_ignore_case(words[i], "BYBOX")) at = i + 3;
      if (equals_ignore_case(words[i], "FROMMEMBER")) ++i;
    }
  }
  if (at == 0 || at >= words.size()) return;
  for (const std::string_view unit : {"m", "km", "ft", "mi"}) {
    if (equals_ignore_case(words[at], unit)) words[at] = unit;
  }
}

}  // namespace

void StreamCheck::take(std::string_view bytes) {
  while (!bytes.empty() && expects_ != Expects::kNothing) {
    if (expects_ != Expects::kWord) {
      expects_ == Expects::kHead ? take_head(bytes.front()) : take_digit(bytes.front());
      bytes.remove_prefix(1);
      continue;
    }
    const std::size_t size = std::min<std::uint64_t>(number_, bytes.size());
    const bool matters = position_ == 0 || row_ != nullptr;
    if (matters) {
      const std::uint64_t before_end = number_ - std::min<std::uint64_t>(number_, kKeptOfWord);
      if (before_end < size) word_end_.append(bytes.substr(before_end, size - before_end));
      if (position_ != 0 && position_ == row_->payload_at)
        payload_head_.append(bytes.substr(0, std::min(size, kModulePayloadHead - payload_head_.size())));
    }
    bytes.remove_prefix(size);
    number_ -= size;
    if (number_ != 0) return;
    if (matters) {
      const std::string_view end = std::string_view(word_end_).substr(0, word_end_.size() - kLineEnd);
      position_ == 0 ? on_name(end) : on_argument(end);
      word_end_.clear();
    }
    ++position_;
    expects_ = unknown_.empty() ? Expects::kHead : Expects::kNothing;
  }
}

void StreamCheck::take_head(char byte) {
  if (byte == '\r' || byte == '\n') return;
  is_count_ = byte == '*';
  number_ = 0;
  expects_ = is_count_ || byte == '$' ? Expects::kNumber : Expects::kNothing;
}

void StreamCheck::take_digit(char byte) {
  if (byte == '\r') return;
  if (byte >= '0' && byte <= '9' && number_ < kLongestNumber) {
    number_ = 10 * number_ + static_cast<std::uint64_t>(byte - '0');
  } else if (byte != '\n') {
    expects_ = Expects::kNothing;
  } else if (is_count_) {
    position_ = 0;
    expects_ = Expects::kHead;
  } else {
    number_ += kLineEnd;
    expects_ = Expects::kWord;
  }
}

void StreamCheck::on_name(std::string_view name) {
  const auto* row = std::find_if(kCheckRows.begin(), kCheckRows.end(), [&](const CheckRow& each) {
    return each.command.size() == name.size() && equals_ignore_case(each.command, name);
  });
  row_ = nullptr;
  is_before_number_ = false;
  payload_head_.clear();
  if (const auto module = module_of_command(name); module && lacked_.has(*module)) unknown_ = to_upper(name);
  if (row == kCheckRows.end()) return;
  if (!row->options.empty() || row->payload_at != 0) {
    row_ = row;
  } else if (row->lack.hits(reader_)) {
    unknown_ = row->command;
  }
}

void StreamCheck::on_argument(std::string_view end) {
  if (position_ == row_->payload_at && end.size() >= kPayloadFooter) {
    const std::string_view footer = end.substr(end.size() - kPayloadFooter);
    const int version = static_cast<std::uint8_t>(footer[0]) | static_cast<std::uint8_t>(footer[1]) << 8;
    if (const auto module = module_of_payload(payload_head_); module && lacked_.has(*module))
      unknown_ = fmt::format("{} of {}", row_->command, kBuiltinModules[*module].values);
    if (reader_ && !reads_version(*reader_, version))
      unknown_ = fmt::format("{} with a payload of version {}", row_->command, version);
  }
  if (position_ < row_->options_from) return;
  for (const Row::Option& option : row_->options) {
    if (option.lack.hits(reader_) && equals_ignore_case(option.name, end))
      unknown_ = fmt::format("{} with {}", row_->command, option.name);
  }
  if (!row_->options_end_at_id) return;
  // Stop at XADD's entry ID, because the field names after it could look like options. A number that follows
  // an argument in kBeforeNumber is an option's value, not the ID.
  constexpr std::string_view kBeforeNumber[] = {"MAXLEN", "MINID", "LIMIT", "=", "~"};
  const bool was_before_number =
      std::exchange(is_before_number_,
                    std::any_of(std::begin(kBeforeNumber), std::end(kBeforeNumber),
                                [&](std::string_view word) { return equals_ignore_case(word, end); }));
  if (!was_before_number && is_entry_id(end)) row_ = nullptr;
}

std::vector<std::string_view> for_redis_62(std::span<const std::string_view> effect) {
  const std::size_t options_from = equals_ignore_case(effect[0], "XGROUP")   ? kGroupOptionsFrom
                                   : equals_ignore_case(effect[0], "XSETID") ? kSetIdOptionsFrom
                                                                             : effect.size();
  std::vector<std::string_view> words;
  for (std::size_t i = 0; i < effect.size(); ++i) {
    const auto is_this = [&](const CheckRow::Option& option) {
      return equals_ignore_case(option.name, effect[i]);
    };
    if (i >= options_from && std::any_of(std::begin(kStreamCounters), std::end(kStreamCounters), is_this)) {
      ++i;  // Skip the option's value too.
    } else {
      words.push_back(effect[i]);
    }
  }
  lower_unit(words);
  return words;
}

}  // namespace skein
