// Decisions as operators are told of them: a log line each, and CLUSTER DOCTOR.
#pragma once

#include <deque>

#include <skein/base/log_limiter.h>
#include <skein/cluster/node/types/names.h>
#include <skein/cluster/node/types/sightings.h>

#include "member_part.h"
#include "slot_news.h"

namespace skein::member {

class OpenSlots;

class Decisions final : public Part {
 public:
  struct Uses {
    const OpenSlots& open_slots;
  };
  Decisions(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // A log line that CLUSTER DOCTOR shows again. `verdict` is its name in the code.
  void decide(EventLevel level, std::string_view verdict, std::string text, Now now);
  void note_slot(std::string_view verdict, Slot slot, NodeIndex from, NodeIndex to);
  void note_slot_owner(Slot slot, NodeIndex to);  // before it changes
  // The reason why slots change from here on; empty: it is found out for each.
  void set_slot_verdict(std::string_view verdict) { slot_verdict_ = verdict; }
  void note_removal(NodeIndex index);
  void note_lost_handshake(NodeIndex index, bool by_stranger, MonoTime now);
  void note_own_name(const Arrival& arrival);
  // False when it is too early to follow it there.
  bool note_address(NodeIndex index, const NodeAddress& next, MonoTime now);
  void tell_decisions(Now now);  // the input's slot changes, and warnings left for later

  struct Decision {
    UnixMillis at;
    std::string verdict;
    std::string text;
    std::unique_ptr<SlotChange> slots;  // of a change that the next one of its kind is added to
  };
  [[nodiscard]] const std::deque<Decision>& last() const { return decisions_; }  // the oldest first
  [[nodiscard]] const std::vector<LostHandshake>& lost_handshakes() const { return lost_handshakes_; }
  [[nodiscard]] const std::vector<TwinSighting>& twins() const { return twins_; }

 private:
  struct LeftAddress {
    NodeId id;
    NodeAddress address;
    MonoTime at;
    bool has_answered = false;  // The node has answered a connection to this address.
  };
  void decide_soon(std::string_view verdict, std::string text);  // warnings, told by tell_decisions
  void note_closed_slots();                                      // slots that are not on their way any more
  void note_twin(const NodeId& id, std::string one, std::string other, MonoTime now);
  [[nodiscard]] std::string describe(const SlotChange& change, const SlotBitmap& slots) const;
  [[nodiscard]] bool is_own_shard(NodeIndex index) const;

  const Uses uses_;
  std::deque<Decision> decisions_;
  std::vector<std::pair<std::string_view, std::string>> untold_;
  std::vector<SlotChange> slot_changes_;  // of the input being handled
  SlotNews slot_news_;                    // not told yet
  std::vector<ShownSlot> known_open_;     // the slots open here when an input was last settled
  std::uint64_t known_open_revision_ = 0;
  std::string_view slot_verdict_;
  std::vector<LostHandshake> lost_handshakes_;
  std::vector<TwinSighting> twins_;
  std::vector<LeftAddress> left_addresses_;
  LogLimiter lost_meet_pace_;
};

}  // namespace skein::member
