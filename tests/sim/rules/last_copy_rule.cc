#include "rules/last_copy_rule.h"

#include <fmt/format.h>

#include <algorithm>

#include "machines/host.h"

namespace skein::sim {

NodeId LastCopyRule::shard_of(const Host& host) const {
  return host.settings().is_group() ? NodeId{} : cluster_.place_of(host.node_id());
}

void LastCopyRule::on_acknowledged(const Host& host, KeyValue value) {
  // The key can have migrated while the reply was held.
  if (host.data().data().value(ledger_.at(value).slot, ledger_.at(value).key) == 0) return;
  std::size_t term = promotions_.size();
  while (term > 0 && promotions_[term - 1].winner != &host) --term;
  writes_.resize(ledger_.last() + 1);
  writes_[value] = {true, shard_of(host), term};
}

void LastCopyRule::on_promoted(const Host& host) { promotions_.push_back({&host, shard_of(host)}); }

void LastCopyRule::on_deleted(KeyValue value) {
  writes_.resize(ledger_.last() + 1);
  for (; value != 0; value = ledger_.at(value).previous) writes_[value].needs_copy = false;
}

bool LastCopyRule::was_writer_replaced(KeyValue value) const {
  const Write& write = writes_[value];
  return std::any_of(promotions_.begin() + static_cast<std::ptrdiff_t>(write.term), promotions_.end(),
                     [&](const Promotion& promotion) {
                       return promotion.shard == write.shard && promotion.winner != ledger_.at(value).host;
                     });
}

void LastCopyRule::on_replacing(const Host& host, const Dataset& next, Replacement verdict) {
  const WriteLedger::Set before = ledger_.held_in(host.data().data());
  const WriteLedger::Set after = ledger_.held_in(next);
  // A stopped process counts with the data that it had in memory. If its restart drops some, that is the
  // fault's loss.
  WriteLedger::Set elsewhere = ledger_.empty_set();
  for (const auto& [id, other] : cluster_.hosts()) {
    if (other != &host) ledger_.collect(other->data().data(), elsewhere);
  }
  bool is_last_copy = false;
  for (KeyValue value = 1; value < writes_.size(); ++value) {
    if (!writes_[value].needs_copy || !before[value] || after[value]) continue;
    const bool is_handled =
        verdict == Replacement::kTail ? was_writer_replaced(value) : verdict != Replacement::kNoCopy;
    if (is_handled) writes_[value].needs_copy = false;
    if (elsewhere[value]) continue;
    is_last_copy = true;
    if (is_handled) continue;
    const WriteLedger::Write& write = ledger_.at(value);
    return journal_.violation(fmt::format(
        "{} erases the last copy of an acknowledged write {}: key {} of slot {} on {} at {:.3f} s",
        host.name(), verdict == Replacement::kTail ? "as a tail, without a failover" : "silently", write.key,
        write.slot.value, write.host->name(),
        std::chrono::duration<double>(write.at.time_since_epoch()).count()));
  }
  if (is_last_copy) journal_.count(EventKind::kLastCopy);
  if (verdict == Replacement::kLastCopy) journal_.count(EventKind::kKeptCopy);
}

}  // namespace skein::sim
