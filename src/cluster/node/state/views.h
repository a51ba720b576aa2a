// The member's views of itself and the cluster.
#pragma once

#include "member_part.h"

namespace skein::member {

class Views final : public Part {
 public:
  using Part::Part;

  [[nodiscard]] std::string nodes_text(Now now, ClientLink client) const;
  [[nodiscard]] std::vector<SlotsEntry> slots_view(ClientLink client) const;
  [[nodiscard]] std::string slots_view_version() const;
  [[nodiscard]] std::vector<Shard> shards_view(ClientLink client) const;
  [[nodiscard]] std::vector<LinkView> links_view(Now now) const;
  [[nodiscard]] ClusterInfo info() const;

  [[nodiscard]] LineFacts line_facts(NodeIndex index, Now now) const;
  [[nodiscard]] ReplOffset shown_offset(NodeIndex index) const;

 private:
  [[nodiscard]] bool is_shown(NodeIndex index) const;
  [[nodiscard]] SlotsNode slots_node(NodeIndex index, ClientLink client) const;
  [[nodiscard]] ShardNode shard_node(NodeIndex index, ClientLink client) const;
};

}  // namespace skein::member
