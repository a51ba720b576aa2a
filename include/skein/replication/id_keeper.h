// Changes a cluster node's replication ID, so that the ID and the offset are always a true version of its
// data (src/replication/README.md#dataset-versions). The cluster state machine chooses the generations; this
// class decides when they take effect. It does no I/O.
//
// A primary *holds* an ID that it has loaded or replicated. Other nodes may have more of that stream, so the
// primary must not extend it. In all functions, `end` is the present end of the stream.
#pragma once

#include <optional>

#include <skein/base/data_version.h>
#include <skein/replication/history.h>

namespace skein {

class IdKeeper {
 public:
  IdKeeper(History& history, Random& random) : history_(history), random_(random) {}

  // Holds the position of the files that were loaded at startup. Unless `may_resync` is set, the position
  // only ranks the data, and the node takes another ID of the same generation.
  void on_loaded(const ReplicationId& id, ReplOffset offset, bool may_resync);
  // Applies the cluster state machine's grant on a primary. Returns true if that has changed the ID, in which
  // case the replicas must reconnect.
  bool follow_grant(const std::optional<IdGrant>& grant, ReplOffset end);
  // Replaces a held ID if the stream has grown, as of the offset at which it was held. Call this function
  // before reading the ID; writes then need no check of their own.
  void update(ReplOffset end) {
    if (held_at_ && *held_at_ != end) release();
  }
  // Replaces a held ID with the deferred grant, or else with an unversioned ID. Call it before serving a
  // sync.
  void release();

  void on_following(ReplOffset end);
  // Reports that the node has left its replica group, and gets no more grants. A held ID is replaced.
  void on_standalone(ReplOffset end);
  // Reports a partial resync. `begins_at` is the offset at which the primary took `id`, or 0 if unknown.
  // `previous_id` is the ID that the primary had before, if it has named one.
  void on_continued(const ReplicationId& id, ReplOffset begins_at, ReplOffset end,
                    const ReplicationId& previous_id = {});
  // Reports that the data no longer continues its history, for example after a full sync.
  void on_replaced(const ReplicationId& id);
  // Takes another ID of the same generation, which prevents partial resyncs.
  void randomize(ReplOffset end);
  // Like randomize(), but the version rises. Writes do not advance the offset of a primary without a backlog,
  // so call this function when the backlog is created or freed.
  void advance(ReplOffset end);

  [[nodiscard]] bool is_holding() const { return held_at_.has_value(); }
  // Returns whether writes must advance the offset even without a backlog, so that the first one is noticed.
  [[nodiscard]] bool needs_offsets() const { return held_at_ || was_deferred_; }
  [[nodiscard]] bool may_expire_keys() const { return !held_at_ || deferred_; }
  [[nodiscard]] bool uses_granted_id() const { return !granted_.is_none(); }
  // Returns the ID to write into data files.
  [[nodiscard]] const ReplicationId& file_id(ReplOffset end) const;
  [[nodiscard]] DataStamp stamp(ReplOffset end, ReplOffset last_write) const;

 private:
  [[nodiscard]] ReplicationId same_generation(const ReplicationId& id);
  void take(ReplicationId id, ReplOffset at);

  History& history_;
  Random& random_;
  std::optional<DataStamp> loaded_;  // It is set until this node takes a generation or syncs.
  std::optional<ReplOffset> held_at_;
  std::optional<ReplicationId> deferred_;
  bool was_deferred_ = false;
  ReplicationId granted_;
  ReplicationId unversioned_;  // The ID under which this primary has written without a grant.
  // A lagging replica learns a new ID before it has all writes of the previous generation. Up to the offset
  // in this field, its data belongs to that previous generation.
  std::optional<History::Former> catching_up_;
};

}  // namespace skein
