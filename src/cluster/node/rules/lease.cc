#include <skein/cluster/node/rules/lease.h>

#include <algorithm>
#include <functional>
#include <utility>

namespace skein {

namespace {

constexpr milliseconds kMinRejoinDelay{500};
constexpr milliseconds kMaxRejoinDelay{5000};
// How often a voter is pinged, so that two pings in a row may be lost or late.
constexpr int kPingsPerTimeout = 3;
// So many others are all pinged; of more voters a majority is enough, and a few more for those
// that fail before the next round.
constexpr std::size_t kPingedAll = 8;
constexpr std::size_t kSpareVoters = 3;
// A node timeout shorter than the steps in which members look at the time cannot be kept to.
constexpr milliseconds kShortestPeriod{200};

}  // namespace

std::string_view lease_verdict_name(LeaseVerdict verdict) {
  switch (verdict) {
    case LeaseVerdict::kNotNeeded: return "not-needed";
    case LeaseVerdict::kAlone: return "alone";
    case LeaseVerdict::kHeld: return "held";
    case LeaseVerdict::kTooFewAnswers: return "too-few-answers";
    case LeaseVerdict::kElectionPossible: return "election-possible";
    case LeaseVerdict::kCalledFailed: return "called-failed";
  }
  return "";
}

milliseconds rejoin_delay(milliseconds node_timeout) {
  return std::clamp(node_timeout, kMinRejoinDelay, kMaxRejoinDelay);
}

milliseconds called_failed_delay(milliseconds node_timeout) {
  return std::clamp(node_timeout * 5 / 2, kMinRejoinDelay, kMaxRejoinDelay);
}

void UnansweredPings::add(MonoTime sent) {
  if (full() || more_ > 0) {
    ++more_;
  } else {
    sent_[count_++] = sent;
  }
}

MonoTime UnansweredPings::take() {
  if (count_ == 0) return {};
  const MonoTime sent = sent_[0];
  if (count_ == 1 && more_ > 0) {
    --more_;
    return sent;
  }
  std::move(sent_.begin() + 1, sent_.begin() + count_, sent_.begin());
  --count_;
  return sent;
}

Lease::Row& Lease::row(NodeIndex node) {
  if (rows_.size() <= node.value) rows_.resize(std::size_t{node.value} + 1);
  return rows_[node.value];
}

void Lease::on_ping(NodeIndex node, std::uint64_t link, MonoTime sent, LinkDirection direction) {
  Row& at = row(node);
  LinkPings& pings = at.links[static_cast<std::size_t>(direction)];
  if (pings.link != link) pings = {link, {}};
  pings.unanswered.add(sent);
  pings.has_answer_since_ping = false;
  at.last_sent = sent;
}

void Lease::on_answer(NodeIndex node, std::uint64_t link) {
  Row& from = row(node);
  for (LinkPings& pings : from.links) {
    if (pings.link != link || pings.unanswered.empty()) continue;
    from.answered = std::max(from.answered, pings.unanswered.take());
    pings.has_answer_since_ping = true;
    has_news_ = has_news_ || from.votes;
  }
}

bool Lease::may_have_lost_ping(NodeIndex node) const {
  return node.value < rows_.size() &&
         std::ranges::any_of(rows_[node.value].links, [](const LinkPings& pings) {
           return pings.has_answer_since_ping && !pings.unanswered.empty();
         });
}

bool Lease::awaits_answer(NodeIndex node, std::uint64_t link) const {
  return node.value < rows_.size() &&
         std::ranges::any_of(rows_[node.value].links, [&](const LinkPings& pings) {
           return pings.link == link && !pings.unanswered.empty();
         });
}

void Lease::on_doubts(NodeIndex node, bool is_unsure, std::vector<NodeIndex> named) {
  Row& from = row(node);
  if (from.is_unsure == is_unsure && from.named == named) return;
  from.is_unsure = is_unsure;
  from.named = std::move(named);
  has_news_ = true;
}

void Lease::forget(NodeIndex node) {
  if (node.value < rows_.size()) rows_[node.value] = {};
  for (Row& other : rows_) std::erase(other.named, node);
  std::erase(voted_out_, node);
}

void Lease::on_called_failed(MonoTime now) {
  if (!is_needed()) return;
  called_failed_ = true;
  // Whoever answers from now on has not been counted among those who still wait for this node.
  if (verdict_ == LeaseVerdict::kHeld || verdict_ == LeaseVerdict::kElectionPossible) lapse(now);
  has_news_ = true;
}

void Lease::on_possible_heir(Epoch epoch, MonoTime now) {
  if (!is_needed() || epoch.value == 0) return;
  if (verdict_ == LeaseVerdict::kHeld || verdict_ == LeaseVerdict::kElectionPossible) lapse(now);
  held_epoch_ = std::min(held_epoch_, Epoch{epoch.value - 1});
  chosen_at_ = sure_at_ = {};  // votes that were asked for with its consent are withheld by nobody
  has_news_ = true;
}

void Lease::on_confirmed(MonoTime heard_since, MonoTime now) {
  chosen_at_ = heard_since;
  // Only who has heard the new claim refuses the other one's: what was answered before says nothing of that.
  fresh_after_ = now;
  has_news_ = true;
}

// A voter that has only now become one counts as if it had answered when the lease's present
// end was earned: the lease of those who voted until now stays good until then, and no longer.
void Lease::follow_voters(const Topology& topology, MonoTime now) {
  if (voters_revision_ == topology.voters_revision()) return;
  voters_revision_ = topology.voters_revision();
  const bool credits = verdict_ == LeaseVerdict::kHeld || verdict_ == LeaseVerdict::kAlone;
  const MonoTime earned = verdict_ == LeaseVerdict::kHeld ? end_ - period_ : now;
  voters_.clear();
  topology.for_each_node([&](NodeIndex index, const Node& node) {
    if (index == kSelf) return;
    if (!node.is_voter()) {
      if (index.value < rows_.size()) rows_[index.value].votes = false;
      return;
    }
    voters_.push_back(index);
    Row& voter = row(index);
    if (!voter.votes && credits) voter.answered = std::max(voter.answered, earned);
    voter.votes = true;
  });
}

// By the word of this node, and of the voters whose answers are new enough to count.
void Lease::find_voted_out(MonoTime now) {
  voted_out_.clear();
  const auto believe = [&](const Row& teller) {
    for (const NodeIndex named : teller.named) {
      if (named.value >= rows_.size() || is_voted_out(named)) continue;
      const Row& its = rows_[named.value];
      if (named == kSelf ? is_unsure(now) : its.votes && its.is_unsure) voted_out_.push_back(named);
    }
  };
  believe(row(kSelf));
  for (const NodeIndex voter : voters_) {
    if (is_recent(rows_[voter.value].answered, now)) believe(rows_[voter.value]);
  }
}

bool Lease::is_voted_out(NodeIndex node) const {
  return std::find(voted_out_.begin(), voted_out_.end(), node) != voted_out_.end();
}

MonoTime Lease::answered(NodeIndex node) const {
  return node.value < rows_.size() ? rows_[node.value].answered : MonoTime{};
}

bool Lease::counts(NodeIndex voter, MonoTime now) const {
  return is_recent(answered(voter), now) && !is_voted_out(voter);
}

// The sending time of the newest ping that enough voters have answered; half of the others, where
// this node makes them a majority.
MonoTime Lease::majority_answered(bool with_self) {
  times_.clear();
  for (const NodeIndex voter : voters_) {
    if (!is_voted_out(voter)) times_.push_back(rows_[voter.value].answered);
  }
  const std::size_t needed = (voters_.size() + 1) / 2 + (with_self ? 0 : 1);
  if (times_.size() < needed) return {};
  const auto last_needed = times_.begin() + static_cast<std::ptrdiff_t>(needed) - 1;
  std::nth_element(times_.begin(), last_needed, times_.end(), std::greater<>());
  return *last_needed;
}

// Whether each epoch since the lease was held is that of a primary, whose claim is known then: if
// it had taken this node's slots, this node would have none.
bool Lease::claims_explain(const Topology& topology, Epoch current_epoch) const {
  if (current_epoch <= held_epoch_) return true;
  std::vector<Epoch> claimed;
  topology.for_each_node([&](NodeIndex, const Node& node) {
    if (unheard_epoch_ == node.config_epoch) return;  // A replica may have been elected in it too.
    if (node.is_primary() && node.config_epoch > held_epoch_ && node.config_epoch <= current_epoch) {
      claimed.push_back(node.config_epoch);
    }
  });
  std::sort(claimed.begin(), claimed.end());
  const auto distinct = std::unique(claimed.begin(), claimed.end()) - claimed.begin();
  return static_cast<std::uint64_t>(distinct) == current_epoch.value - held_epoch_.value;
}

// What nobody can be elected in any more unheard: of an epoch of its own that is not so.
Epoch Lease::explained(Epoch current_epoch) const {
  if (!unheard_epoch_ || current_epoch < *unheard_epoch_) return current_epoch;
  return Epoch{unheard_epoch_->value - 1};
}

void Lease::lapse(MonoTime now) {
  const bool anew = verdict_ == LeaseVerdict::kHeld || verdict_ == LeaseVerdict::kNotNeeded;
  if (anew) lapsed_at_ = now;
  if (verdict_ == LeaseVerdict::kHeld) ++lapses_;
  verdict_ = LeaseVerdict::kTooFewAnswers;
  end_ = {};
  fresh_after_ = now;
}

void Lease::hold(MonoTime basis, Epoch current_epoch) {
  if (verdict_ != LeaseVerdict::kHeld) ++renewals_;
  verdict_ = LeaseVerdict::kHeld;
  end_ = basis + period_;
  held_epoch_ = explained(current_epoch);
  called_failed_ = false;
  std::erase(voted_out_, kSelf);
}

LeaseVerdict Lease::judge(const Topology& topology, Epoch current_epoch, milliseconds node_timeout,
                          MonoTime now) {
  const milliseconds period = std::max(node_timeout, kShortestPeriod);
  // With its first slots on their way here a replica may stand for its place already. So it has asked before
  // it owns them, and the epoch it then takes for them is no reason to wait.
  const bool is_replaceable =
      !is_waived_ && (topology.self().is_voter() ||
                      (topology.self().is_primary() && (is_migrating_ || !topology.importing().empty())));
  const bool waits = is_needed() && verdict_ != LeaseVerdict::kHeld;
  const bool unchanged = !has_news_ && period == period_ && voters_revision_ == topology.voters_revision() &&
                         judged_epoch_ == current_epoch && is_replaceable == was_replaceable_;
  // What is held ends with time, and so does a doubt; answers that are too few stay so until one comes.
  const bool lasts = verdict_ == LeaseVerdict::kTooFewAnswers || (!waits && now < end_);
  if (unchanged && lasts) return verdict_;
  // First of all, and by its old end: what has arrived meanwhile must not hide that it was over.
  if (verdict_ == LeaseVerdict::kHeld && now >= end_) lapse(now);
  const bool had_voters = !voters_.empty();
  follow_voters(topology, now);
  has_news_ = false;
  period_ = period;
  judged_epoch_ = current_epoch;
  was_replaceable_ = is_replaceable;
  find_voted_out(now);
  const Epoch sure_at_start = std::exchange(sure_at_start_, {}).value_or(current_epoch);

  // That the others have lost their slots may be half of the news: whoever has this node's is told of next.
  const bool doubts = is_needed() && verdict_ != LeaseVerdict::kHeld;
  if (!is_replaceable || (voters_.empty() && !doubts)) {
    if (doubts) ++renewals_;
    verdict_ = is_replaceable ? LeaseVerdict::kAlone : LeaseVerdict::kNotNeeded;
    end_ = MonoTime::max();
    held_epoch_ = explained(current_epoch);
    called_failed_ = false;
    voted_out_.clear();
    return verdict_;
  }
  if (verdict_ == LeaseVerdict::kNotNeeded) {
    // It has just started, or is being given its first slots: nobody has promised anything yet.
    lapse(now);
    held_epoch_ = std::min(explained(current_epoch), sure_at_start);
  }
  if (verdict_ == LeaseVerdict::kAlone || verdict_ == LeaseVerdict::kHeld) {
    hold(majority_answered(), current_epoch);
    if (now >= end_) lapse(now);
  } else {
    // A doubt about others than those who are there now says nothing.
    if (had_voters == voters_.empty()) lapse(now);
    judge_renewal(topology, current_epoch, now);
    if (voters_.empty() && verdict_ == LeaseVerdict::kHeld) {
      verdict_ = LeaseVerdict::kAlone;
      end_ = MonoTime::max();
    }
  }
  return verdict_;
}

void Lease::judge_renewal(const Topology& topology, Epoch current_epoch, MonoTime now) {
  const MonoTime basis = voters_.empty() ? now : majority_answered();
  if (basis < fresh_after_) return;
  if (now >= basis + period_) return lapse(now);  // it was, and is no more
  if (verdict_ == LeaseVerdict::kTooFewAnswers) {
    doubt_until_ = now + (called_failed_ ? called_failed_delay(period_) : rejoin_delay(period_));
  }
  const bool waits = now < doubt_until_;
  if (waits && called_failed_) {
    verdict_ = LeaseVerdict::kCalledFailed;
    return;
  }
  const bool is_out = is_voted_out(kSelf);
  const MonoTime of_others = is_out ? majority_answered(false) : basis;
  lacks_others_ = of_others < fresh_after_ || now >= of_others + period_;
  // A vote that was given weighs more than the epochs, which a restart may make look explained.
  const bool may_have_heir =
      !is_recent(chosen_at_, now) && (is_out || !claims_explain(topology, current_epoch));
  if ((waits || is_confirmable_) && (may_have_heir || lacks_others_)) {
    verdict_ = LeaseVerdict::kElectionPossible;
    return;
  }
  hold(basis, current_epoch);
}

bool Lease::responds(const Row& row, MonoTime now) const {
  return row.unanswered().empty() || now - row.unanswered().oldest() < period_ / kPingsPerTimeout;
}

const std::vector<NodeIndex>& Lease::choose_among_candidates(MonoTime now, milliseconds next_look) {
  const std::size_t wanted = (voters_.size() + 1) / 2 + kSpareVoters + voted_out_.size();
  if (voters_.size() > kPingedAll && candidates_.size() > wanted) {
    // Those who answered last, so that the same ones are asked again, and none that keeps silent.
    std::nth_element(candidates_.begin(), candidates_.begin() + static_cast<std::ptrdiff_t>(wanted),
                     candidates_.end(), [&](NodeIndex a, NodeIndex b) {
                       const Row& one = rows_[a.value];
                       const Row& other = rows_[b.value];
                       const bool first = responds(one, now);
                       if (first != responds(other, now)) return first;
                       return one.answered > other.answered;
                     });
    candidates_.resize(wanted);
  }
  std::erase_if(candidates_, [&](NodeIndex voter) {
    const Row& asked = rows_[voter.value];
    // Before the lease lapsed is too early; what the link does not carry off needs no more of it.
    const bool due =
        asked.last_sent < fresh_after_ || asked.last_sent + period_ / kPingsPerTimeout <= now + next_look;
    return !due || asked.unanswered().full();
  });
  return candidates_;
}

bool Lease::is_out_of_step(NodeIndex node, MonoTime heard) const {
  if (node.value >= rows_.size()) return false;
  const UnansweredPings& unanswered = rows_[node.value].unanswered();
  // One that was lost makes the others look a ping older, a third of the period, which the lease bears.
  return !unanswered.empty() && heard - unanswered.oldest() > period_ / 4;
}

LeaseFigures Lease::figures() const {
  LeaseFigures shown{.verdict = verdict_,
                     .voters = voters_.size() + 1,
                     .needed = (voters_.size() + 1) / 2,
                     .end = end_,
                     .lapses = lapses_,
                     .renewals = renewals_};
  const bool held = verdict_ == LeaseVerdict::kHeld;
  if (is_needed() && !held) shown.lapsed_at = lapsed_at_;
  const MonoTime counts_from = held ? end_ - period_ : fresh_after_;
  for (const NodeIndex voter : voters_)
    shown.answering += answered(voter) >= counts_from && !is_voted_out(voter) ? 1 : 0;
  return shown;
}

}  // namespace skein
