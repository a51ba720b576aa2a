// With synchronous replication, a write is committed once all in-sync replicas have it. This file decides
// which replies wait for a commit, and when the primary sends or discards those replies. This code does no
// I/O and reads no clock, so the server (server/clients/gates) and the simulator both run it.
#pragma once

#include <skein/cluster/node/sync/commit.h>
#include <skein/replication/commit/uncommitted_keys.h>

namespace skein {

class ClusterNode;

struct CommitProgress {
  ReplOffset committed;  // Replies may show the writes up to this offset.
  ReplOffset end;        // No write that clients can have seen lies after this offset.
  // If set, commits cannot complete, so all writes are refused, as are reads of keys whose last change is not
  // committed.
  bool is_failing = false;
  bool refuses_keys = false;  // If set, all commands with keys are refused before they run.

  // Returns whether a client's last write, at offset `written`, still waits for the replicas. An offset
  // beyond `end` is from an earlier replication ID, and does not count.
  [[nodiscard]] bool is_uncommitted(ReplOffset written) const {
    return written > std::max(committed, ReplOffset{}) && written <= end;
  }
  // Returns whether a reply must be held until `end` is committed. That is the case if the client's last
  // write is uncommitted, or if `shows_change()` reports that the reply reveals another uncommitted change.
  // Nothing is held if the whole stream is committed, because a change that was not propagated would wait
  // forever.
  [[nodiscard]] bool must_hold(ReplOffset written, const auto& shows_change) const {
    return end > committed && (is_uncommitted(written) || shows_change());
  }
};

// Follows the commit offset that the cluster node reports: updates the set of keys with uncommitted changes,
// and decides when held replies are sent. A subclass owns the clients, and releases or disconnects those that
// wait for Commit::kInSyncSet.
class CommitMachine {
 public:
  explicit CommitMachine(UncommittedKeys& keys) : keys_(keys) {}
  virtual ~CommitMachine() = default;

  // Applies the result of SyncControl::commit. Returns true if the write lease may have begun or ended.
  bool apply(const CommitState& next, bool is_replicating, bool in_script);
  // Releases the replies whose writes are committed, and disconnects clients that have waited for two node
  // timeouts. After an input to `node`, call `apply` and then this function.
  void settle(const ClusterNode& node, MonoTime now, bool allows_reads_when_down, bool in_script);

  [[nodiscard]] const CommitState& state() const { return state_; }
  // Returns whether this node is a primary whose replies wait for the in-sync set.
  [[nodiscard]] bool is_on() const { return state_.is_on; }
  [[nodiscard]] CommitProgress progress_at(ReplOffset end) const {
    return {state_.offset.value_or(kNothingCommitted), end, state_.lacks_replicas || has_no_data_,
            refuses_keys_};
  }
  // Returns whether reading a key with an uncommitted change gets NOREPLICAS, because too few replicas are in
  // sync to commit the change.
  [[nodiscard]] bool refuses_uncommitted_reads() const;

 private:
  static constexpr ReplOffset kNothingCommitted{-1};

  // Called when `is_on` or `lacks_replicas` has changed. The subclass must enable the tracking of changed
  // keys if is_on(), and disable it otherwise.
  virtual void on_mode_changed() = 0;
  virtual void release(ReplOffset committed) = 0;
  // Disconnects all clients that wait for a commit or are about to. Called in a failover, before state() is
  // updated.
  virtual void drop_all() = 0;
  // Disconnects the clients that started waiting at or before `since`.
  virtual void drop_overdue(MonoTime since) = 0;

  UncommittedKeys& keys_;
  CommitState state_;
  bool refuses_keys_ = false;  // Commands with keys get CLUSTERDOWN.
  bool has_no_data_ = false;   // This node refuses clients until the shard has a primary.
};

}  // namespace skein
