#include "config_codec.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/sentinel/hello.h>

namespace skein::sentinel {

namespace {

constexpr std::string_view kUnknown = "Unrecognized sentinel configuration statement.";
// Starts a configuration line that records a manually promoted replica. The arguments are <name> <host>
// <port>, plus "undecided" if the replica's data has diverged. redis-sentinel and older Skein versions treat
// the line as a comment, so it may be stale in a file that one of those programs has rewritten.
constexpr std::string_view kPromotedByHand = "#skein:promoted-by-hand";
constexpr std::string_view kUndecided = "undecided";
// Starts a configuration line that persists Membership::is_vacated. The arguments are <name> <host> <port>.
constexpr std::string_view kVacated = "#skein:vacated";
// Starts a configuration line that persists RoleHistory::replaced_id. The arguments are <name> <host> <port>
// <replication ID>.
constexpr std::string_view kReplaced = "#skein:replaced";
// Starts a configuration line that persists a recent vote, after which other candidates are refused. The
// arguments are <name> <run ID> <epoch>.
constexpr std::string_view kVoted = "#skein:voted";
constexpr std::string_view kNoSuchShard = "No such master with specified name.";

constexpr std::array<std::string_view, 9> kGlobal{
    "announce-ip",   "announce-port", "deny-scripts-reconfig", "sentinel-user",     "sentinel-pass",
    "current-epoch", "myid",          "resolve-hostnames",     "announce-hostnames"};

// Parses an integer. For compatibility with existing files, an invalid number is read as 0.
std::int64_t number_of(const std::string& word) { return parse_int64(word).value_or(0); }

Result<void> read_yes_no(const std::string& word, bool& value, std::string_view error) {
  if (!equals_ignore_case(word, "yes") && !equals_ignore_case(word, "no")) return Error(std::string(error));
  value = equals_ignore_case(word, "yes");
  return {};
}

Result<void> read_time(const std::string& word, milliseconds& value) {
  const std::int64_t number = number_of(word);
  if (number <= 0) return Error("negative or zero time parameter.");
  value = std::min(milliseconds(number), kLongestWait);
  return {};
}

std::string yes_no(bool value) { return value ? "yes" : "no"; }
std::string text_of(milliseconds time) { return fmt::format("{}", time.count()); }
std::string text_of(Epoch epoch) { return fmt::format("{}", epoch.value); }

}  // namespace

int ConfigCodec::load_pass(const Words& words) {
  if (words.empty()) return 2;
  const std::string name = to_lower(words[0]);
  if (std::find(kGlobal.begin(), kGlobal.end(), name) != kGlobal.end()) return 0;
  if (name[0] == '#') return 3;
  return name == "monitor" ? 1 : 2;
}

Result<void> ConfigCodec::read(const Words& words, const std::function<bool(const std::string&)>& can_run) {
  if (words.size() < 2) return Error(std::string(kUnknown));
  if (words[0].starts_with('#')) {
    read_marker(words);
    return {};
  }
  if (words.size() == 2) {
    bool is_known = true;
    auto read = read_global(words, is_known);
    return is_known ? read : Error(std::string(kUnknown));
  }
  if (equals_ignore_case(words[0], "monitor")) return read_monitor(words);
  return read_of_shard(words, can_run);
}

Result<void> ConfigCodec::read_global(const Words& words, bool& is_known) {
  const std::string name = to_lower(words[0]);
  const std::string& value = words[1];
  Settings& settings = state_.settings;
  if (name == "announce-ip") {
    settings.announce_ip = value;
  } else if (name == "announce-port") {
    settings.announce_port = static_cast<int>(number_of(value));
  } else if (name == "sentinel-user") {
    settings.user = value;
  } else if (name == "sentinel-pass") {
    settings.password = value;
  } else if (name == "current-epoch") {
    state_.current_epoch = std::max(state_.current_epoch, Epoch{parse_uint64(value).value_or(0)});
  } else if (name == "myid") {
    if (value.size() != kRunIdSize) return Error("Malformed Sentinel id in myid option.");
    state_.run_id = value;
  } else if (name == "deny-scripts-reconfig") {
    return read_yes_no(value, settings.deny_scripts_reconfig,
                       "Please specify yes or no for the deny-scripts-reconfig options.");
  } else if (name == "resolve-hostnames") {
    return read_yes_no(value, settings.resolve_hostnames,
                       "Please specify yes or no for the resolve-hostnames option.");
  } else if (name == "announce-hostnames") {
    return read_yes_no(value, settings.announce_hostnames,
                       "Please specify yes or no for the announce-hostnames option.");
  } else {
    is_known = false;
  }
  return {};
}

Result<void> ConfigCodec::read_monitor(const Words& words) {
  if (words.size() != 5) return Error(std::string(kUnknown));
  const std::int64_t quorum = number_of(words[4]);
  if (quorum <= 0) return Error("Quorum must be 1 or greater.");
  const auto address = members_.read_address(words[2], static_cast<int>(number_of(words[3])));
  if (!address) return Error("Can't resolve instance hostname.");
  const auto shard = members_.add_shard(words[1], *address, static_cast<unsigned>(quorum));
  if (!shard) return shard.error();
  return {};
}

Result<void> ConfigCodec::read_of_shard(const Words& words,
                                        const std::function<bool(const std::string&)>& can_run) {
  const std::string name = to_lower(words[0]);
  const bool is_member = name == "known-slave" || name == "known-replica" || name == "known-sentinel";
  const std::size_t wanted = name == "rename-command" ? 4 : 3;
  constexpr std::array<std::string_view, 12> kNames{"down-after-milliseconds",
                                                    "failover-timeout",
                                                    "parallel-syncs",
                                                    "notification-script",
                                                    "client-reconfig-script",
                                                    "auth-pass",
                                                    "auth-user",
                                                    "config-epoch",
                                                    "leader-epoch",
                                                    "master-reboot-down-after-period",
                                                    "rename-command",
                                                    ""};
  if (!is_member && (words.size() != wanted || std::find(kNames.begin(), kNames.end(), name) == kNames.end()))
    return Error(std::string(kUnknown));
  Shard* const shard = members_.find(words[1]);
  if (shard == nullptr) return Error(std::string(kNoSuchShard));
  if (is_member) return read_member(*shard, words);

  const std::string& value = words[2];
  ShardSettings& settings = shard->settings;
  if (name == "down-after-milliseconds") return read_time(value, settings.down_after);
  if (name == "failover-timeout") return read_time(value, settings.failover_timeout);
  if (name == "parallel-syncs") {
    settings.parallel_syncs = static_cast<int>(number_of(value));
  } else if (name == "notification-script") {
    if (!can_run(value)) return Error("Notification script seems non existing or non executable.");
    settings.notification_script = value;
  } else if (name == "client-reconfig-script") {
    if (!can_run(value)) return Error("Client reconfiguration script seems non existing or non executable.");
    settings.client_reconfig_script = value;
  } else if (name == "auth-pass") {
    settings.password = value;
  } else if (name == "auth-user") {
    settings.user = value;
  } else if (name == "config-epoch") {
    shard->config_epoch = {parse_uint64(value).value_or(0)};
    state_.current_epoch = std::max(state_.current_epoch, shard->config_epoch);
  } else if (name == "leader-epoch") {
    shard->vote_epoch = {parse_uint64(value).value_or(0)};
  } else if (name == "rename-command") {
    if (!settings.renamed_commands.emplace(to_upper(value), words[3]).second)
      return Error("Same command renamed multiple times with rename-command.");
  } else {
    const std::int64_t time = number_of(value);
    if (time < 0) return Error("negative time parameter.");
    settings.reboot_down_after = milliseconds(time);
  }
  return {};
}

// Parses `known-replica <name> <host> <port>` or `known-sentinel <name> <host> <port> <run id>`.
Result<void> ConfigCodec::read_member(Shard& shard, const Words& words) {
  const bool is_sentinel = equals_ignore_case(words[0], "known-sentinel");
  if (words.size() != 4 && !(is_sentinel && words.size() == 5)) return Error(std::string(kUnknown));
  // Ignore known-sentinel lines in the old format, which has no run ID.
  if (is_sentinel && words.size() == 4) return {};
  const int port = static_cast<int>(number_of(words[3]));
  if (port < 0 || port > 65535) return Error("Invalid port number.");
  const auto address = members_.read_address(words[2], port);
  if (!address) return Error("Can't resolve instance hostname.");
  // A duplicate entry in the file is ignored rather than reported as an error.
  is_sentinel ? members_.add_sentinel(shard, *address, words[4]) : members_.add_replica(shard, *address);
  return {};
}

void ConfigCodec::read_marker(const Words& words) {
  if (words.size() < 4) return;
  Shard* const shard = members_.find(words[1]);
  if (shard != nullptr && words[0] == kVoted && is_run_id(words[2]) &&
      words[3] == text_of(shard->vote_epoch)) {
    shard->vote = words[2];
    shard->voted_at = state_.now.mono;
    return;
  }
  const auto address = members_.read_address(words[2], static_cast<int>(number_of(words[3])));
  if (shard == nullptr || !address) return;
  const auto replica = members_.find_replica(*shard, *address);
  if (replica == nullptr) return;
  if (words[0] == kVacated) replica->membership.is_vacated = true;
  if (words[0] == kReplaced && words.size() > 4) replica->past.replaced_id = words[4];
  if (words[0] != kPromotedByHand) return;
  replica->past.promoted_manually = true;
  if (words.back() == kUndecided) replica->conflict = Conflict::kDiverged;
}

std::vector<Words> ConfigCodec::write() const {
  const Settings& settings = state_.settings;
  std::vector<Words> lines;
  lines.push_back({"myid", state_.run_id});
  if (!settings.deny_scripts_reconfig) lines.push_back({"deny-scripts-reconfig", "no"});
  if (settings.resolve_hostnames) lines.push_back({"resolve-hostnames", yes_no(true)});
  if (settings.announce_hostnames) lines.push_back({"announce-hostnames", yes_no(true)});
  for (const auto& shard : state_.shards) write_shard(*shard, lines);
  lines.push_back({"current-epoch", text_of(state_.current_epoch)});
  if (!settings.announce_ip.empty()) lines.push_back({"announce-ip", settings.announce_ip});
  if (settings.announce_port != 0)
    lines.push_back({"announce-port", fmt::format("{}", settings.announce_port)});
  if (!settings.user.empty()) lines.push_back({"sentinel-user", settings.user});
  if (!settings.password.empty()) lines.push_back({"sentinel-pass", settings.password});
  return lines;
}

void ConfigCodec::write_shard(const Shard& shard, std::vector<Words>& lines) const {
  const ShardSettings& settings = shard.settings;
  const Address& primary = shard.current_address();
  const auto add = [&](std::string name, std::string value) {
    lines.push_back({std::move(name), shard.name, std::move(value)});
  };
  const auto add_text = [&](std::string name, const std::string& value) {
    if (!value.empty()) add(std::move(name), value);
  };
  lines.push_back({"monitor", shard.name, state_.shown(primary), fmt::format("{}", primary.port),
                   fmt::format("{}", settings.quorum)});
  if (settings.down_after != state_.periods.default_down_after)
    add("down-after-milliseconds", text_of(settings.down_after));
  if (settings.failover_timeout != state_.periods.default_failover_timeout)
    add("failover-timeout", text_of(settings.failover_timeout));
  if (settings.parallel_syncs != ShardSettings{}.parallel_syncs)
    add("parallel-syncs", fmt::format("{}", settings.parallel_syncs));
  add_text("notification-script", settings.notification_script);
  add_text("client-reconfig-script", settings.client_reconfig_script);
  add_text("auth-pass", settings.password);
  add_text("auth-user", settings.user);
  if (settings.reboot_down_after.count() != 0)
    add("master-reboot-down-after-period", text_of(settings.reboot_down_after));
  add("config-epoch", text_of(shard.config_epoch));
  add("leader-epoch", text_of(shard.vote_epoch));
  if (shard.voted_at && !shard.vote.empty())
    lines.push_back({std::string(kVoted), shard.name, shard.vote, text_of(shard.vote_epoch)});
  for (const auto& replica : shard.replicas) {
    // The promoted replica is already in the `monitor` line, so list the old primary as a replica instead.
    const Address& address =
        replica->address.is_same_endpoint(primary) ? shard.primary->address : replica->address;
    lines.push_back({"known-replica", shard.name, state_.shown(address), fmt::format("{}", address.port)});
    const auto add_marker = [&, known = lines.back()](std::string_view marker) -> Words& {
      lines.emplace_back(known).front() = marker;
      return lines.back();
    };
    if (&address != &replica->address) {
      if (const auto& history = shard.primary->history) add_marker(kReplaced).push_back(history->id);
      continue;
    }
    if (!replica->past.replaced_id.empty()) add_marker(kReplaced).push_back(replica->past.replaced_id);
    if (replica->membership.is_vacated) add_marker(kVacated);
    // Save a marker for a manually promoted replica. Without the marker, the replica would look like a
    // returning former primary once both the replica and this Sentinel have restarted.
    if (!replica->past.promoted_manually) continue;
    Words& remark = add_marker(kPromotedByHand);
    if (replica->conflict == Conflict::kDiverged) remark.emplace_back(kUndecided);
  }
  for (const auto& sentinel : shard.sentinels) {
    lines.push_back({"known-sentinel", shard.name, state_.shown(sentinel->address),
                     fmt::format("{}", sentinel->address.port), sentinel->run_id});
  }
  for (const auto& [command, renamed] : settings.renamed_commands)
    lines.push_back({"rename-command", shard.name, command, renamed});
}

}  // namespace skein::sentinel
