// DOCTOR checks for persistence failures and memory limits.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/base/copy_kind.h>

#include "checks.h"

namespace skein::doctor {

namespace {

std::string free_space_advice(const NodeCondition& node) {
  return fmt::format("free disk space in {}{}", node.folder,
                     node.kept_copies.empty() ? "" : " (backup copies use some of it, see kKeptCopies)");
}

std::optional<Problem> disk_is_full(const NodeCondition& node) {
  if (!node.is_disk_full) return std::nullopt;
  const bool awaits_sync = node.lost_primary && !node.lost_primary->trouble.empty();
  return Problem{fmt::format("the disk that holds {} is full", node.folder),
                 free_space_advice(node) + (node.last_snapshot_failed ? ", then run BGSAVE"
                                            : awaits_sync
                                                ? "; INFO replication shows when the full sync is retried"
                                                : "; the server then recovers by itself")};
}

std::optional<Problem> append_only_fails(const NodeCondition& node) {
  if (node.aof_error.empty()) return std::nullopt;
  const std::string lacks =
      node.aof_unwritten_bytes == 0
          ? ""
          : fmt::format(
                "; it lacks {} bytes of acknowledged writes, which a kill would lose but SHUTDOWN will not",
                node.aof_unwritten_bytes);
  return Problem{
      fmt::format("the AOF cannot be written, and writes are refused (MISCONF): {}{}", node.aof_error, lacks),
      free_space_advice(node) +
          ", or fix the reported error: writes resume automatically. CONFIG SET appendonly no allows writes "
          "without an AOF, but a restart then loses those that no snapshot has"};
}

std::optional<Problem> snapshots_fail(const NodeCondition& node) {
  if (!node.refuses_for_snapshots) return std::nullopt;
  return Problem{
      "the last snapshot failed, and writes are refused (MISCONF)",
      free_space_advice(node) +
          " or fix the error in the log, then run BGSAVE. CONFIG SET stop-writes-on-bgsave-error no allows "
          "writes meanwhile"};
}

std::optional<Problem> last_snapshot_failed(const NodeCondition& node) {
  if (!node.last_snapshot_failed || node.refuses_for_snapshots) return std::nullopt;
  return Problem{"the last snapshot failed: the RDB file is out of date",
                 free_space_advice(node) + " or fix the error in the log, then run BGSAVE"};
}

std::optional<Problem> snapshot_lacks_memory(const NodeCondition& node) {
  const std::string advice = "raise the container's memory limit, or lower maxmemory";
  switch (node.snapshot_shortage) {
    case SnapshotShortage::kNone: break;
    case SnapshotShortage::kCancelled:
      return Problem{
          "a snapshot was cancelled, because its queue would have exceeded the container's memory limit",
          "the retry slows down writes if necessary. To avoid that, " + advice};
    case SnapshotShortage::kSlowsWrites:
      return Problem{
          "writes are slowed down to the pace of a snapshot's disk or peer, because the container has no room for a longer queue",
          "writes speed up when the snapshot ends. To avoid this, " + advice};
    case SnapshotShortage::kStalled:
      return Problem{
          "a snapshot was cancelled, because its disk or peer stalled and the container has no room for a longer queue",
          "check the disk and the replica or migration target, and " + advice};
  }
  return std::nullopt;
}

std::optional<Problem> snapshot_used_memory(const NodeCondition& node) {
  if (!node.large_snapshot) return std::nullopt;
  return Problem{
      fmt::format("the last snapshot needed {} MiB in addition to the {} MiB in use, because keys changed "
                  "faster than it could write their old values",
                  node.large_snapshot->peak_bytes >> 20, node.large_snapshot->used_bytes >> 20),
      "keep that much RAM free, or use a faster disk or network"};
}

std::optional<Problem> restore_is_unfinished(const NodeCondition& node) {
  if (node.restore_marker.empty()) return std::nullopt;
  if (node.restore_marker.find("copy") != std::string::npos)
    return Problem{
        "a live copy is still running or was interrupted, so keys may be missing or outdated",
        fmt::format(
            "let skein-server --copy finish, or run it again with --resume. To keep the data as it is, run DEL {}",
            node.restore_marker)};
  return Problem{
      "a restore is still running or was interrupted, so keys may be missing or incomplete",
      fmt::format("let skein-server --restore finish, or run it again. To keep the data as it is, run DEL {}",
                  node.restore_marker)};
}

std::optional<Problem> memory_is_full(const NodeCondition& node) {
  if (!node.memory_shortage) return std::nullopt;
  const auto& memory = *node.memory_shortage;
  const bool evicts = memory.policy != "noeviction";
  const std::uint64_t suggested_mb = ((memory.used + (memory.used / 4)) >> 20) + 1;
  const std::uint64_t container_mb = memory.container_limit >> 20;
  const bool exceeds_container = container_mb != 0 && suggested_mb > container_mb * 3 / 4;
  std::string limit = "maxmemory is reached";
  std::string raise =
      fmt::format("{}CONFIG SET maxmemory {}mb, if the host has that much to spare",
                  exceeds_container ? "raise the container's memory limit, then " : "", suggested_mb);
  if (memory.is_limited_by_container) {
    limit = fmt::format("the container's memory limit of {} MiB is nearly reached", container_mb);
    raise = "raise the container's memory limit";
  }
  return Problem{
      fmt::format("{}, and commands that need memory are refused (OOM): {} of {} bytes are used, and {}",
                  limit, memory.used, memory.limit,
                  evicts ? fmt::format("{} finds no key to evict", memory.policy)
                         : std::string("maxmemory-policy noeviction forbids eviction")),
      raise +
          ". Otherwise delete keys, or let a cache evict them with CONFIG SET maxmemory-policy allkeys-lru"};
}

std::optional<Problem> memory_is_fragmented(const NodeCondition& node) {
  if (!node.fragmentation) return std::nullopt;
  return Problem{
      fmt::format("memory is fragmented: {} MiB are allocated, and another {} MiB are unused but cannot "
                  "be returned to the kernel",
                  node.fragmentation->allocated >> 20, node.fragmentation->wasted >> 20),
      "run CONFIG SET activedefrag yes, and CONFIG REWRITE to keep the setting"};
}

std::optional<Problem> copies_are_kept(const NodeCondition& node) {
  if (node.kept_copies.empty()) return std::nullopt;
  return Problem{
      fmt::format("backups of replaced data were kept, and may be its only copy: {}",
                  fmt::join(node.kept_copies, ", ")),
      "inspect them with a separate server (point dbfilename, or appenddirname and appendfilename, at "
      "them), then move or delete them: a save or a full sync may need the disk space"};
}

std::optional<Problem> kept_copy_is_unwritten(const NodeCondition& node) {
  if (node.kept_copy_error.empty()) return std::nullopt;
  return Problem{
      fmt::format(
          "a copy of keys whose slots this shard has lost cannot be written, so they wait in memory: {}",
          node.kept_copy_error),
      fmt::format("free disk space in {}, or make it writable; the copy is retried automatically",
                  node.folder)};
}

std::string describe_discarded(const NodeCondition::DiscardedKeys& loss) {
  return fmt::format("{}, so writes may be lost; this node's {} keys {}", loss.cause, loss.keys,
                     loss.copy.empty() ? "were not copied: " + loss.error : "are kept in " + loss.copy);
}

constexpr const char* kUseKeptCopy =
    "load the copy into a separate server and restore the keys that you need; then move it away, or delete it to discard the rest";

std::optional<Problem> newer_data_was_discarded(const NodeCondition& node) {
  if (!node.discarded) return std::nullopt;
  return Problem{describe_discarded(*node.discarded),
                 node.discarded->copy.empty()
                     ? "restore the missing writes from a backup, or from the files that kKeptCopies lists"
                     : kUseKeptCopy};
}

std::optional<Problem> tail_was_discarded(const NodeCondition& node) {
  if (!node.discarded_tail) return std::nullopt;
  return Problem{
      describe_discarded(*node.discarded_tail),
      !node.discarded_tail->copy.empty() ? kUseKeptCopy
      : node.safeguards.is_automatic
          ? "none is needed if the shard had a replica in sync, because a failover then loses only unacknowledged writes. Otherwise acknowledged writes may be lost"
          : "none is needed; with sync-replication, an automatic failover loses only unacknowledged writes"};
}

std::optional<Problem> restored_file_is_not_served(const NodeCondition& node) {
  std::vector<std::string> placed = node.kept_copies;
  std::erase_if(placed, [](const std::string& copy) { return kind_of_copy(copy) != CopyKind::kPlacedFile; });
  if (placed.empty()) return std::nullopt;
  return Problem{
      fmt::format(
          "a data file was put in place here, but some or all of its data has been replaced; it is kept as {}",
          fmt::join(placed, ", ")),
      fmt::format("if the current data is right, move the copy away. To finish the restore, {}",
                  kFinishRestore)};
}

std::optional<Problem> cluster_state_unsaved(const NodeCondition& node) {
  if (!node.cluster_state_unsaved) return std::nullopt;
  return Problem{
      "the cluster configuration cannot be saved: this node cannot vote or be promoted, and commands that "
      "change the cluster fail",
      fmt::format("free disk space in {}, or fix the cluster-config-file error in the log; the save is "
                  "retried automatically",
                  node.folder)};
}

std::optional<Problem> synchronous_without_aof(const NodeCondition& node) {
  const Safeguards& has = node.safeguards;
  if (!has.is_synchronous || has.is_cache || has.storage > Safeguards::Storage::kSnapshots)
    return std::nullopt;
  return Problem{
      "replication is synchronous, but this node has no AOF: if a primary and its replicas all crash, acknowledged writes are lost",
      "CONFIG SET appendonly yes on every data node, then CONFIG REWRITE"};
}

std::optional<Problem> directory_is_unwritable(const NodeCondition& node) {
  if (node.unwritable_path.empty()) return std::nullopt;
  return Problem{fmt::format("{} is not writable, so a save, a full sync or a restart can fail",
                             node.unwritable_path),
                 "give the server's user permission to write there, or mount the file system read-write"};
}

std::optional<Problem> would_not_start(const NodeCondition& node) {
  if (node.start_error.empty()) return std::nullopt;
  return Problem{
      "this server would not start with its present configuration files: " + node.start_error,
      "correct the files before the next restart; skein-server --check-config FILE shows the error"};
}

std::optional<Problem> reload_failed(const NodeCondition& node) {
  if (!node.has_failed_reload) return std::nullopt;
  return Problem{
      "the last reload of the configuration failed, so a restart can fail too. The log has the error",
      "correct the files, and reload them again"};
}

std::optional<Problem> directory_is_not_saved(const NodeCondition& node) {
  if (node.configured_folder.empty()) return std::nullopt;
  return Problem{
      fmt::format("this server saves its data in {}, but a restart would load the files in {}", node.folder,
                  node.configured_folder),
      "after CONFIG SET dir, run CONFIG REWRITE, or change dir in the command line. After an edit of the "
      "file, move the data files when the server has stopped"};
}

constexpr Check kStorageChecks[] = {
    {FindingId::kDirectoryUnwritable, directory_is_unwritable},
    {FindingId::kWouldNotStart, would_not_start},
    {FindingId::kReloadFailed, reload_failed},
    {FindingId::kDirectoryNotSaved, directory_is_not_saved},
    {FindingId::kDiskFull, disk_is_full},
    {FindingId::kAppendOnlyFails, append_only_fails},
    {FindingId::kSnapshotsFail, snapshots_fail},
    {FindingId::kMemoryFull, memory_is_full},
    {FindingId::kClusterStateUnsaved, cluster_state_unsaved},
    {FindingId::kRestoreUnfinished, restore_is_unfinished},
    {FindingId::kSnapshotLacksMemory, snapshot_lacks_memory},
    {FindingId::kLastSnapshotFailed, last_snapshot_failed},
    {FindingId::kKeptCopyUnwritten, kept_copy_is_unwritten},
    {FindingId::kNewerDataDiscarded, newer_data_was_discarded},
    {FindingId::kRestoreOverridden, restored_file_is_not_served},
    {FindingId::kTailDiscarded, tail_was_discarded},
    {FindingId::kSnapshotUsedMemory, snapshot_used_memory},
    {FindingId::kMemoryFragmented, memory_is_fragmented},
    {FindingId::kKeptCopies, copies_are_kept},
    {FindingId::kNoAof, synchronous_without_aof},
};

}  // namespace

std::span<const Check> storage_checks() { return kStorageChecks; }

}  // namespace skein::doctor
