#include "mark_store.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/cluster/topology/slot_ranges.h>

namespace skein::member {

bool MarkStore::is_handing_over() const {
  return marks_.phase == MigrationPhase::kGranted || marks_.phase == MigrationPhase::kReleased ||
         marks_.phase == MigrationPhase::kTaken;
}

NodeIndex MarkStore::other_primary() const {
  NodeIndex index = marks_.peers.empty() ? kNoNode : topology_.find(marks_.peers.front());
  if (!index.is_none() && topology_.node(index).is_replica()) index = topology_.node(index).primary;
  return index.is_none() || index == kSelf || !topology_.node(index).is_primary() ? kNoNode : index;
}

void MarkStore::restore(const SavedState& saved) {
  if (!saved.migration.shard.is_none()) replace(saved.migration);
  is_unclaimed_ = saved.is_migration_unclaimed;
}

void MarkStore::set(MigrationMarks marks) {
  if (marks == marks_) return;
  replace(std::move(marks));
  save_first();
}

void MarkStore::replace(MigrationMarks marks) {
  if (marks.job != marks_.job || marks.phase == MigrationPhase::kNone) {
    reports_ = {};
    operators_choice_.reset();
  }
  if (marks.phase != MigrationPhase::kTaken) is_unclaimed_ = false;
  marks_ = std::move(marks);
  digest_ = marks_.shard.is_none() ? 0 : crc64(0, encode(marks_));
  announced_.reset();
  ++revision_;
  lease_.set_migrating(has_job());
}

void MarkStore::set_unclaimed(bool is_unclaimed) {
  if (std::exchange(is_unclaimed_, is_unclaimed) != is_unclaimed) save_first();
}

Result<void> MarkStore::on_set_slot(Slot slot, NodeIndex new_owner) {
  if (!has_job() || !marks_.slots.has(slot)) return {};
  if (new_owner.is_none() || !is_overdue_) {
    return Error(fmt::format("ERR Slot {} is part of the slot migration {}. See CLUSTER GETSLOTMIGRATIONS",
                             slot.value, marks_.job.view()));
  }
  operators_choice_ = topology_.node(new_owner).id;
  return {};
}

void MarkStore::delete_leftovers(Slot slot) {
  if (marks_.leftovers.has(slot) && topology_.owner(slot) != kSelf &&
      topology_.importing_from(slot).is_none() && keys_.keys_in(slot) > 0)
    outbox_.push(SlotsLost{{slot}});
}

bool MarkStore::may_keep_marks(NodeIndex replica) const { return !announced(replica).is_redis_or_valkey(); }

bool MarkStore::has_other_marks(NodeIndex replica) const {
  const auto found = replicas_.find(topology_.node(replica).id);
  return (found == replicas_.end() ? 0 : found->second.digest) != digest_;
}

bool MarkStore::is_up_to_date(const NodeId& replica) const {
  const NodeIndex index = topology_.find(replica);
  return !has_job() || index.is_none() || !may_keep_marks(index) || !has_other_marks(index);
}

// After the slots are released or the migration has ended, the replica must also agree on who owns the slots,
// because it would rely only on its slot map if it were promoted.
bool MarkStore::is_confirmed_by(NodeIndex replica) const {
  if (has_other_marks(replica)) return false;
  if (digest_ == 0 || (has_job() && marks_.phase != MigrationPhase::kReleased)) return true;
  const SlotBitmap& seen = replicas_.at(topology_.node(replica).id).slots;
  bool agrees = true;
  marks_.slots.for_each(
      [&](Slot slot) { agrees = agrees && seen.has(slot) == (topology_.owner(slot) == kSelf); });
  return agrees;
}

bool MarkStore::announce(std::optional<MigrationPhase> phase, bool asks) {
  const bool has_changed = phase != announced_ || asks != asks_;
  announced_ = phase;
  asks_ = asks;
  if (asks && nonce_ == 0) nonce_ = random_.next() | 1U;
  return has_changed;
}

void MarkStore::renew_nonce() {
  nonce_ = 0;
  reports_.fresh_phase.reset();
}

// The result also has the current primary of each node in `marks_.peers`, because that primary may have
// joined the other shard after the migration began.
std::vector<NodeIndex> MarkStore::find_peers() const {
  std::vector<NodeIndex> peers;
  const auto add = [&](NodeIndex index) {
    if (!index.is_none() && index != kSelf && std::ranges::find(peers, index) == peers.end())
      peers.push_back(index);
  };
  for (const NodeId& id : marks_.peers) {
    const NodeIndex index = topology_.find(id);
    add(index);
    if (!index.is_none()) add(topology_.node(index).primary);
  }
  return peers;
}

// Answers the other shard's query about a slot migration. Returns this node's phase of that migration, or
// nullopt if this node cannot answer yet. Only the primary of the queried shard may answer kNone (no such
// job). A promoted replica that never received the migration state has no shard ID, so it checks whether it
// replaced `question.primary`.
std::optional<MigrationPhase> MarkStore::answer_to(const MigrationMessage::Question& question,
                                                   MonoTime now) const {
  const bool is_successor = shared_.replaced && shared_.replaced->id == question.primary;
  if (marks_.shard != question.shard && !is_successor) return MigrationPhase::kOtherShard;
  if (!announced_ || !self().is_primary() || !lease_.is_good(now)) return std::nullopt;
  return marks_.job == question.job ? *announced_ : MigrationPhase::kNone;
}

std::vector<NodeIndex> MarkStore::take_unanswered(MonoTime now) {
  std::erase_if(questions_, [&](const auto& entry) { return now - entry.second.asked_at > seconds{1}; });
  std::vector<NodeIndex> askers;
  for (auto& [id, open] : questions_) {
    const auto answer = answer_to(open.question, now);
    const NodeIndex asker = topology_.find(id);
    if (std::exchange(open.answered, answer) != answer && answer && !asker.is_none()) askers.push_back(asker);
  }
  return askers;
}

std::string MarkStore::message_for(NodeIndex to, MonoTime now) const {
  if (to.is_none() || (digest_ == 0 && questions_.empty()) || !announced(to).is_skein()) return {};
  MigrationMessage message;
  // A replica confirms a running migration only once it knows the other shard's primary. If it were promoted
  // without knowing that node, it would assume that an operator had removed the node.
  const auto knows_peer = [&] {
    const NodeIndex peer = topology_.find(marks_.peers.front());
    return !peer.is_none() && !health_.at(peer).hearsay;
  };
  if (to == self().primary && digest_ != 0 && !withholds_confirmation_ && (!has_job() || knows_peer()))
    message.digest = digest_;
  if (asks_ && is_handing_over() && self().is_primary()) {
    if (const auto peers = find_peers(); std::ranges::find(peers, to) != peers.end())
      message.question = {marks_.job, marks_.other_shard, marks_.peers.front(), announced_, nonce_};
  }
  if (const auto asked = questions_.find(topology_.node(to).id); asked != questions_.end()) {
    const MigrationMessage::Question& question = asked->second.question;
    if (const auto phase = answer_to(question, now)) message.answer = {question.job, *phase, question.nonce};
  }
  return message == MigrationMessage{} ? std::string() : encode(message);
}

void MarkStore::on_heartbeat(const Arrival& arrival) {
  const Packet& packet = arrival.packet;
  if (packet.migration.empty() || !packet.marked) return;
  const auto message = parse_migration_message(packet.migration);
  if (!message) return;
  if (message->digest != 0 && packet.replica_of == self().id) {
    std::erase_if(replicas_, [&](const auto& entry) { return topology_.find(entry.first).is_none(); });
    replicas_[packet.sender] = {message->digest, SlotBitmap::from_wire(packet.slots)};
  }
  if (const auto& question = message->question) {
    OpenQuestion& open = questions_[packet.sender];
    if (open.question.job != question->job || open.question.nonce != question->nonce) open.answered.reset();
    open.question = *question;
    open.asked_at = arrival.now.mono;
    if (has_job() && question->job == marks_.job) {
      reports_.is_asked = true;
      if (question->phase) learn_phase(*question->phase, arrival);
    }
  }
  const auto& answer = message->answer;
  if (!answer || !is_handing_over() || answer->job != marks_.job) return;
  if (answer->phase == MigrationPhase::kOtherShard) {
    reports_.in_other_shards.insert(packet.sender);
    return;
  }
  learn_phase(answer->phase, arrival);
  if (answer->nonce == nonce_) reports_.fresh_phase = answer->phase;
}

// Records the migration phase that the other shard reports. Packets can be reordered, so an earlier phase
// never replaces a later one. kNone replaces kTaken only after this node, the source, has released the slots.
void MarkStore::learn_phase(MigrationPhase phase, const Arrival& arrival) {
  reports_.epoch = std::max(reports_.epoch, arrival.packet.config_epoch);
  const bool has_released = marks_.phase == MigrationPhase::kReleased;
  const bool is_final = reports_.phase == MigrationPhase::kReleased ||
                        (reports_.phase == MigrationPhase::kTaken && !has_released) ||
                        (reports_.phase == MigrationPhase::kNone && has_released);
  const bool is_outcome =
      phase == MigrationPhase::kNone || phase == MigrationPhase::kTaken || phase == MigrationPhase::kReleased;
  if (is_final || !is_outcome) return;
  reports_.phase = phase;
  reports_.sender = arrival.packet.sender;
}

}  // namespace skein::member
