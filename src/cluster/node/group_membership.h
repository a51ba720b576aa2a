// Decides whether a node with a group-name is a standalone server or part of its group, keeps different
// groups apart, and implements CLUSTER DISSOLVE. Rule numbers refer to
// src/cluster/forming/README.md#replica-groups.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "members/departure.h"
#include "state/member_part.h"

namespace skein::member {

class Decisions;
class Forming;
class Heartbeats;
class Links;
class ManualFailoverState;
class Seeds;
class ShardRecords;

inline Error not_in_group() { return Error("ERR This node is not in a replica group"); }

class GroupMembership final : public Part {
 public:
  struct Uses {
    Links& bus_links;
    Decisions& decisions;
    Forming& forming;
    Heartbeats& heartbeats;
    ManualFailoverState& mf_state;
    const ShardRecords& records;
    const Seeds& seeds;
    Departure& departure;
  };
  GroupMembership(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Chooses the first state. Call it after the saved state has been restored.
  void start();
  void on_seeds_changed();
  // Returns false if the heartbeat must be ignored.
  bool on_heartbeat(const Arrival& arrival);
  // Called after each input, before the other components update their state.
  void update(Now now);

  // Starts or polls CLUSTER DISSOLVE. Returns nullopt while it is in progress.
  [[nodiscard]] std::optional<Result<void>> dissolve(Now now);
  void forget_last_primary();

 private:
  struct Dissolution {
    MonoTime deadline;
    std::vector<ServerAddress> peers;
    bool has_left = false;
  };

  [[nodiscard]] bool is_in_group() const;
  [[nodiscard]] GroupState choose_state() const;
  [[nodiscard]] Result<void> check_can_dissolve() const;
  [[nodiscard]] std::string list_remaining_peers() const;
  void leave(NodeIndex last_primary, Now now);
  void end_dissolution();

  const Uses uses_;
  bool waits_for_seeds_ = false;
  std::optional<std::uint64_t> change_barrier_;  // The save that the next change of state waits for.
  std::optional<Dissolution> dissolution_;
};

}  // namespace skein::member
