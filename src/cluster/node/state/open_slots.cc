// Nodes.conf is nearly always being written while slots move one after the other. What replicas are shown of
// them does not wait for it.

#include <algorithm>
#include <tuple>
#include <utility>

#include "open_slots.h"

namespace skein::member {

namespace {

// The most open slots of a node that every member is told of, and keeps.
constexpr std::size_t kShownToAll = 64;

// Slots with the same other end stand together: the wire names it once.
void sort_by_other_end(std::vector<ShownSlot>& open) {
  std::stable_sort(open.begin(), open.end(), [](const ShownSlot& a, const ShownSlot& b) {
    return std::tie(a.arrives, a.other) < std::tie(b.arrives, b.other);
  });
}

}  // namespace

std::vector<ShownSlot> OpenSlots::own_open_slots() const {
  std::vector<ShownSlot> open;
  for (const OpenSlot& slot : topology_.migrating())
    open.push_back({slot.slot, false, topology_.node(slot.other).id});
  for (const OpenSlot& slot : topology_.importing())
    open.push_back({slot.slot, true, topology_.node(slot.other).id});
  sort_by_other_end(open);
  return open;
}

// The open slots that members other than our replicas are shown, for CLUSTER DOCTOR: the first ones will do.
std::vector<ShownSlot> OpenSlots::open_slots_for_all() const {
  if (!settings_.mark_packets) return {};
  auto open = own_open_slots();
  if (open.size() > kShownToAll) open.resize(kShownToAll);
  return open;
}

void OpenSlots::note_open_elsewhere(const Arrival& arrival) {
  if (!arrival.sender_is_settled || !arrival.packet.marked) return;
  std::vector<ShownSlot> open;
  arrival.packet.for_each_open_slot([&](const ShownSlot& shown) {
    if (open.size() < kShownToAll) open.push_back(shown);
  });
  auto& link = links(arrival.sender);
  if (open == link.open_slots) return;
  link.open_slots = std::move(open);
  link.open_since = arrival.now.mono;
}

std::vector<ShownSlot> OpenSlots::open_slots_for(NodeIndex to) const {
  return !to.is_none() && announced(to).is_skein() ? open_slots_for_all() : std::vector<ShownSlot>{};
}

// A replica of ours that is known to understand it.
bool OpenSlots::shows_open_slots_to(NodeIndex to) const {
  if (to.is_none() || !settings_.mark_packets) return false;
  return topology_.node(to).primary == kSelf && announced(to).is_skein();
}

// A change is shown at once: the keys that move next must not be ahead of it by much.
bool OpenSlots::note_changes() {
  if (own_open_revision_ == topology_.slots_revision()) return false;
  own_open_revision_ = topology_.slots_revision();
  auto open = open_slots_to_show();
  if (open == told_open_slots_ && !std::exchange(has_new_replica_, false)) return false;
  told_open_slots_ = std::move(open);
  return true;
}

// Nodes.conf is nearly always being written while slots move one after the other, and marks that waited for
// it would be behind the keys. So replicas are shown the claims that are saved, with the marks that belong to
// them: a slot whose change of hands is not saved yet is still on its way.
std::vector<ShownSlot> OpenSlots::open_slots_to_show() const {
  auto open = own_open_slots();
  if (!shows_saved_claims()) return open;
  const std::size_t current = open.size();
  for (const ShownSlot& shown : told_open_slots_) {
    const bool is_open = std::any_of(open.begin(), open.begin() + static_cast<std::ptrdiff_t>(current),
                                     [&](const ShownSlot& slot) { return slot.slot == shown.slot; });
    const bool is_ours = topology_.owner(shown.slot) == kSelf;
    if (!is_open && saved_claims_->slots.has(shown.slot) != is_ours) open.push_back(shown);
  }
  if (open.size() != current) sort_by_other_end(open);
  return open;
}

OpenSlots::OwnClaims OpenSlots::own_claims() const {
  if (!self().is_primary()) return {};
  return {true, voter_.current_epoch, self().config_epoch, topology_.slots_of(kSelf)};
}

bool OpenSlots::shows_saved_claims() const {
  // The replicas of a new group discard its plan once they hear from the primary, so it must be saved first.
  if (shared_.group_state != GroupState::kMember) return false;
  return outbox_.has_barrier() && self().is_primary() && saved_claims_ && saved_claims_->is_primary;
}

bool OpenSlots::on_claims_saved() {
  const bool is_news = !saved_claims_ || *saved_claims_ != claims_under_way_;
  saved_claims_ = std::exchange(claims_under_way_, {});
  if (!is_news || !saved_claims_->is_primary) return false;
  told_open_slots_ = open_slots_to_show();
  return true;
}

}  // namespace skein::member
