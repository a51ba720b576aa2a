// The cluster's state as this node judges it: whether it serves slots at all.
#pragma once

#include "member_part.h"

namespace skein::member {

class Caution;
class CautionState;

class Service final : public Part {
 public:
  struct Uses {
    const Caution& caution;
    const CautionState& caution_state;
  };
  Service(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // The state is judged again when the topology has changed, or `state_revision` was set to 0.
  void refresh_state(MonoTime now);
  [[nodiscard]] bool is_starting(MonoTime now) const;
  // A primary that could serve does not yet, as news of its heir may be on their way.
  [[nodiscard]] bool waits_for_news(MonoTime now) const;

 private:
  [[nodiscard]] ClusterState judge_state(MonoTime now);
  [[nodiscard]] bool is_rejoining(MonoTime now) const;

  const Uses uses_;
};

}  // namespace skein::member
