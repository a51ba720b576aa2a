// Stores this node's slot migration state (its marks), and what heartbeats have reported about the migration
// state of other nodes. SlotTransfer (slot_transfer.h) decides how the state changes.
#pragma once

#include <map>
#include <set>

#include <skein/cluster/node/types/migration_marks.h>
#include <skein/cluster/node/types/saved_state.h>

#include "member_part.h"

namespace skein::member {

class MarkStore final : public Part {
 public:
  // Holds the other shard's reports on the current slot migration.
  struct Reports {
    std::optional<MigrationPhase> phase;
    NodeId sender;  // The node that reported `phase`.
    Epoch epoch;    // The highest config epoch of a primary that has reported.
    // The phase in the other shard's latest answer. Only answers to queries that this node sent after the
    // last renew_nonce() count.
    std::optional<MigrationPhase> fresh_phase;
    std::set<NodeId> in_other_shards;
    bool is_asked = false;
  };

  using Part::Part;

  [[nodiscard]] const MigrationMarks& marks() const { return marks_; }
  [[nodiscard]] std::uint64_t revision() const { return revision_; }
  [[nodiscard]] bool has_job() const { return marks_.phase != MigrationPhase::kNone; }
  // Returns whether the source has granted the slots, so that either shard may own them.
  [[nodiscard]] bool is_handing_over() const;
  [[nodiscard]] bool is_handing_over(Slot slot) const { return is_handing_over() && marks_.slots.has(slot); }
  // Returns the primary of the other shard, or kNoNode.
  [[nodiscard]] NodeIndex other_primary() const;

  void restore(const SavedState& saved);
  // Replaces the migration state. Later bus packets are held until the new state is in nodes.conf.
  void set(MigrationMarks marks);
  // The target of a migration sets this flag when the source grants it the slots, and clears it when it
  // announces that it owns them. The flag is saved in nodes.conf (but not replicated), so that a target that
  // restarts in between aborts the migration: it may have lost imported keys.
  void set_unclaimed(bool is_unclaimed);
  [[nodiscard]] bool is_unclaimed() const { return is_unclaimed_; }

  // Refuses CLUSTER SETSLOT for a slot that is being migrated atomically. If the handover is overdue, SETSLOT
  // NODE is accepted and recorded as the operator's decision.
  Result<void> on_set_slot(Slot slot, NodeIndex new_owner);
  [[nodiscard]] const std::optional<NodeId>& operators_choice() const { return operators_choice_; }
  void set_overdue(bool is_overdue) { is_overdue_ = is_overdue; }
  // Deletes any keys that an earlier migration left in the slot. Called when an operator brings the slot back
  // to this node.
  void delete_leftovers(Slot slot);

  // Returns false if the replica has shown that it does not support Skein's atomic slot migration.
  [[nodiscard]] bool may_keep_marks(NodeIndex replica) const;
  // Returns whether the replica has saved the current migration state, and agrees on who owns a finished
  // job's slots.
  [[nodiscard]] bool is_confirmed_by(NodeIndex replica) const;
  [[nodiscard]] bool has_other_marks(NodeIndex replica) const;
  // Returns false if the replica may lack the current state of a running slot migration.
  [[nodiscard]] bool is_up_to_date(const NodeId& replica) const;
  void forget_confirmations() { replicas_.clear(); }
  // While `withholds` is true, this replica does not tell its primary that it has saved the migration state.
  void withhold_confirmation(bool withholds) { withholds_confirmation_ = withholds; }

  // Sets the phase that heartbeats report to the other shard, and whether they ask for that shard's phase.
  // Returns true if either has changed.
  bool announce(std::optional<MigrationPhase> phase, bool asks);
  // Clears `fresh_phase`. It is set again only when the other shard answers a query that this node sends
  // after this call.
  void renew_nonce();
  [[nodiscard]] const Reports& reports() const { return reports_; }
  // Returns the nodes of the other shard that this node knows.
  [[nodiscard]] std::vector<NodeIndex> find_peers() const;
  // Returns the nodes that have asked for this node's migration phase and are due a new answer. Drops
  // questions that are more than a second old.
  std::vector<NodeIndex> take_unanswered(MonoTime now);
  [[nodiscard]] bool has_questions() const { return !questions_.empty(); }

  [[nodiscard]] std::string message_for(NodeIndex to, MonoTime now) const;
  void on_heartbeat(const Arrival& arrival);

 private:
  struct Confirmation {
    std::uint64_t digest = 0;
    SlotBitmap slots;  // The slots of this node, as the replica sees them.
  };
  struct OpenQuestion {
    MigrationMessage::Question question;
    MonoTime asked_at{};
    std::optional<MigrationPhase> answered;
  };

  void replace(MigrationMarks marks);
  [[nodiscard]] std::optional<MigrationPhase> answer_to(const MigrationMessage::Question& question,
                                                        MonoTime now) const;
  void learn_phase(MigrationPhase phase, const Arrival& arrival);

  MigrationMarks marks_;
  std::uint64_t digest_ = 0;
  std::uint64_t revision_ = 0;
  bool is_unclaimed_ = false;
  bool is_overdue_ = false;
  bool withholds_confirmation_ = false;
  std::optional<NodeId> operators_choice_;
  std::optional<MigrationPhase> announced_;
  bool asks_ = false;
  std::uint64_t nonce_ = 0;
  Reports reports_;
  std::map<NodeId, Confirmation> replicas_;
  std::map<NodeId, OpenQuestion> questions_;
};

}  // namespace skein::member
