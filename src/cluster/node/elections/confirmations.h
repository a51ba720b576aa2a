// A primary that may have been replaced unheard has a majority confirm it in its place.
#pragma once

#include <skein/cluster/node/rules/election.h>

#include "state/member_part.h"

namespace skein::member {

class GuardState;
class Decisions;
class Epochs;
class Heartbeats;
class ManualFailoverState;
class ShardRecords;
class Votes;

class Confirmations final : public Part {
 public:
  struct Uses {
    const GuardState& guard_state;
    Decisions& decisions;
    Epochs& epochs;
    Heartbeats& heartbeats;
    const ManualFailoverState& mf_state;
    const ShardRecords& records;
    Votes& votes;
  };
  Confirmations(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  [[nodiscard]] bool can_be_confirmed();
  void ask_to_be_confirmed(Now now);                     // each tick
  void on_confirmation_request(const Arrival& arrival);  // AUTH_REQUEST of a primary
  void on_confirmation(const Arrival& arrival);          // AUTH_ACK for one
  [[nodiscard]] bool is_overruled(const Arrival& arrival) const;
  // Makes this primary ask for a confirmation although it may hold its write lease (rule A5).
  void set_requested(bool is_requested) { is_requested_ = is_requested; }
  // Returns when a majority last confirmed this node.
  [[nodiscard]] MonoTime confirmed_at() const { return confirmed_at_; }

 private:
  [[nodiscard]] std::uint64_t place_among_voters();
  void send_in_epoch(MessageType type, NodeIndex to, Epoch epoch, MonoTime deadline);

  const Uses uses_;
  Election confirmation_;
  std::uint64_t round_barrier_ = 0;
  bool is_requested_ = false;
  MonoTime confirmed_at_{};
};

}  // namespace skein::member
