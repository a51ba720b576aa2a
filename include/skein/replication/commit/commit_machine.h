// With synchronous replication, a write is committed once all in-sync replicas have it. This file decides
// which replies wait for a commit, and when the primary sends or discards those replies. This code does no
// I/O and reads no clock, so the server (server/clients/gates) and the simulator both run it.
#pragma once

#include <skein/cluster/node/sync/commit.h>
#include <skein/replication/commit/uncommitted_keys.h>

namespace skein {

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
  // timeouts. After an input to the cluster node, call `apply` and then this function.
  void settle(milliseconds node_timeout, MonoTime now);

  [[nodiscard]] const CommitState& state() const { return state_; }
  // Returns whether this node is a primary whose replies wait for the in-sync set.
  [[nodiscard]] bool is_on() const { return state_.is_on; }
  [[nodiscard]] CommitProgress progress_at(ReplOffset end) const {
    return {state_.offset.value_or(kBeforeAllOffsets), end};
  }
  // Returns whether reading a key with an uncommitted change gets NOREPLICAS, because too few replicas are in
  // sync to commit the change.
  [[nodiscard]] bool refuses_uncommitted_reads() const;

 private:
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
};

}  // namespace skein
