// Slots on their way, as this node shows them: to its replicas at once, to all others for CLUSTER DOCTOR.
#pragma once

#include "member_part.h"

namespace skein::member {

class OpenSlots final : public Part {
 public:
  using Part::Part;

  [[nodiscard]] std::vector<ShownSlot> own_open_slots() const;
  [[nodiscard]] bool shows_open_slots_to(NodeIndex to) const;
  // At the end of an input. True when the replicas are to be shown the open slots now.
  [[nodiscard]] bool note_changes();
  void show_open_slots_again() { has_new_replica_ = true, own_open_revision_ = 0; }
  [[nodiscard]] std::vector<ShownSlot> open_slots_to_show() const;
  [[nodiscard]] std::vector<ShownSlot> open_slots_for_all() const;
  [[nodiscard]] std::vector<ShownSlot> open_slots_for(NodeIndex to) const;
  void note_open_elsewhere(const Arrival& arrival);

  struct OwnClaims {
    bool is_primary = false;
    Epoch current_epoch;
    Epoch config_epoch;
    SlotBitmap slots;
    friend bool operator==(const OwnClaims&, const OwnClaims&) = default;
  };
  [[nodiscard]] bool shows_saved_claims() const;  // to replicas: the present ones are not saved yet
  [[nodiscard]] const OwnClaims& saved_claims() const { return *saved_claims_; }
  void on_save_begins() { claims_under_way_ = own_claims(); }
  [[nodiscard]] bool on_claims_saved();  // true as for `note_changes`

 private:
  [[nodiscard]] OwnClaims own_claims() const;

  std::vector<ShownSlot> told_open_slots_;  // to our replicas, last
  std::uint64_t own_open_revision_ = 0;
  bool has_new_replica_ = false;
  std::optional<OwnClaims> saved_claims_;
  OwnClaims claims_under_way_;  // of the save that is
};

}  // namespace skein::member
