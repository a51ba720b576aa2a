// Which history of writes this node's data belongs to: its name, the name it had before,
// and up to where that one is still true.
//
// A value. How far the node is in its history is the log's to say (log.h).
#pragma once

#include <optional>
#include <vector>

#include <skein/base/dataset_order.h>
#include <skein/base/ids.h>

namespace skein {

class Random;

struct History {
  ReplicationId id;
  // The history this one branched off from. Both are the same up to `until`.
  struct Former {
    ReplicationId id;
    ReplOffset until;
    friend bool operator==(const Former&, const Former&) = default;
  };
  std::optional<Former> former;
  // The IDs before `former`, oldest first. A cluster primary can take a generation without a failover, so it
  // keeps a few, or a replica that was away would need a full sync where Redis needs none.
  std::vector<Former> earlier{};
  static constexpr std::size_t kMaxEarlier = 8;
  // The latest streams that the data descends from, oldest first. Unlike the IDs above, they allow no partial
  // resync, so they outlast the backlog, and RDB files and full syncs carry them.
  std::vector<DatasetPosition::Ancestor> ancestry{};
  static constexpr std::size_t kMaxAncestry = 16;
  // On a replica that lagged when it got `id`, the offset at which its primary left the last ancestor, or 0.
  ReplOffset former_end{};

  // A history of its own, with nothing before it.
  static History begin(Random& random);

  // Promoted at `at`: writes from here on are nobody else's, but whoever followed the same
  // primary may go on from what it has.
  void branch(Random& random, ReplOffset at);
  // The primary tells a new name for the history that we both have up to `at`.
  void rename(const ReplicationId& id, ReplOffset at);
  void add_ancestor(const DatasetPosition::Ancestor& ancestor);
  // Ends partial resyncs from the previous IDs.
  void forget_former_ids();

  // Returns the position of this node's data, for deciding whether another dataset has all its writes. It
  // leaves `ancestry` out, because writes without a backlog do not advance the offset.
  [[nodiscard]] DatasetPosition position_at(const DataStamp& stamp) const;

  // Whether someone who is at `at` in the history `id` holds a prefix of this one.
  [[nodiscard]] bool includes(const ReplicationId& id, ReplOffset at) const;

  friend bool operator==(const History&, const History&) = default;
};

}  // namespace skein
