// The member's views of itself and the cluster.
#pragma once

#include "member_part.h"

namespace skein::member {

class Views final : public Part {
 public:
  using Part::Part;

  [[nodiscard]] std::string nodes_text(Now now, bool client_uses_tls) const;
  [[nodiscard]] std::vector<SlotsEntry> slots_view(bool client_uses_tls) const;
  [[nodiscard]] std::vector<Shard> shards_view() const;
  [[nodiscard]] std::vector<LinkView> links_view(Now now) const;
  [[nodiscard]] ClusterInfo info() const;

  [[nodiscard]] LineFacts line_facts(NodeIndex index, Now now) const;
  [[nodiscard]] ReplOffset shown_offset(NodeIndex index) const;

 private:
  [[nodiscard]] bool is_shown(NodeIndex index) const;
  [[nodiscard]] SlotsNode slots_node(NodeIndex index, bool client_uses_tls) const;
  [[nodiscard]] ShardNode shard_node(NodeIndex index) const;
};

}  // namespace skein::member
