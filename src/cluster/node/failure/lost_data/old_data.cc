// A primary that was killed and comes back with the data of its last save, which end before those of its
// replicas.
//
// Alive again before anybody called it FAIL, it would be copied by them, and what was written since that save
// would be gone. So it tells them with its pings where its data end, serves nobody before they have
// answered, and offers its place to the one that has most (place_offers.cc).
#include <fmt/format.h>

#include <algorithm>

#include <skein/cluster/node/doctor.h>

#include "failure/lost_data/caution.h"
#include "failure/lost_data/caution_state.h"
#include "shown/decisions.h"

namespace skein::member {

namespace {

// A replica that asks for the data is up, and its bus is, too, some moments later.
constexpr milliseconds kAnswerLimit{2000};

}  // namespace

void Caution::compare_data(const DataPlace& place, Now now) {
  if (!self().is_voter() || uses_.caution_state.is_holding_back()) return;
  if (topology_.replicas_of(kSelf).empty() && !waits_for_unheard()) return;
  uses_.caution_state.set_own_place(place);
  compared_at_ = now.mono;
  asked_at_ = {};
  told_.clear();
  // While the data were being loaded it may have become ok.
  shared_.state_revision = 0;
}

bool Caution::is_replica_ahead() const {
  return std::any_of(told_.begin(), told_.end(), [](const Told& told) { return told.is_ahead; });
}

// A predecessor or a sibling is asked like any replica once it follows this node. Until then it is waited
// for, unless it turns out to be, or to follow, a primary whose claim is valid.
bool Caution::waits_for_unheard() const {
  bool waits = false;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (!may_be_of_shard(index)) return;
    const NodeIndex primary = node.is_primary() ? index : node.primary;
    const bool has_final_role =
        primary == kSelf || (topology_.node(primary).is_primary() && links(primary).claim_stamp != 0);
    waits = waits || !has_final_role || health_.at(index).data_received <= shared_.started;
  });
  return waits;
}

bool Caution::waits_for_answers(MonoTime now) const {
  if (now - compared_at_ >= kAnswerLimit) return false;
  if (waits_for_unheard()) return true;
  const auto replicas = topology_.replicas_of(kSelf);
  return std::any_of(replicas.begin(), replicas.end(), [&](NodeIndex replica) {
    // A redis-server does not know the question.
    const NodeHealth& heard = health_.at(replica);
    if (heard.data_received > shared_.started && !heard.marks_packets) return false;
    return std::none_of(told_.begin(), told_.end(),
                        [&](const Told& told) { return told.replica == topology_.node(replica).id; });
  });
}

bool Caution::is_comparing(MonoTime now) const {
  return uses_.caution_state.has_own_place() && !uses_.caution_state.is_holding_back() &&
         (is_replica_ahead() || waits_for_answers(now));
}

bool Caution::refuses_replicas() const {
  return uses_.caution_state.is_holding_back() || is_comparing(shared_.last_tick);
}

void Caution::watch_comparison(Now now) {
  if (!uses_.caution_state.has_own_place()) return;
  const bool waits = waits_for_answers(now.mono);
  if (self().is_voter() && !waits && is_replica_ahead()) return hold_back_with_old_data(now);
  // Once it serves, there are writes that nobody else has.
  if (!self().is_voter() || (!waits && shared_.state == ClusterState::kOk)) {
    uses_.caution_state.set_own_place(std::nullopt);
    told_.clear();
  } else {
    ask_replicas(now);
  }
}

void Caution::hold_back_with_old_data(Now now) {
  const auto ahead = std::find_if(told_.begin(), told_.end(), [](const Told& told) { return told.is_ahead; });
  const NodeIndex replica = topology_.find(ahead->replica);
  if (replica.is_none()) {
    told_.erase(ahead);
    return;
  }
  uses_.decisions.decide(
      EventLevel::kWarning, name_of(CautionVerdict::kHoldBack),
      fmt::format("The data that this node has loaded are older than those of its replica {}: it offers its "
                  "place, and serves nothing meanwhile. To have the older data, CLUSTER RESET there",
                  name_node(topology_.node(replica))),
      now);
  // Only replicas that were heard since this time are candidates, so it must include all the answers.
  uses_.caution_state.start().begin({}, compared_at_);
  uses_.caution_state.start().speak_again();
  offered_to_ = {};
  copies_from_ = {};
  spoke_at_ = told_waiting_ = now.mono;
  shared_.state_revision = 0;
}

std::string Caution::served_old_data() const {
  return fmt::format(
      "A replica has newer data than this node, and was not heard for {} ms: this node serves its slots with "
      "the OLD data. The replica would copy them when it comes back: to keep the newer ones, stop this node "
      "first, then start the replica",
      CautiousStart::longest_wait(settings_.node_timeout).count());
}

}  // namespace skein::member
