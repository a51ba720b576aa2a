// A primary without data that speaks again, and its replicas: what they tell each other of what they hold,
// and to which of them the place is offered.
//
// The offer is a takeover on request (failover/takeover.h) in which nothing is to be caught up with: the
// replica asks for votes that are given although the primary is up. It is made only while the primary holds
// its lease, when nobody can have replaced it.
#include <fmt/format.h>

#include <algorithm>

#include <skein/cluster/node/doctor.h>

#include "failure/lost_data/caution.h"
#include "failure/lost_data/caution_state.h"
#include "failure/takeover_state.h"
#include "heartbeats.h"
#include "shown/decisions.h"

namespace skein::member {

namespace {

// Between questions to replicas that have not told what they hold.
constexpr milliseconds kAskEvery{500};
// A replica that has not told it for so long is no program that can: it is asked to take over as a client is.
constexpr milliseconds kTellLimit{2000};
// More than takes an offer that goes on for a new one (failover/takeover.cc), and a random part, so that
// several primaries that offer their places at one moment do not go on doing so.
constexpr milliseconds kOfferPause{1200};
constexpr std::uint64_t kOfferJitterMs = 1500;
// As many more after each refusal, up to half a minute: what keeps a replica from standing is for people to
// mend.
constexpr int kMostPauses = 25;
constexpr seconds kTellWaitingEvery{60};

}  // namespace

void Caution::learn_held_data(const Arrival& arrival) {
  const std::optional<HeldData>& held = arrival.packet.held_data;
  const NodeId& sender = topology_.node(arrival.sender).id;
  uses_.caution_state.learn_loss(arrival);
  if (!held || held->is_lost || topology_.node(arrival.sender).primary != kSelf) return;
  if (!uses_.caution_state.is_holding_back() && !uses_.caution_state.has_own_place()) return;
  // Only an answer compares the two datasets. A replica's PING can still react to this node's previous run.
  if (!uses_.caution_state.is_holding_back() && arrival.packet.type != MessageType::kPong) return;
  shared_.state_revision = 0;
  Told& told = told_by(sender);
  told.held = held;
  told.is_ahead = told.is_ahead || held->is_ahead;
}

Caution::Told& Caution::told_by(const NodeId& replica) {
  const auto found =
      std::find_if(told_.begin(), told_.end(), [&](const Told& told) { return told.replica == replica; });
  return found != told_.end() ? *found : told_.emplace_back(Told{.replica = replica, .held = {}});
}

void Caution::ask_replicas(Now now) {
  if (now.mono - asked_at_ < kAskEvery) return;
  asked_at_ = now.mono;
  for (const NodeIndex index : topology_.replicas_of(kSelf)) {
    if (links(index).can_send()) uses_.heartbeats.ping(index, now);
  }
}

// A replica that has asked for votes and not won may win the next time.
void Caution::note_refusal(Now now) {
  if (offered_to_.is_none()) return;
  Told& told = told_by(offered_to_);
  if (!uses_.takeover.has_asked_for_votes()) ++told.refusals;
  offered_to_ = {};
  next_offer_ = now.mono + kOfferPause * std::min(1 + told.refusals, kMostPauses) +
                milliseconds{static_cast<std::int64_t>(random_.below(kOfferJitterMs))};
}

bool Caution::may_yield_to(NodeIndex replica) const {
  return !uses_.caution_state.is_holding_back() || topology_.node(replica).id == offered_to_;
}

NodeIndex Caution::copies_from() const {
  return copies_from_.is_none() ? kNoNode : topology_.find(copies_from_);
}

// The owner tells a silence only while this node copies from somebody.
bool Caution::has_copied() const {
  return !copies_from_.is_none() && data_.primary_link_up && data_.is_whole &&
         data_.primary_silence != milliseconds::max();
}

void Caution::copy_from(const FormerReplica& replica, Now now) {
  const Node& node = topology_.node(replica.index);
  copies_from_ = node.id;
  uses_.decisions.decide(
      EventLevel::kNotice, "kCopy",
      fmt::format("Copying the data that this node has lost from {}, which may not take over "
                  "(cluster-replica-no-failover)",
                  name_node(node)),
      now);
}

// When the source is gone another replica may give the data, or take over by now.
void Caution::watch_copying(std::span<const FormerReplica> known, Now now) {
  const auto source = std::find_if(known.begin(), known.end(), [&](const FormerReplica& replica) {
    return topology_.node(replica.index).id == copies_from_;
  });
  if (source != known.end() && has_data(*source)) return;
  copies_from_ = {};
  next_offer_ = now.mono + kOfferPause;
}

void Caution::offer_place(std::span<const FormerReplica> known, Now now) {
  ask_replicas(now);
  if (!copies_from_.is_none()) return watch_copying(known, now);
  if (uses_.takeover.is_yielding()) return;
  note_refusal(now);
  if (now.mono < next_offer_ || !lease_.is_good(now.mono)) return;
  const FormerReplica* heir = choose_heir(known);
  if (heir == nullptr || !links(heir->index).can_send()) return;
  const bool tells = heir->held.has_value();
  if (!tells && now.mono - spoke_at_ < kTellLimit) return;
  // Found on a disk, the data may be older than those of a replica that is still being started.
  const bool is_certain =
      !tells || heir->held->is_current ||
      std::all_of(known.begin(), known.end(), [](const FormerReplica& replica) { return replica.was_heard; });
  if (!is_certain &&
      now.mono - uses_.caution_state.start().begun_at() < CautiousStart::longest_wait(settings_.node_timeout))
    return;
  if (!heir->may_stand) {
    // A redis-server, or an older Skein, gives no data while its primary is away.
    if (tells) copy_from(*heir, now);
    return;
  }
  const Node& node = topology_.node(heir->index);
  uses_.decisions.decide(EventLevel::kNotice, "kOfferPlace",
                         fmt::format("Offering the place of this node, which has lost data, to {}",
                                     name_node(node)),
                         now);
  offered_to_ = node.id;
  uses_.takeover.offer_place(heir->index, now);
  if (tells) return;
  const std::uint16_t port = node.address.port_for(settings_.replication_port_kind());
  outbox_.push(AskToTakeOver{node.id, node.address.ip, port});
}

// The log names the cure where nothing goes on by itself.
void Caution::tell_waiting(std::span<const FormerReplica> known, Now now) {
  const milliseconds longest = CautiousStart::longest_wait(settings_.node_timeout);
  if (now.mono - told_waiting_ < std::max<nanoseconds>(longest, kTellWaitingEvery)) return;
  told_waiting_ = now.mono;
  const auto with_data = std::find_if(known.begin(), known.end(), has_data);
  uses_.decisions.decide(
      EventLevel::kWarning, name_of(CautionVerdict::kHoldBack),
      with_data == known.end()
          ? std::string("This node, which has lost data, still serves nothing: too few primaries are in "
                        "reach to tell whether it was replaced. Start the others")
          : fmt::format("This node, which has lost data, still serves nothing: {} has the data and has not "
                        "taken over. CLUSTER FAILOVER TAKEOVER there makes it; CLUSTER RESET there gives the "
                        "data up",
                        name_node(topology_.node(with_data->index))),
      now);
}

}  // namespace skein::member
