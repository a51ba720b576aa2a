// Nodes that other members say they have forgotten. The operator's FORGET is in commands.h.
#pragma once

#include "member_part.h"
#include "members/bans.h"

namespace skein::member {

class Newcomers;
class Removal;

class Forgetting final : public Part {
 public:
  struct Uses {
    Bans& bans;
    Newcomers& newcomers;
    Removal& removal;
  };
  Forgetting(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void on_forgotten(const Arrival& arrival);
  void learn_again(const Arrival& arrival);

 private:
  [[nodiscard]] bool may_forget_unasked(NodeIndex index, MonoTime now) const;

  const Uses uses_;
};

}  // namespace skein::member
