// The requests to the primary before its data comes, and the meaning of its answers.
#include <skein/replication/primary_link_machine.h>

#include <algorithm>
#include <initializer_list>
#include <utility>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/base/wire_words.h>
#include <skein/replication/primary_recovery.h>
#include <skein/replication/valkey_version.h>
#include <skein/resp/login.h>
#include <skein/resp/missing_acl_rule.h>
#include <skein/resp/request_text.h>

namespace skein {

namespace {

using namespace link_effect;

// The longest of redis's own lines, that of protected mode, has about a thousand characters.
constexpr std::size_t kMaxLine = 4096;
// No stream has been that long, and sums with it do not overflow.
constexpr std::int64_t kMaxOffset = std::int64_t{1} << 62;

bool starts_with_any(std::string_view line, std::initializer_list<std::string_view> beginnings) {
  return std::any_of(beginnings.begin(), beginnings.end(),
                     [&](std::string_view b) { return line.starts_with(b); });
}

LinkRejection rejection_in(const std::string& reply) {
  if (starts_with_any(reply, {"-WRONGPASS", "-NOAUTH", "-ERR invalid password"}))
    return LinkRejection::kPassword;
  return reply.starts_with("-NOPERM") ? LinkRejection::kPermission : LinkRejection::kNone;
}

}  // namespace

std::optional<std::string> PrimaryLinkMachine::take_line(std::string_view& bytes, MonoTime now,
                                                         Effects& effects) {
  const std::size_t end = bytes.find('\n');
  const std::size_t size = std::min(end, bytes.size());
  if (line_.size() + size > kMaxLine) {
    bytes = {};
    fail("The primary sent a line without end; this is no reply.", now, effects);
    return std::nullopt;
  }
  line_ += bytes.substr(0, size);
  if (end == std::string_view::npos) {
    bytes = {};
    return std::nullopt;
  }
  bytes.remove_prefix(end + 1);
  std::string line = std::exchange(line_, {});
  if (line.ends_with('\r')) line.pop_back();
  // The line will be shown in the log.
  for (char& c : line) {
    if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f) c = '?';
  }
  return line;
}

void PrimaryLinkMachine::on_answer(std::string line, const std::optional<Place>& place, MonoTime now,
                                   Effects& effects) {
  auto& introducing = std::get<Introducing>(phase_);
  const Question question = introducing.open.front();
  introducing.open.erase(introducing.open.begin());
  const auto not_critical = [&](std::string_view option) {
    if (!line.starts_with('-')) return;
    say(effects, Say::Level::kNotice,
        fmt::format("(Non critical) Master does not understand REPLCONF {}: {}", option, line));
  };
  switch (question) {
    case Question::kPing: on_pong(line, now, effects); return;
    case Question::kAuth: on_auth_answer(line, now, effects); break;
    case Question::kPort: not_critical("listening-port"); break;
    case Question::kIp: not_critical("ip-address"); break;
    case Question::kCapabilities:
      not_critical("capa");
      on_capabilities_answer(line);
      break;
    case Question::kToken:
      if (line.starts_with('-'))
        fail(fmt::format("The primary refuses synchronous replication: {}", line), now, effects);
      break;
    case Question::kVersion: on_version_answer(line, effects); break;
    case Question::kRedis8: introducing.modules.keeps_emptied_root = !knows_probed_command(line); break;
    case Question::kModule:
      if (!knows_probed_command(line))
        introducing.modules.lacked.add(kBuiltinModules.size() - 1 - introducing.open.size());
      break;
    case Question::kOffer: on_offer_answer(line, effects); break;
    case Question::kDataset: on_dataset_answer(line, now, effects); break;
    case Question::kPsync: on_psync_answer(line, place, now, effects); break;
  }
  const auto* still = std::get_if<Introducing>(&phase_);
  if (still == nullptr) rejection_ = rejection_in(line);
  if (still == nullptr || !still->open.empty() || question == Question::kPsync) return;
  primary_modules_ = still->modules;
  if (still->wants_offer && place) return offer(*place, effects);
  ask(place, effects);
}

void PrimaryLinkMachine::offer(const Place& place, Effects& effects) {
  auto& introducing = std::get<Introducing>(phase_);
  introducing.wants_offer = false;
  introducing.open.push_back(Question::kOffer);
  const RecoveryOffer own{{place.id, place.offset, place.last_write.value_or(place.offset)},
                          !place.last_write};
  std::string bytes;
  request_text::append(bytes, {"REPLCONF", wire_words::kRecoveryOffer, own.encode()});
  effects.emplace_back(Send{std::move(bytes)});
}

// After any other answer, PSYNC follows. The primary refuses it until its recovery has ended.
void PrimaryLinkMachine::on_offer_answer(std::string_view line, Effects& effects) {
  if (!line.starts_with('+') || line.substr(1) != wire_words::kSendDataset) return;
  say(effects, Say::Level::kNotice,
      "The primary has crashed and lacks writes that this replica has. Sending it this replica's dataset");
  primary_was_down_ = true;
  std::get<Introducing>(phase_).open.push_back(Question::kDataset);
  effects.emplace_back(SendDataset{});
}

void PrimaryLinkMachine::on_dataset_answer(const std::string& line, MonoTime now, Effects& effects) {
  primary_was_down_ = true;
  if (!line.starts_with('+'))
    return fail(fmt::format("The primary did not accept this replica's dataset: {}", line), now, effects);
  say(effects, Say::Level::kNotice, "The primary has received this replica's dataset");
  retry(now, effects);
}

void PrimaryLinkMachine::on_capabilities_answer(std::string_view line) {
  if (!line.starts_with('+')) return;
  auto& introducing = std::get<Introducing>(phase_);
  for_each_listed(line, ' ', [&](std::string_view word) {
    if (word == wire_words::kKeepsEmptiedRoot) introducing.modules.keeps_emptied_root = true;
    if (word == wire_words::kRecovery) introducing.wants_offer = settings_.offers_recovery;
    if (!word.starts_with(wire_words::kModulesAre)) return;
    introducing.has_listed_modules = true;
    introducing.modules.lacked =
        ModuleSet::all() - ModuleSet::parse(word.substr(wire_words::kModulesAre.size()));
  });
}

// Valkey and Skein accept REPLCONF VERSION. Redis does not, and is probed with commands that lack their
// arguments.
void PrimaryLinkMachine::on_version_answer(std::string_view line, Effects& effects) {
  auto& introducing = std::get<Introducing>(phase_);
  if (introducing.has_listed_modules) return;
  if (line.starts_with('+'))
    introducing.modules = {.is_valkey_or_older_skein = true, .lacked = ModuleSet::all()};
  if (!line.starts_with("-ERR Unrecognized")) return;
  std::string bytes;
  request_text::append(bytes, {"HSETEX"});
  introducing.open.push_back(Question::kRedis8);
  for (const BuiltinModule& module : kBuiltinModules) {
    request_text::append(bytes, {module.probe_command});
    introducing.open.push_back(Question::kModule);
  }
  effects.emplace_back(Send{std::move(bytes)});
}

void PrimaryLinkMachine::on_pong(const std::string& line, MonoTime now, Effects& effects) {
  // A primary that waits for its replicas after a crash answers LOADING, as does one that loads a file.
  const bool is_admitted =
      line.starts_with('+') || (settings_.offers_recovery && line.starts_with("-LOADING"));
  // A primary that knows no PING by that name (rename-command) answers, which is all that is asked.
  if (!is_admitted && !starts_with_any(line, {"-NOAUTH", "-NOPERM", "-ERR operation not permitted",
                                              "-ERR unknown command"})) {
    fail(fmt::format("Error reply to PING from master: '{}'", line), now, effects);
    return;
  }
  say(effects, Say::Level::kNotice, "Master replied to PING, replication can continue...");
  introduce(!settings_.is_password_implied || !is_admitted, effects);
}

void PrimaryLinkMachine::introduce(bool logs_in, Effects& effects) {
  std::vector<Question> open;
  std::string bytes;
  if (logs_in && !settings_.password.empty()) {
    request_text::append(bytes, auth_command(settings_.user, settings_.password));
    open.push_back(Question::kAuth);
  }
  // A server closes the connection of a client that sends more than ten words before it has logged in, so
  // this capability does not fit beside the others.
  std::vector<std::string> introduction{"REPLCONF", "listening-port",
                                        fmt::format("{}", settings_.listening_port)};
  if (settings_.may_be_promoted)
    introduction.insert(introduction.end(), {"capa", std::string(wire_words::kSuccessorCheck)});
  if (settings_.may_be_promoted && !settings_.listener_key.empty())
    introduction.insert(introduction.end(),
                        {"capa", std::string(wire_words::kListenerKeyIs) + settings_.listener_key});
  if (settings_.offers_recovery)
    introduction.insert(introduction.end(), {"capa", std::string(wire_words::kRecovery)});
  request_text::append(bytes, introduction);
  open.push_back(Question::kPort);
  if (!settings_.announced_ip.empty()) {
    request_text::append(bytes, {"REPLCONF", "ip-address", settings_.announced_ip});
    open.push_back(Question::kIp);
  }
  request_text::append(bytes,
                       {"REPLCONF", "capa", "eof", "capa", "psync2", "capa", wire_words::kSkeinCapability,
                        "capa", std::string(wire_words::kModulesAre) + ModuleSet::all().names()});
  open.push_back(Question::kCapabilities);
  if (!source_.is_none()) {
    request_text::append(bytes, {"REPLCONF", "capa", std::string(wire_words::kSourceIs) + source_.str(),
                                 "capa", wire_words::kIdOffsetCapability, "capa",
                                 std::string(wire_words::kNodeIs) + self_.str()});
    open.push_back(Question::kCapabilities);
  }
  if (!token_.empty()) {
    request_text::append(bytes,
                         {"REPLCONF", "sync-token", fmt::format("{}-{}", token_.source, token_.replica)});
    open.push_back(Question::kToken);
  }
  // A command of its own: Redis refuses all of one in which it stands.
  request_text::append(bytes, {"REPLCONF", "version", kVersionForValkey});
  open.push_back(Question::kVersion);
  phase_ = Introducing{.open = std::move(open)};
  effects.emplace_back(Send{std::move(bytes)});
}

void PrimaryLinkMachine::on_auth_answer(const std::string& line, MonoTime now, Effects& effects) {
  if (!line.starts_with('-')) return;
  if (says_no_password_needed(line)) {
    say(effects, Say::Level::kWarning,
        fmt::format(
            "masterauth is set, but the primary needs no password; continuing without authentication ({}).",
            line));
    return;
  }
  const bool is_first = rejection_ != LinkRejection::kPassword;
  fail(fmt::format("Unable to AUTH to MASTER: {}", line), now, effects);
  if (is_first && settings_.is_password_implied && rejection_in(line) == LinkRejection::kPassword) {
    say(effects, Say::Level::kWarning,
        "This replica logs in with its requirepass, because masterauth is unset, and ACL SETUSER changes neither. "
        "Set requirepass or masterauth to the primary's password");
  }
}

void PrimaryLinkMachine::ask(const std::optional<Place>& place, Effects& effects) {
  const std::string id = place ? place->id.str() : "?";
  const std::string next = place ? fmt::format("{}", place->offset.value + 1) : "-1";
  if (place) {
    say(effects, Say::Level::kNotice,
        fmt::format("Trying a partial resynchronization (request {}:{}).", id, next));
  } else {
    say(effects, Say::Level::kNotice, "Partial resynchronization not possible (no cached master)");
  }
  std::string bytes;
  if (taking_over_) {
    request_text::append(bytes, {"PSYNC", id, next, "FAILOVER"});
  } else {
    request_text::append(bytes, {"PSYNC", id, next});
  }
  phase_ = Introducing{.open = {Question::kPsync}, .asked_for_more = place.has_value()};
  effects.emplace_back(Send{std::move(bytes)});
}

void PrimaryLinkMachine::on_psync_answer(const std::string& line, const std::optional<Place>& place,
                                         MonoTime now, Effects& effects) {
  constexpr std::string_view kFullResync = "+FULLRESYNC";
  constexpr std::string_view kContinue = "+CONTINUE";
  const std::string_view text = line;
  if (taking_over_) {
    taking_over_ = false;
    // Either answer says that it has become a primary.
    const bool taken = text.starts_with(kFullResync) || text.starts_with(kContinue);
    effects.emplace_back(TakeOverAnswered{taken});
    if (!taken) {
      fail(fmt::format("The failover target refused to become the primary: {}", line), now, effects);
      return;
    }
  }
  if (text.starts_with(kFullResync)) {
    on_full_resync(text.substr(kFullResync.size()), now, effects);
  } else if (text.starts_with(kContinue)) {
    on_continue(text.substr(kContinue.size()), place, now, effects);
  } else if (text.starts_with('-')) {
    on_psync_refused(line, now, effects);
  } else {
    fail(fmt::format("Unexpected reply to PSYNC from master: {}", line), now, effects);
  }
}

// " <id> <offset>"
void PrimaryLinkMachine::on_full_resync(std::string_view rest, MonoTime now, Effects& effects) {
  constexpr std::size_t kIdEnd = 1 + ReplicationId::kSize;
  if (rest.size() > kIdEnd + 1 && rest[0] == ' ' && rest[kIdEnd] == ' ') {
    const auto id = ReplicationId::parse(rest.substr(1, ReplicationId::kSize));
    const auto offset = parse_int64(rest.substr(kIdEnd + 1));
    if (id && offset && *offset >= 0 && *offset <= kMaxOffset) {
      say(effects, Say::Level::kNotice, fmt::format("Full resync from master: {}:{}", id->view(), *offset));
      phase_ = AwaitingPayload{*id, ReplOffset{*offset}};
      return;
    }
  }
  fail("Master replied with wrong +FULLRESYNC syntax.", now, effects);
}

// "", " <id>", " <id> <offset>" or " <id> <offset> <recovery points><previous ID>". Each point ends with a
// comma.
void PrimaryLinkMachine::on_continue(std::string_view rest, const std::optional<Place>& place, MonoTime now,
                                     Effects& effects) {
  if (!std::get<Introducing>(phase_).asked_for_more) {
    fail("The primary replied +CONTINUE, but this replica did not request a partial resync.", now, effects);
    return;
  }
  std::optional<ReplicationId> id;
  std::optional<std::int64_t> begins_at = 0;
  std::string points;
  if (!rest.empty()) {
    const std::size_t id_end = rest.find(' ', 1);
    if (rest[0] == ' ') id = ReplicationId::parse(rest.substr(1, id_end - 1));
    if (id_end != std::string_view::npos) {
      const std::size_t offset_end = rest.find(' ', id_end + 1);
      begins_at = parse_int64(rest.substr(0, offset_end).substr(id_end + 1));
      if (offset_end != std::string_view::npos) points = rest.substr(offset_end + 1);
    }
    if (!id || !begins_at) {
      fail("Master replied with wrong +CONTINUE syntax.", now, effects);
      return;
    }
    if (place && *id == place->id) id.reset();
  }
  say(effects, Say::Level::kNotice, "Successful partial resynchronization with master.");
  if (id) say(effects, Say::Level::kNotice, fmt::format("Master replication ID changed to {}", id->view()));
  say(effects, Say::Level::kNotice, "MASTER <-> REPLICA sync: Master accepted a Partial Resynchronization.");
  phase_ = Streaming{now};
  const std::size_t points_end = points.rfind(',') + 1;
  const ReplicationId previous_id = ReplicationId::parse(points.substr(points_end)).value_or(ReplicationId{});
  points.resize(points_end);
  effects.emplace_back(Continue{id, ReplOffset{begins_at.value_or(0)}, std::move(points), previous_id});
  effects.emplace_back(Acknowledge{});
}

void PrimaryLinkMachine::on_psync_refused(const std::string& line, MonoTime now, Effects& effects) {
  if (starts_with_any(line, {"-NOMASTERLINK", "-LOADING"})) {
    say(effects, Say::Level::kNotice,
        fmt::format("Master is currently unable to PSYNC but should be in the future: {}", line));
    retry(now, effects);
    return;
  }
  if (const std::string right = missing_acl_rule(line); !right.empty()) {
    fail(
        fmt::format(
            "The primary denied replication: {} (masteruser lacks {} there, and needs +psync +replconf +ping)",
            line, right),
        now, effects);
    return;
  }
  // Nothing that another command would change.
  if (starts_with_any(line, {"-NOAUTH", "-NOPERM", "-DENIED"})) {
    fail(
        fmt::format(
            "The primary denied replication: {} (check masteruser and masterauth here, and that user's ACL on the primary)",
            line),
        now, effects);
    return;
  }
  say(effects, Say::Level::kNotice,
      fmt::format("Master does not support PSYNC or is in error state (reply: {})", line));
  say(effects, Say::Level::kNotice, "Retrying with SYNC...");
  old_protocol_ = true;
  phase_ = AwaitingPayload{};
  effects.emplace_back(Send{"*1\r\n$4\r\nSYNC\r\n"});
}

}  // namespace skein
