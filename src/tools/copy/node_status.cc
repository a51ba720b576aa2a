#include "node_status.h"

#include <algorithm>

#include <skein/base/text.h>

#include "node_replies.h"

namespace skein::copy {

namespace {

std::uint64_t to_number(std::string_view text) { return parse_uint64(text).value_or(0); }

}  // namespace

std::uint64_t NodeStatus::count_calls(const std::function<bool(const std::string&)>& selects) const {
  std::uint64_t sum = 0;
  for (const auto& [name, calls] : commands) sum += selects(name) ? calls.total : 0;
  return sum;
}

Result<NodeStatus> parse_node_status(std::string_view info) {
  constexpr std::string_view kCommandPrefix = "cmdstat_";
  NodeStatus status;
  std::map<std::string_view, std::string_view> fields;
  for (std::string_view rest = info; !rest.empty();) {
    std::string_view line = take_until('\n', rest);
    const std::string_view name = take_until(':', line);
    const std::string_view value = take_until('\r', line);
    const auto property = [&](std::string_view wanted) { return to_number(find_property(value, wanted)); };
    if (name.starts_with(kCommandPrefix)) {
      status.commands[to_lower(name.substr(kCommandPrefix.size()))] = {property("calls"),
                                                                       property("failed_calls")};
    } else if (name.starts_with("db") && parse_uint64(name.substr(2))) {
      if (property("keys") > 0)
        status.databases[static_cast<int>(to_number(name.substr(2)))] = {property("keys"),
                                                                         property("expires")};
    } else {
      fields[name] = value;
    }
  }
  if (fields["run_id"].empty() || fields["role"].empty() || info.find("# Commandstats") == std::string::npos)
    return Error("INFO lacks run_id, role or commandstats. A copy needs Redis 7.0 or later, and no proxy");
  status.run_id = fields["run_id"];
  status.replication_id = fields["master_replid"];
  if (fields["role"] != "master")
    status.primary = {std::string(fields["master_host"]),
                      static_cast<std::uint16_t>(to_number(fields["master_port"]))};
  status.replicas = parse_replicas(info);
  // blocked_clients includes the clients in WAIT, but Redis 7.0 has no other field.
  status.has_blocked_clients =
      to_number(fields[fields.contains("total_blocking_keys") ? "total_blocking_keys" : "blocked_clients"]) >
      0;
  status.evicted_keys = to_number(fields["evicted_keys"]);
  const char* const limit_field =
      fields.contains("maxmemory_effective") ? "maxmemory_effective" : "maxmemory";
  if (const std::uint64_t limit = to_number(fields[limit_field]); limit > 0)
    status.free_memory = limit - std::min(limit, to_number(fields["used_memory"]));
  status.time = {static_cast<std::int64_t>(to_number(fields["server_time_usec"]) / 1000)};
  return status;
}

std::string find_discontinuity(const NodeStatus& before, const NodeStatus& now) {
  if (now.run_id != before.run_id) return "it has restarted";
  if (now.primary) return "it has become a replica";
  if (now.replication_id != before.replication_id) return "its replication ID has changed";
  for (const auto& [name, calls] : before.commands) {
    const auto found = now.commands.find(name);
    if (found == now.commands.end() || found->second.total < calls.total)
      return "its statistics have been reset";
  }
  return {};
}

std::string find_bulk_change(const NodeStatus& before, const NodeStatus& now) {
  for (const char* const command : {"swapdb", "flushall", "flushdb", "pfdebug"}) {
    const auto is_command = [&](const std::string& name) { return name == command; };
    if (now.count_calls(is_command) != before.count_calls(is_command))
      return "it has run " + to_upper(command);
  }
  return {};
}

bool is_blocking_pop(const std::string& command) {
  constexpr std::string_view kPops[] = {"blpop",  "brpop",    "blmove",   "brpoplpush",
                                        "blmpop", "bzpopmin", "bzpopmax", "bzmpop"};
  return std::ranges::find(kPops, command) != std::end(kPops);
}

// This names the commands that are announced, so that a new stream command is treated as silent.
bool changes_stream_silently(const std::string& command) {
  return command.starts_with('x') && command != "xadd" && command != "xdel" && command != "xtrim";
}

ReadLimits choose_read_limits(std::uint64_t free_memory) {
  // A smaller batch fits into the reply buffer that each client has anyway.
  constexpr std::uint64_t kSmallestBatch = 12 << 10;
  return {.batch_bytes = std::clamp<std::uint64_t>(free_memory / 16, kSmallestBatch, 256 << 10),
          .largest_dump = std::clamp<std::uint64_t>(free_memory / 8, kSmallestBatch, 4 << 20)};
}

}  // namespace skein::copy
