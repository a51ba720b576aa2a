// Replicas that one primary does not need go to one that has none.
#pragma once

#include <skein/cluster/node/rules/orphans.h>

#include "state/member_part.h"

namespace skein::member {

class Decisions;
class Roles;
class ShardRecords;

class ReplicaMigration final : public Part {
 public:
  struct Uses {
    Decisions& decisions;
    Roles& roles;
    const ShardRecords& records;
  };
  ReplicaMigration(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void follow_orphan(Now now);  // each tick

 private:
  const Uses uses_;
  Orphans orphans_;
};

}  // namespace skein::member
