#include "state/record_votes.h"

#include <skein/base/assert.h>
#include <skein/cluster/gossip/judgement.h>
#include <skein/cluster/topology/slot_ranges.h>
#include <algorithm>

namespace skein::member {

bool RecordVotes::is_vote_saved(const NodeId& node) const {
  return unsaved_votes_.empty() || !unsaved_votes_.contains(uses_.records.shard_of(node));
}

std::vector<NodeId> RecordVotes::take_answerable() {
  std::vector<NodeId> answerable;
  std::erase_if(unsaved_votes_, [&](const auto& entry) { return outbox_.is_saved(entry.second); });
  std::ranges::copy_if(unanswered_, std::back_inserter(answerable),
                       [&](const NodeId& id) { return is_vote_saved(id); });
  std::erase_if(unanswered_, [&](const NodeId& id) { return is_vote_saved(id); });
  return answerable;
}

bool RecordVotes::knows_no_successor(const insync::RecordId& id) const {
  const insync::ShardState* state = uses_.records.find(id.shard);
  return state != nullptr && state->record.id == id && !state->vote.value;
}

// Returns a primary from which the proposer would take slots back. A slot that its owner no longer announces
// does not count, because the proposer might never learn of that claim.
NodeIndex RecordVotes::find_conflicting_owner(const insync::RecordId& base,
                                              const insync::Request& request) const {
  const insync::ShardState* state = uses_.records.find(base.shard);
  if (!request.claim || state == nullptr || state->record.id != base) return kNoNode;
  for (const NodeIndex owner : uses_.records.find_newer_owners(state->record)) {
    bool conflicts = false;
    (topology_.slots_of(owner) & request.claim->slots).for_each([&](Slot slot) {
      conflicts = conflicts || !links(owner).has_given_up(slot, topology_.node(owner).config_epoch);
    });
    if (conflicts) return owner;
  }
  return kNoNode;
}

// The proposer has waited for the whole node timeout. This node may have sent its own ping over half a node
// timeout later, so with `cluster-quorum nodes` a shorter silence is enough to confirm the failure.
bool RecordVotes::misses_primary(const insync::Record& record) const {
  const NodeId& primary = record.primary().node;
  return conditions_.is_unreachable(primary) ||
         (failover_mode(&record) == FailoverMode::kRecord &&
          is_silent(health_.at(topology_.find(primary)), shared_.last_tick, settings_.node_timeout / 3));
}

// Handles a Paxos request as an acceptor. An unforced prepare request is ignored while this node can reach
// the shard's primary, so that one replica that has lost contact cannot cause a failover. Ignoring a request
// is always safe.
void RecordVotes::vote(const insync::RecordId& base, const insync::Request& request) {
  insync::ShardState* state = uses_.records.find(base.shard);
  if (state == nullptr || state->record.id != base || !state->record.has_acceptor(self().id)) return;
  if (!request.is_forced && !request.value && !misses_primary(state->record)) return;
  if (!state->vote.apply(request.ballot, request.value)) return;
  // Withhold only the vote until nodes.conf is saved. Holding all packets, as save_first() does, would stop
  // the heartbeats of a node whose disk is full.
  save_lazily();
  unsaved_votes_[base.shard] = outbox_.next_save();
  SKEIN_ASSERT(outbox_.is_save_due() && !outbox_.is_saved(unsaved_votes_[base.shard]));  // Rule 11.
}

void RecordVotes::vote_on_own_request() {
  if (const auto& request = uses_.reports.own().request) vote(uses_.records.newest()->id, *request);
}

NodeIndex RecordVotes::on_request(const NodeId& proposer, const insync::RecordId& base,
                                  const insync::Request& request) {
  if (const NodeIndex owner = find_conflicting_owner(base, request); !owner.is_none()) return owner;
  vote(base, request);
  if (!is_vote_saved(proposer) && std::ranges::find(unanswered_, proposer) == unanswered_.end())
    unanswered_.push_back(proposer);
  return kNoNode;
}

}  // namespace skein::member
