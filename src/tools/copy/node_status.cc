#include "node_status.h"

#include <algorithm>

#include <skein/base/text.h>

#include "node_replies.h"

namespace skein::copy {

namespace {

std::uint64_t to_number(std::string_view text) { return parse_uint64(text).value_or(0); }

using InfoFields = std::map<std::string_view, std::string_view>;

void read_version(InfoFields& fields, NodeStatus& status) {
  status.redis_version = fields["redis_version"];
  status.is_skein = fields.contains("skein_version");
  status.product = status.is_skein                     ? "Skein " + std::string(fields["skein_version"])
                   : fields.contains("valkey_version") ? "Valkey " + std::string(fields["valkey_version"])
                                                       : "Redis " + status.redis_version;
}

void read_memory(InfoFields& fields, NodeStatus& status) {
  const std::uint64_t used = to_number(fields["used_memory"]);
  std::uint64_t overhead = 0;
  for (const char* const name : {"used_memory_startup", "used_memory_scripts", "mem_clients_normal",
                                 "mem_clients_slaves", "mem_replication_backlog", "mem_aof_buffer"})
    overhead += to_number(fields[name]);
  status.data_bytes = status.databases.empty() ? 0 : used - std::min(used, overhead);
  status.eviction_policy = fields["maxmemory_policy"];
  status.cached_scripts = to_number(fields["number_of_cached_scripts"]);
  const std::uint64_t limit =
      to_number(fields[fields.contains("maxmemory_effective") ? "maxmemory_effective" : "maxmemory"]);
  if (limit == 0) return;
  status.free_memory = limit - std::min(limit, used);
  status.capacity = limit - std::min(limit, used - status.data_bytes);
}

}  // namespace

std::uint64_t NodeStatus::count_calls(const std::function<bool(const std::string&)>& selects) const {
  std::uint64_t sum = 0;
  for (const auto& [name, calls] : commands) sum += selects(name) ? calls.total : 0;
  return sum;
}

bool NodeStatus::is_before(std::uint64_t major, std::uint64_t minor) const {
  std::string_view rest = redis_version;
  const std::uint64_t own_major = to_number(take_until('.', rest));
  const std::uint64_t own_minor = to_number(take_until('.', rest));
  return !is_skein && own_major > 0 && std::pair(own_major, own_minor) < std::pair(major, minor);
}

bool NodeStatus::has_unfenced_scripts() const {
  const auto is_script = [](const std::string& name) { return name == "eval" || name == "evalsha"; };
  return is_before(7, 0) && (cached_scripts > 0 || count_calls(is_script) > 0);
}

Result<NodeStatus> parse_node_status(std::string_view info) {
  constexpr std::string_view kCommandPrefix = "cmdstat_";
  NodeStatus status;
  InfoFields fields;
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
        status.databases[static_cast<int>(to_number(name.substr(2)))] = {
            property("keys"), property("expires"),
            property("subexpiry") + property("keys_with_volatile_items")};
    } else {
      fields[name] = value;
    }
  }
  if (fields["run_id"].empty() || fields["role"].empty() || info.find("# Commandstats") == std::string::npos)
    return Error("INFO lacks run_id, role or commandstats. A copy needs Redis 6.2 or later, and no proxy");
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
  read_version(fields, status);
  read_memory(fields, status);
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
