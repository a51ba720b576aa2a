// Synchronous replication as the server sees it: commits, the read lease and the seal.
#pragma once

#include <optional>
#include <span>

#include <skein/base/ids.h>
#include <skein/base/result.h>
#include <skein/base/shard_peers.h>
#include <skein/base/time.h>
#include <skein/cluster/node/shard_record/seal_machine.h>
#include <skein/cluster/node/sync/commit.h>
#include <skein/cluster/node/types/inputs.h>

namespace skein {

namespace member {
class Member;
}

class SyncControl {
 public:
  explicit SyncControl(member::Member& member) : member_(&member) {}

  // Synchronous replication. While this returns false, commit() would return an empty state.
  [[nodiscard]] bool uses_sync_replication() const;
  // Reports the links that have a token and the end of this node's stream, and returns how far replies may
  // go. `end` is unset while the server still replicates from another node. Call it after every other input,
  // before clients are served again, and whenever an argument changes. It has no effects to take.
  // `executed` is the time that the server has spent on the writes up to `end`, unless it was reported
  // before.
  [[nodiscard]] CommitState commit(std::span<const ReplicaAck> links, std::optional<ReplOffset> end,
                                   nanoseconds executed, MonoTime now);
  // Returns the status of the read lease. Any input can change it.
  [[nodiscard]] ReadLeaseStatus read_lease() const;
  // Decides about a command that uses the data and had arrived by `arrived`. After kWait, take the effects,
  // and ask again when read_lease() changes. The lease is renewed only while this is called at least once a
  // second.
  [[nodiscard]] ReadVerdict admit_command(MonoTime arrived, Now now);
  // Reports that a read got NOREPLICAS, because the data that it would show is not committed.
  void on_read_refused();
  // Reports that the server has deleted keys by itself, and whether it has left that out of its replication
  // stream. The node leaves the in-sync set unless it is the record's primary and has propagated it (rule 7).
  void on_keys_deleted(bool bypassed_stream, Now now);
  // Returns whether a replica with this non-empty token may sync from this node now.
  [[nodiscard]] bool accepts_replica(const SyncToken& token) const;
  // Returns whether this replica must stop applying the stream of the link with this non-empty token, because
  // a failover is under way. Ask again at each tick.
  [[nodiscard]] bool holds_stream(const SyncToken& token) const;
  // Returns whether a running replica of this synchronous primary has no replication link.
  [[nodiscard]] bool awaits_replica() const;
  [[nodiscard]] ShardPeers shard_peers() const;
  void on_probed(const ProbedPort& result, Now now);
  // Returns whether `cluster-quorum nodes` is in effect, and no quorum of this node's acceptors has answered
  // within the node timeout. state() is then kFail.
  [[nodiscard]] bool is_cut_off() const;
  // These are for the simulator's invariants. They return the newest record of this node's shard, the record
  // that is in force in another node's shard, and this node's incarnation.
  [[nodiscard]] const insync::Record* shard_record() const;
  [[nodiscard]] const insync::Record* shard_record(const NodeId& node) const;
  [[nodiscard]] insync::Member sync_identity() const;
  // The seal; see shard_record/seal_machine.h. Report the file's contents before the first tick. Call
  // update_seal() before commit() after every other input, and when the replication ID or the AOF's position
  // changes. A replica must keep its acknowledgements within seal().limit().
  void on_seal_loaded(const Result<std::optional<insync::Seal>>& loaded);
  [[nodiscard]] std::optional<insync::SealWrite> update_seal(const insync::SealStatus& status, MonoTime now);
  void on_seal_written(const Result<void>& outcome, MonoTime now);
  [[nodiscard]] const insync::SealMachine& seal() const;
  // Returns the seal to write at a clean stop. The node must not acknowledge anything beyond `data`
  // afterwards.
  [[nodiscard]] std::optional<insync::Seal> final_seal(const DataStamp& data) const;

 private:
  member::Member* member_;
};

}  // namespace skein
