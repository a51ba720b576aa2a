// The node that this one copies its data from, as the owner is told it, and how old those data are.
#pragma once

#include "member_part.h"

namespace skein::member {

class Caution;
class CautionState;
class TakeoverState;
class Views;
class WriteLease;

class Following final : public Part {
 public:
  struct Uses {
    const Caution& caution;
    const CautionState& caution_state;
    const TakeoverState& takeover;
    const Views& views;
    const WriteLease& write_lease;
  };
  Following(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void refresh_replication();
  void note_data(MonoTime now);  // the owner has told the facts anew
  void on_taken(const Effects& effects);

 private:
  const Uses uses_;
  std::optional<ReplicateFrom> replicating_;
  bool source_is_untold_ = false;  // the owner still copies from whom this node followed before
};

}  // namespace skein::member
