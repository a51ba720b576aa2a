// The CLUSTER subcommands that add, move, remove or describe a node, with Redis's errors.
#pragma once

#include "elections/roles.h"
#include "members/departure.h"
#include "members/discovery.h"
#include "members/forgetting.h"
#include "state/bans.h"
#include "state/member_part.h"
#include "state/views.h"

namespace skein::member {

class NodeCommands final : public Part {
 public:
  struct Uses {
    Bans& bans;
    Departure& departure;
    Discovery& discovery;
    Forgetting& forgetting;
    Roles& roles;
    const Views& views;
  };
  NodeCommands(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  Result<void> meet(Args args, Now now, std::string_view port_kind);
  Result<void> replicate(std::string_view id, Now now);
  Result<void> forget(std::string_view text, Now now);
  Result<void> reset(Args args, Now now);
  Result<std::int64_t> count_failure_reports(std::string_view id, Now now);
  Result<std::vector<std::string>> replicas(std::string_view id, Now now, ClientLink client) const;

 private:
  const Uses uses_;
};

}  // namespace skein::member
