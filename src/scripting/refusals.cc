#include <skein/scripting/refusals.h>

#include <skein/command/table/command.h>
#include <skein/command/table/gates.h>
#include <skein/resp/reply_errors.h>

namespace skein {

namespace {

std::string refuse_for_disk(std::string_view aof_error) {
  const bool is_file = !aof_error.empty();
  return fmt::format(
      "MISCONF Redis is configured to {}, but it's currently unable to persist to disk. Writable scripts are "
      "blocked. Use 'no-writes' flag for read only scripts.{}{}",
      is_file ? "persist data to AOF" : "save RDB snapshots", is_file ? " AOF error: " : "", aof_error);
}

}  // namespace

std::string refuse_script(const ScriptState& script, std::string_view aof_error) {
  const auto has = [&](ScriptFlags flags) { return (script.flags & flags) != 0; };
  const auto is_shut = [&](std::uint32_t which) { return (script.gates & which) != 0; };
  if (has(script_flag::kUndeclared)) return std::string(is_shut(gate::kStale) ? errors::kMasterDown : "");
  if (has(script_flag::kNoCluster) && is_shut(gate::kCluster))
    return "ERR Can not run script on cluster, 'no-cluster' flag is set.";
  if (is_shut(gate::kStale) && !has(script_flag::kAllowStale)) {
    return "MASTERDOWN Link with MASTER is down, replica-serve-stale-data is set to 'no' and 'allow-stale' flag is "
           "not set on the script.";
  }
  if (has(script_flag::kNoWrites)) return {};
  if (is_shut(gate::kReadOnly)) return "READONLY Can not run script with write flag on readonly replica";
  if (is_shut(gate::kDisk)) return refuse_for_disk(aof_error);
  if (script.is_read_only_call) return "ERR Can not execute a script with write flag using *_ro command.";
  if (is_shut(gate::kFewReplicas)) return std::string(errors::kFewReplicas);
  if (is_shut(gate::kMemory) && !has(script_flag::kAllowOom))
    return "OOM allow-oom flag is not set on the script, can not run it when used memory > 'maxmemory'";
  return {};
}

std::string refuse_script_call(const ScriptState& script, const Command& command,
                               std::string_view aof_error) {
  const std::uint32_t shut = script.gates & command.gates;
  if ((shut & gate::kStale) != 0) return "ERR Can not execute the command on a stale replica";
  if ((shut & (gate::kNoData | gate::kReadOnly)) == gate::kNoData)
    return std::string(errors::kReplicaHasNoData);
  const bool may_change =
      command.is(flag::kWrite | flag::kMayReplicate) || command.traits.updates_cached_value;
  if (may_change && (script.is_read_only_call || (script.flags & script_flag::kNoWrites) != 0))
    return "ERR Write commands are not allowed from read-only scripts.";
  if (script.has_written || !command.is(flag::kWrite)) return {};
  if ((shut & gate::kReadOnly) != 0) return std::string(errors::kReadOnlyReplica);
  if ((shut & gate::kDisk) != 0)
    return aof_error.empty() ? std::string(errors::kSnapshotsFail) : errors::file_fails(aof_error);
  if ((shut & gate::kFewReplicas) != 0) return std::string(errors::kFewReplicas);
  if ((shut & gate::kMemory) != 0 && (script.flags & script_flag::kAllowOom) == 0)
    return std::string(errors::kOutOfMemory);
  return {};
}

std::string_view reword_routing(std::string_view refusal) {
  if (refusal == errors::kClusterDownReadOnly)
    return "ERR Script attempted to execute a write command while the cluster is down and readonly";
  if (refusal == errors::kClusterDown)
    return "ERR Script attempted to execute a command while the cluster is down";
  return "ERR Script attempted to access a non local key in a cluster node";
}

std::uint32_t command_flags_of(ScriptFlags flags) {
  std::uint32_t declared = 0;
  if ((flags & script_flag::kNoWrites) == 0) declared |= flag::kWrite;
  if ((flags & (script_flag::kNoWrites | script_flag::kAllowOom)) == 0) declared |= flag::kDenyOom;
  if ((flags & script_flag::kAllowStale) != 0) declared |= flag::kStale;
  return declared;
}

}  // namespace skein
