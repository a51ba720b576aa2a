// Computes a primary's commit offset from its replicas' acknowledgements, and measures their lag. A new
// tracker is created each time that the node becomes the primary. This code does no I/O.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include <skein/base/time.h>
#include <skein/cluster/node/shard_record/record.h>
#include <skein/cluster/node/sync/commit.h>
#include <skein/cluster/node/sync/link_pace.h>

namespace skein::insync {

class CommitTracker {
 public:
  // Acknowledgements count only if their link's token has this `source`, which excludes links from before a
  // failover (rule 9).
  explicit CommitTracker(std::uint64_t source = 0) : source_(source) {}

  // Sets the replicas that every commit waits for.
  void set_awaited(std::span<const Incarnation> awaited, MonoTime now);
  // Recomputes the commit offset and each replica's lag. `end` is the primary's replication offset. Its value
  // in the first call marks the end of the inherited data, which the node had when it became the primary.
  // The commit offset does not pass `sealed`, the limit that the primary's own seal sets. `executed` is the
  // time that the primary has spent on the latest writes.
  void update(std::span<const ReplicaAck> links, ReplOffset end, ReplOffset sealed, nanoseconds executed,
              MonoTime now);
  // Advances only the time for which replicas have made no progress. update() does that too.
  void advance(MonoTime now);

  // Returns the commit offset, or nullopt until the awaited replicas have all the data that this node had
  // when it became the primary (rule 2).
  [[nodiscard]] std::optional<ReplOffset> committed() const { return committed_; }
  // Returns the offset that all awaited replicas have acknowledged, whether or not it is sealed.
  [[nodiscard]] std::optional<ReplOffset> replicated() const { return replicated_; }
  [[nodiscard]] bool is_all_committed() const { return committed_ == end_; }
  // Returns the largest usual round trip of the awaited replicas.
  [[nodiscard]] nanoseconds round_trip() const;

  // Returns whether the replica has a link on which it has finished its sync.
  [[nodiscard]] bool is_connected(Incarnation replica) const;
  // Returns whether the replica has a link on which it has been heard lately, even if it cannot commit.
  [[nodiscard]] bool has_live_link(Incarnation replica) const;
  // Returns whether the replica has left a write unacknowledged for longer than `limit`. A shorter limit
  // applies if the replica's link has closed.
  [[nodiscard]] bool is_overdue(Incarnation replica, nanoseconds limit) const;
  // The same, but a connected replica gets extra time for slow or large writes, and for its round trip.
  [[nodiscard]] bool is_lagging(Incarnation replica, nanoseconds limit) const;
  // Returns whether a connected replica lacks a write, and has made no progress for longer than `limit` and
  // such extra time. It is false for a replica that does not report its progress.
  [[nodiscard]] bool is_stalled(Incarnation replica, nanoseconds limit) const;
  // Returns whether the replica's link has closed or is silent, or it is overdue by `limit`.
  [[nodiscard]] bool is_unheard(Incarnation replica, nanoseconds limit) const;
  // Returns whether the replica has been much slower than another for some time (rule H4).
  [[nodiscard]] bool is_slow(Incarnation replica) const;
  // Returns whether the replica currently acknowledges writes within `limit`.
  [[nodiscard]] bool keeps_up(Incarnation replica, nanoseconds limit) const;
  // Returns whether the replica has all committed writes, and all the data that this node had when it became
  // the primary (rule 4).
  [[nodiscard]] bool has_committed_data(Incarnation replica) const;

 private:
  struct Replica {
    Incarnation incarnation = 0;
    // Lag is measured on one offset at a time: `goal` was the end of the stream at `goal_since`.
    ReplOffset goal;
    MonoTime goal_since;
    nanoseconds last_lag = nanoseconds::max();
    std::optional<ReplOffset> acknowledged{};
    bool is_awaited = false;
    bool is_connected = false;
    MonoTime heard{};
    std::optional<nanoseconds> others_lag{};  // How long the first awaited replica took to reach `goal`.
    nanoseconds delays{0};                    // The recent waits for this replica alone.
    MonoTime delayed_at{};
    bool is_slow = false;
    LinkPace pace{};
  };

  void update_lag(Replica& replica, std::optional<ReplOffset> furthest) const;
  void note_delay(Replica& replica) const;
  Replica& find_or_add(Incarnation incarnation, MonoTime now);
  [[nodiscard]] const Replica* find(Incarnation incarnation) const;

  std::uint64_t source_;
  std::vector<Replica> replicas_;
  std::vector<Incarnation> live_links_;
  std::optional<ReplOffset> inherited_;
  std::optional<ReplOffset> replicated_;
  std::optional<ReplOffset> committed_;
  ReplOffset end_;
  MonoTime updated_{};
  MonoTime advanced_{};
};

}  // namespace skein::insync
