// With `cluster-quorum nodes`, a primary announces only the slots and the config epoch that its shard record
// holds (rules 13 to 16 in src/cluster/node/sync/README.md#quorums-of-all-nodes). This class keeps the
// changes that wait for a record. Epochs and Owners request them, InSyncSet proposes them, and Promotion
// applies them.
#pragma once

#include <array>
#include <optional>

#include "state/member_part.h"
#include "state/shard_records.h"

namespace skein::member {

class OwnClaim final : public Part {
 public:
  struct Uses {
    const ShardRecords& records;
  };
  OwnClaim(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Returns whether this primary needs a record to change its claim. That starts when it proposes the switch
  // to `nodes`, because the proposal can be chosen without its knowledge.
  [[nodiscard]] bool needs_record() const;
  // Returns whether this node is the record's primary, and has taken the slots with which its term began.
  [[nodiscard]] bool is_in_effect() const;
  // Returns whether any successor would inherit exactly this node's claim, or no record is needed.
  [[nodiscard]] bool is_recorded() const;
  // Returns whether a node of this shard has announced an epoch that a claim with `epoch` would not beat.
  [[nodiscard]] bool is_outranked(Epoch epoch) const;

  // These two return true if the caller must leave the change to a record. A fenced primary's change is
  // dropped.
  [[nodiscard]] bool defer_epoch(Epoch epoch);
  [[nodiscard]] bool defer_slot(Slot slot);
  [[nodiscard]] bool awaits_slot(Slot slot) const { return pending_ && pending_->slots.has(slot); }
  // Returns the config epoch that this node will have once its changes are recorded.
  [[nodiscard]] Epoch next_epoch() const {
    return std::max(self().config_epoch, pending_ ? pending_->epoch : Epoch{});
  }

  // Returns the record's slots, less those that have moved to another shard (rule 14).
  [[nodiscard]] const SlotBitmap& inherited_slots() const;
  // Returns the claim with which this node would succeed the record's primary, if the record has one.
  [[nodiscard]] std::optional<insync::ShardClaim> successor_claim() const;
  // Returns the claim for the next record of this node's term.
  [[nodiscard]] const std::optional<insync::ShardClaim>& next_claim() const;
  void on_proposed(const insync::Record& next);

  void begin_term();
  // Returns the deferred changes that may be applied now, and forgets them.
  [[nodiscard]] std::optional<insync::ShardClaim> take_recorded();
  // Called after each input, when the recorded changes have been applied.
  void update();

 private:
  using Stamp = std::array<std::uint64_t, 2>;
  [[nodiscard]] Stamp stamp() const { return {claim_stamp(), uses_.records.revision()}; }
  [[nodiscard]] bool has_proposed_change() const { return changed_from_ == uses_.records.record()->id; }
  [[nodiscard]] insync::ShardClaim& edit_pending();

  const Uses uses_;
  insync::Term term_ = 0;
  std::optional<insync::ShardClaim> pending_;  // The epoch and the additional slots that wait for a record.
  insync::RecordId changed_from_;              // This node has proposed another claim to follow this record.
  std::optional<insync::ShardClaim> wanted_;
  Stamp wanted_stamp_{};
  std::uint64_t wanted_barrier_ = 0;
  mutable SlotBitmap inherited_;
  mutable Stamp inherited_stamp_{};
};

}  // namespace skein::member
