// Chooses the next replica that changes shards, so that no shard has all its copies on one host or in one
// zone. src/cluster/node/placement/README.md explains why the moves come to an end.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include <skein/base/ids.h>
#include <skein/cluster/topology/placement.h>

namespace skein::replica_exchange {

struct Copy {
  NodeId id;
  Location location;
  bool is_movable = true;
  friend bool operator==(const Copy&, const Copy&) = default;
};

struct ShardCopies {
  Copy primary;
  std::vector<Copy> replicas{};
  std::size_t min_replicas = 0;
  friend bool operator==(const ShardCopies&, const ShardCopies&) = default;
};

// The live nodes that take part. Their order breaks ties, so all nodes must use the same order.
struct Layout {
  std::vector<ShardCopies> shards;
  std::vector<Copy> spares;
  friend bool operator==(const Layout&, const Layout&) = default;
};

struct Move {
  NodeId node;
  NodeId to;  // The node's new primary.
  friend bool operator==(const Move&, const Move&) = default;
};

enum class Verdict : std::uint8_t {
  kMove,
  kBalanced,
  // The rest give the reason why a shard stays on one host.
  kNoPartner,
  kReplicaIsNeeded,
  kOtherShardHasOneCopy
};

struct Choice {
  Verdict verdict = Verdict::kBalanced;
  std::optional<Move> move{};
};

[[nodiscard]] Choice choose_move(const Layout& layout);

}  // namespace skein::replica_exchange
