#include "rules/claim_rules.h"

#include <utility>

#include <skein/cluster/topology/slot_ranges.h>

#include "machines/host.h"

namespace skein::sim {

void ClaimRules::on_new_record(const insync::Record& before, const insync::Record& record) {
  if (!before.claim || !record.claim) return;
  const bool is_new_term = record.term != before.term;
  if (record.claim->epoch < (is_new_term ? before.claim->epoch.next() : before.claim->epoch))
    journal_.violation("a record's config epoch does not outrank that of the previous record");
  if (is_new_term && !(record.claim->slots - before.claim->slots).empty())
    journal_.violation("a successor claims slots that the previous record lacks");
}

void ClaimRules::after_step(const Host& host) {
  const Topology& topology = host.node().topology();
  Seen& seen = seen_[&host];
  if (seen.starts == host.starts() && seen.revision == topology.revision()) return;
  const Seen before = std::exchange(seen, {host.starts(),
                                           topology.revision(),
                                           {topology.self().config_epoch, topology.slots_of(kSelf)}});
  const insync::Record* record = host.node().sync.shard_record();
  if (before.starts != seen.starts || before.claim == seen.claim || !topology.self().is_voter() ||
      record == nullptr || !record->claim)
    return;
  const bool leads = record->primary() == host.node().sync.sync_identity();
  if (seen.claim.epoch != before.claim.epoch && (!leads || seen.claim.epoch != record->claim->epoch))
    journal_.violation(host.name() + " takes a config epoch without a record");
  if (!(seen.claim.slots - before.claim.slots - (leads ? record->claim->slots : SlotBitmap{})).empty())
    journal_.violation(host.name() + " takes slots without a record");
}

}  // namespace skein::sim
