#include <skein/cluster/node/interface/operator_commands.h>
#include <skein/cluster/node/rules/epochs.h>

#include "member.h"

namespace skein {

Result<void> OperatorCommands::meet(Args args, Now now, std::string_view port_kind) {
  return member_->settled(now, member_->node_commands.meet(args, now, port_kind));
}

Result<void> OperatorCommands::add_slots(Args slots, Now now) {
  return member_->settled(now,
                          member_->slot_commands.edit_slots(member::SlotCommands::SlotEdit::kAdd, slots));
}

Result<void> OperatorCommands::add_slot_ranges(Args pairs, Now now) {
  return member_->settled(now, member_->slot_commands.edit_slot_ranges(member::SlotCommands::SlotEdit::kAdd,
                                                                       pairs));
}

Result<void> OperatorCommands::del_slots(Args slots, Now now) {
  return member_->settled(now,
                          member_->slot_commands.edit_slots(member::SlotCommands::SlotEdit::kDelete, slots));
}

Result<void> OperatorCommands::del_slot_ranges(Args pairs, Now now) {
  return member_->settled(now,
                          member_->slot_commands.edit_slot_ranges(member::SlotCommands::SlotEdit::kDelete,
                                                                  pairs));
}

Result<void> OperatorCommands::flush_slots(Now now) {
  return member_->settled(now, member_->slot_commands.flush_slots());
}

Result<void> OperatorCommands::set_slot(Args args, Now now) {
  return member_->settled(now, member_->slot_commands.set_slot(args, now));
}

void OperatorCommands::follow_set_slot(Args args) { member_->slot_commands.follow_set_slot(args); }

void OperatorCommands::follow_move(const AtomicMove& move) { member_->moves.note_told_move(move); }

void OperatorCommands::forget_followed_moves() { member_->moves.forget_told_slots(); }

bool OperatorCommands::replicas_want_set_slot() const {
  return member_->slot_commands.replicas_want_set_slot();
}

Result<void> OperatorCommands::replicate(std::string_view id, Now now) {
  return member_->settled(now, member_->node_commands.replicate(id, now));
}

Result<void> OperatorCommands::forget(std::string_view id, Now now) {
  return member_->settled(now, member_->node_commands.forget(id, now));
}

Result<void> OperatorCommands::reset(Args args, Now now) {
  return member_->settled(now, member_->node_commands.reset(args, now));
}

Result<void> OperatorCommands::set_config_epoch(std::string_view epoch, Now now) {
  return member_->settled(now, member_->slot_commands.set_config_epoch(epoch));
}

Result<std::string> OperatorCommands::bump_epoch(Now now) {
  return member_->settled(now, member_->slot_commands.bump_epoch());
}

Result<void> OperatorCommands::failover(Args options, Now now) {
  if (member_->knowledge().group_state != GroupState::kMember) return member::not_in_group();
  return member_->settled(now, member_->failover_command.failover(options, now));
}

BootstrapOutcome OperatorCommands::bootstrap(const BootstrapRequest& order, Now now) {
  return member_->settled(now, member_->forming.bootstrap(order, now));
}

void OperatorCommands::save_config(Now now) {
  member_->save_config();
  member_->settle_input(now);
}

Result<std::int64_t> OperatorCommands::count_failure_reports(std::string_view id, Now now) {
  return member_->node_commands.count_failure_reports(id, now);
}

bool OperatorCommands::may_assign_slots(bool holds_lease, MonoTime now) const {
  return member_->write_lease.may_assign_slots(holds_lease, now);
}

bool OperatorCommands::prepare_epoch_bump() {
  return !needs_new_epoch(member_->knowledge().topology(), member_->knowledge().voter().current_epoch) ||
         member_->epochs.prepare_unvoted_epoch();
}

ClaimStatus OperatorCommands::claim_status() const {
  if (!member_->knowledge().topology().self().is_primary() || member_->records.is_fenced() ||
      member_->quorum.is_cut_off())
    return ClaimStatus::kUnknown;
  // The operator goes on to other nodes, so the reply must not overtake the announcement.
  const bool is_unsent =
      member_->records.mode() == insync::FailoverMode::kRecord && member_->outbox().is_waiting();
  return member_->own_claim.is_recorded() && !is_unsent ? ClaimStatus::kRecorded : ClaimStatus::kPending;
}

}  // namespace skein
