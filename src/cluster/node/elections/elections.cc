#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include <skein/cluster/gossip/judgement.h>

#include "elections.h"
#include "links/heartbeats.h"
#include "slots/slot_moves.h"
#include "state/datasets.h"
#include "state/decisions.h"
#include "state/epochs.h"
#include "state/manual_failover_state.h"
#include "state/shard_records.h"

namespace skein::member {

namespace {

// Candidates that may be asking at one moment do so in epochs of their own.
constexpr std::size_t kMaxEpochGap = 16;
// A silent primary counts as failed this much before its time when candidates take turns: its
// FAIL is about to come.
constexpr milliseconds kFailingSoon = 2 * kClusterTick;
// During an election, the replicas exchange reports this often. One that misses two is not waited for.
constexpr milliseconds kCandidateReportInterval{500};

std::string_view name_of(Election::Step step) {
  switch (step) {
    case Election::Step::kRest: return "kRest";
    case Election::Step::kWaitForRank: return "kWaitForRank";
    case Election::Step::kWaitForNewerData: return "kWaitForNewerData";
    case Election::Step::kWaitForOffsets: return "kWaitForOffsets";
    case Election::Step::kWaitForTurn: return "kWaitForTurn";
    case Election::Step::kWaitToRetry: return "kWaitToRetry";
    case Election::Step::kAsk: return "kAsk";
    case Election::Step::kRepeat:
    case Election::Step::kWaitForVotes: return "kWaitForVotes";
    case Election::Step::kExpired: return "kExpired";
  }
  return "";
}

}  // namespace

// A packet may carry an election further when the map or the roles have changed with it,
// another replica of the same primary has shown its offset, or just the moment has come. A stranger's
// never does: nobody who is no member chooses the moment.
bool Elections::is_election_due(const Arrival& arrival) const {
  if (!arrival.sender_is_settled || !self().is_replica() || self().primary.is_none()) return false;
  if (!topology_.node(self().primary).has_failed() && !is_forced()) return false;
  if (election_revision_ != topology_.revision() || arrival.packet.type == MessageType::kAuthRequest)
    return true;
  if (turn_.has_come(arrival.now.mono)) return true;
  return topology_.node(arrival.sender).primary == self().primary;
}

StandingFacts Elections::standing_facts(MonoTime now) const {
  StandingFacts facts = uses_.datasets.eligibility(now);
  facts.is_chosen = uses_.records.is_synchronous() ? std::optional(is_forced()) : std::nullopt;
  facts.slots_arrive = uses_.moves.has_arriving_slots_shown();
  facts.by_request = is_forced();
  return facts;
}

bool Elections::may_win(MonoTime now) const {
  return is_forced() || check_eligibility(uses_.datasets.eligibility(now)) == StandVerdict::kStand;
}

// The primary that a shard record has chosen asks for forced votes. Voters need not wait for the old
// primary's lease to end, because that node cannot commit any more.
bool Elections::is_forced() const {
  switch (uses_.records.mode()) {
    case FailoverMode::kElection: return uses_.mf_state.may_elect();
    case FailoverMode::kRecordThenElection: return uses_.records.may_claim_slots();
    case FailoverMode::kRecord: break;
  }
  return false;
}

void Elections::end_election() {
  election_.stop();
  election_queue_.clear();
  told_step_ = Election::Step::kRest;
}

void Elections::run_election(Now now) {
  election_revision_ = topology_.revision();
  const StandingFacts facts = standing_facts(now.mono);
  const StandVerdict verdict = judge_standing(topology_, facts);
  tell_standing(verdict, facts, now);
  if (verdict != StandVerdict::kStand) {
    if (!election_.is_resting()) end_election();
    return;
  }
  if (election_.is_resting() && now.mono - rivals_asked_ > kCandidateReportInterval) ask_rivals(now.mono);
  if (!facts.by_request && !outbox_.has_barrier() && now.mono - rivals_pinged_ > kCandidateReportInterval)
    ping_rivals(now.mono);
  const auto situation = election_situation(now);
  const auto step = election_.step(situation, now.mono, random_);
  tell_election(step, situation, now);
  if (step == Election::Step::kWaitForTurn && turn_.not_before > now.mono && turn_.not_before != wakes_at_) {
    wakes_at_ = turn_.not_before;
    outbox_.push(WakeAt{wakes_at_});
  }
  if (step == Election::Step::kAsk) ask_for_votes(now);
  if (step == Election::Step::kRepeat) repeat_request(now);
}

// Only an election waits for less than a tick.
void Elections::on_wake(Now now) {
  wakes_at_ = {};  // a timer may be early
  run_election(now);
}

Election::Situation Elections::election_situation(Now now) {
  Election::Situation situation{.node_timeout = settings_.node_timeout,
                                .by_request = is_forced(),
                                .current_epoch = voter_.current_epoch};
  if (situation.by_request) return situation;
  rivals_ = rival_replicas(topology_);
  situation.offsets_known = std::ranges::all_of(rivals_, [&](NodeIndex index) {
    return (announced(index).dataset ? announced(index).dataset_at : health(index).data_received) >=
           rivals_asked_;
  });
  const Merit own{uses_.datasets.rank_of(kSelf), is_flaw(conditions_.obstacle_of(kSelf))};
  situation.rank = rank_among(rivals_, topology_, own, [&](NodeIndex index) {
    return Merit{uses_.datasets.rank_of(index), is_flaw(conditions_.obstacle_of(index))};
  });
  situation.has_majority = reaches_majority();
  const auto newer = std::ranges::find_if(rivals_, [&](NodeIndex index) {
    const Announcement& heard = announced(index);
    return heard.dataset && (heard.dataset->is_candidate || !situation.has_majority) &&
           now.mono - heard.dataset_at < 3 * kCandidateReportInterval && links(index).accepts_connections() &&
           has_newer_data(uses_.datasets.rank_of(index), own.data);
  });
  situation.has_newer_candidate = newer != rivals_.end();
  newer_candidate_ = situation.has_newer_candidate ? *newer : kNoNode;
  const auto seems_failed = [&](NodeIndex index) {
    const Node& node = topology_.node(index);
    return node.is_flagged() || is_silent(health(index), now.mono, settings_.node_timeout - kFailingSoon);
  };
  turn_ = election_queue_.judge(primaries_to_replace(topology_, seems_failed),
                                {.primary = self().primary,
                                 .again = election_.is_again(),
                                 .prepares = outbox_.last_save_took()},
                                now.mono);
  situation.is_turn = turn_.is_ours;
  return situation;
}

// The rivals' answers say how far they are, and the question says it of this node.
void Elections::ask_rivals(MonoTime now) {
  rivals_asked_ = now;
  ping_rivals(now);
}

void Elections::ping_rivals(MonoTime now) {
  rivals_pinged_ = now;
  const Now both{now, {}};
  for (const NodeIndex rival : rival_replicas(topology_)) {
    if (links(rival).can_send()) uses_.heartbeats.send_gossip(MessageType::kPing, rival, {}, both);
  }
}

void Elections::ask_for_votes(Now now) {
  SKEIN_ASSERT(self().is_replica() && (is_forced() || topology_.node(self().primary).has_failed()));
  // Epochs that others may be asking in at this moment are left to them. No more than that: an
  // epoch that is nobody's keeps primaries that were out of touch waiting (rules/lease.h).
  const std::size_t others = election_.is_again() ? turn_.ahead : turn_.silent;
  const std::size_t gap = is_forced() ? 0 : std::min(others, kMaxEpochGap);
  uses_.epochs.begin_election(gap);
  election_.begin_round(voter_.current_epoch, settings_.node_timeout, now.mono);
  const bool is_without_data =
      uses_.datasets.shown_offset().value == 0 && health(self().primary).offset.value > 0;
  uses_.decisions.decide(
      EventLevel::kWarning, "kAsk",
      fmt::format(
          "Starting a failover election for epoch {}.{}", voter_.current_epoch.value,
          is_without_data
              ? " Neither this replica nor any other has the master's data. If elected, this replica serves the slots EMPTY. To keep the data, start the master first."
              : ""),
      now);
  each_other([&](NodeIndex index) {
    if (!topology_.node(index).in_handshake()) send_request(index, now.mono);
  });
}

void Elections::repeat_request(Now now) {
  // An overtaken round only waits for votes on their way.
  if (voter_.current_epoch > *election_.round()) return;
  each_other([&](NodeIndex index) {
    if (topology_.node(index).is_voter() && !election_.has_vote_of(index, now.mono))
      send_request(index, now.mono);
  });
}

void Elections::send_request(NodeIndex to, MonoTime now) {
  if (!links(to).can_send()) return;
  const NodeIndex primary = self().primary;
  // Ahead of the question on the same link, so that no voter has yet to hear of the failure.
  // Only while it is news: it must not fail a primary that has come back.
  const MonoTime failed_at = health(primary).failed_at;
  const bool is_news = topology_.node(primary).has_failed() && failed_at > shared_.started &&
                       now - failed_at <= settings_.node_timeout;
  if (is_news && to != primary && topology_.node(to).is_voter()) {
    uses_.heartbeats.send(links(to).sending(), MessageType::kFail,
                          std::make_shared<const std::string>(
                              encode_fail(uses_.heartbeats.own_header(MessageType::kFail),
                                          topology_.node(primary).id, settings_.mark_packets)),
                          now + settings_.node_timeout);
  }
  auto header = uses_.heartbeats.own_header(MessageType::kAuthRequest);
  header.forced = is_forced();
  uses_.heartbeats.send_bare(header, to, now + settings_.node_timeout);
}

std::optional<Epoch> Elections::count_vote(const Arrival& arrival) {
  SKEIN_ASSERT(arrival.sender_is_settled && topology_.node(arrival.sender).is_voter());
  const bool lasts = !announced(arrival.sender).is_skein();
  if (!election_.on_vote(arrival.sender, arrival.packet.current_epoch, arrival.now.mono, lasts))
    return std::nullopt;
  const std::size_t needed = topology_.voter_count() / 2 + 1;
  if (election_.votes(arrival.now.mono) < needed || !may_win(arrival.now.mono)) return std::nullopt;
  uses_.decisions.decide(EventLevel::kWarning, "kWon", "Failover election won: I'm the new master.",
                         arrival.now);
  lease_.on_elected(election_.round_begun());
  return election_.round();
}

void Elections::on_rival(const Arrival& arrival) {
  const NodeIndex primary = topology_.node(arrival.sender).primary;
  if (primary.is_none() || !self().is_replica()) return;
  election_queue_.note_asked(primary, arrival.packet.current_epoch, arrival.now.mono);
  election_.on_rival(arrival.packet.current_epoch, arrival.now.mono, random_);
}

void Elections::tell_standing(StandVerdict verdict, const StandingFacts& facts, Now now) {
  if (verdict == told_standing_) return;
  told_standing_ = verdict;
  const auto say = [&](std::string text) {
    uses_.decisions.decide(EventLevel::kWarning, name_of(verdict), std::move(text), now);
  };
  switch (verdict) {
    case StandVerdict::kNothingToTake:
      say("Currently unable to failover: the failed master owns no slots.");
      break;
    case StandVerdict::kToldNotTo:
      say("Currently unable to failover: cluster-replica-no-failover is set.");
      break;
    case StandVerdict::kOutdone:
      say("Currently unable to failover: this replica has none of its master's data, and another replica has some. If that replica is not elected, check its log or run CLUSTER FAILOVER FORCE on it, which loses the writes that it lacks.");
      break;
    case StandVerdict::kNotInSync:
      say("Currently unable to failover: this replica has not been in sync with its master since it started or changed masters, so it may lack any amount of data. Start the master. If it is gone for good, run CLUSTER FAILOVER FORCE on the one replica that CLUSTER DOCTOR names. Writes that it lacks are lost.");
      break;
    case StandVerdict::kDataTooOld:
      say(fmt::format(
          "Currently unable to failover: Disconnected from master for longer than allowed ({} s; allowed are {}). "
          "Please check the 'cluster-replica-validity-factor' configuration option.",
          facts.data_age.count() / 1000, oldest_data(facts).count() / 1000));
      break;
    case StandVerdict::kStand:
    case StandVerdict::kNotAReplica:
    case StandVerdict::kPrimaryUnknown:
    case StandVerdict::kNotChosen:
    case StandVerdict::kPrimaryUp: break;
  }
}

void Elections::tell_election(Election::Step step, const Election::Situation& situation, Now now) {
  // Votes take a moment: that they do not come is told with the first repetition.
  if (step == told_step_ || step == Election::Step::kWaitForVotes) return;
  told_step_ = step;
  const auto say = [&](EventLevel level, std::string text) {
    uses_.decisions.decide(level, name_of(step), std::move(text), now);
  };
  switch (step) {
    case Election::Step::kWaitForRank:
      say(EventLevel::kWarning,
          fmt::format("Start of election delayed for {} milliseconds (rank #{}, offset {}).",
                      (election_.waits_until(situation.rank) - now.mono) / milliseconds{1}, situation.rank,
                      data_.offset.value));
      break;
    case Election::Step::kWaitForNewerData:
      say(EventLevel::kWarning,
          fmt::format(
              "Start of election delayed because replica {} has newer data. This replica starts its own if that one has not won within two node timeouts.",
              topology_.node(newer_candidate_).id.view()));
      break;
    case Election::Step::kWaitForOffsets:
      say(EventLevel::kNotice,
          "Election postponed until the other replicas report their replication offsets.");
      break;
    case Election::Step::kWaitForTurn:
      say(EventLevel::kNotice,
          turn_.waits_for.is_none()
              ? std::string("Election postponed because another replica has just started one.")
              : fmt::format(
                    "Election postponed until after the election to replace {}, which has also failed.",
                    topology_.node(turn_.waits_for).id.view()));
      break;
    case Election::Step::kWaitToRetry:
      say(EventLevel::kWarning,
          fmt::format(
              "Currently unable to failover: Waiting the delay before I can start a new failover. ({} ms)",
              (election_.waits_until(0) - now.mono) / milliseconds{1}));
      break;
    case Election::Step::kExpired:
      say(EventLevel::kWarning, "Currently unable to failover: Failover attempt expired.");
      break;
    case Election::Step::kRepeat:
      say(EventLevel::kWarning,
          fmt::format(
              "Currently unable to failover: Waiting for votes, but majority still not reached. ({} of {})",
              election_.votes(now.mono), topology_.voter_count() / 2 + 1));
      break;
    case Election::Step::kRest:
    case Election::Step::kAsk:
    case Election::Step::kWaitForVotes: break;
  }
}

}  // namespace skein::member
