// Tells the server which nodes of its shard are absent or rewrite their AOF, and announces its own rewrites.
#pragma once

#include <skein/base/shard_peers.h>

#include "links/heartbeats.h"
#include "state/member_part.h"
#include "state/peer_reports.h"
#include "state/shard_records.h"

namespace skein::member {

class ShardWatch final : public Part {
 public:
  struct Uses {
    Heartbeats& heartbeats;
    const ShardRecords& records;
    const PeerReports& reports;
  };
  ShardWatch(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void on_tick(Now now);
  [[nodiscard]] ShardPeers peers() const;

 private:
  [[nodiscard]] bool is_peer(NodeIndex index) const;
  [[nodiscard]] bool is_absent(NodeIndex index) const;

  const Uses uses_;
  bool was_rewriting_ = false;
};

}  // namespace skein::member
