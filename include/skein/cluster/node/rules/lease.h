// Until when a primary may execute and acknowledge writes.
//
// A primary is replaced only after a majority of voters has not heard it for the node
// timeout. It writes while it knows that this cannot be so yet: until node-timeout after the
// sending time of the newest ping that each of a majority of voters, itself counted, has
// answered. Sending times, because the voter heard nothing later than it answered; answers
// to this node's own pings, because what others tell of a voter says nothing of what that
// voter has heard.
//
// A lease that has lapsed is renewed only by answers to pings sent after that was noticed: a
// process that was stopped wakes up with answers to its old pings in its buffers. When the
// cluster's epoch has moved on meanwhile an election may have been won, so it is not renewed
// before every new epoch's owner is known, or everybody who could have won has said that nobody
// did (role_check.h). Where neither comes within redis's rejoin delay, a majority has to confirm
// this primary in its place, in a newer epoch still; voters that do not know such requests
// (redis-server) leave it at the delay.
//
// An election changes the voters, and those who have not heard its outcome would make a majority of their own
// with the primary that was replaced. One of them has voted, and names that primary in its pongs. While a
// primary that is named so is unsure of its place it is *voted out*: its word counts in no majority, not even
// in its own. What is left is a majority whether or not its replica has won.
//
// Knows no sockets and no clock. Leaves to the owner: sending the pings it asks for, making
// writers wait, telling operators.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/cluster/topology/topology.h>

namespace skein {

enum class LeaseVerdict : std::uint8_t {
  kNotNeeded,  // no primary, or one that has no slots and is given none: nobody takes anything from it
  kAlone,      // the only voter: nobody can be elected without it
  kHeld,
  kTooFewAnswers,     // too few voters have answered what was sent since the lease lapsed
  kElectionPossible,  // they have, and the epoch has moved on without a claim that explains it
  kCalledFailed       // they have, and voters may elect another although they hear this node
};
[[nodiscard]] std::string_view lease_verdict_name(LeaseVerdict verdict);

// How long a primary that was out of touch waits for news of an election, once it is back:
// the node timeout, within redis's limits.
[[nodiscard]] milliseconds rejoin_delay(milliseconds node_timeout);
// How long one waits that others have called FAIL, where some vote although they hear it again. Redis-server
// does so until the failure is twice the node timeout old and the next pong has come; its replicas stand
// within 1.1 s, and a second later for each that is before them.
[[nodiscard]] milliseconds called_failed_delay(milliseconds node_timeout);

// The pings sent by one link that wait for their answers. A link keeps order, so an answer
// belongs to the oldest. One that was lost only ever makes the others look older than they are.
class UnansweredPings {
 public:
  void add(MonoTime sent);
  // The sending time of the ping that has been answered; MonoTime{} when none waits.
  MonoTime take();
  [[nodiscard]] bool empty() const { return count_ == 0; }
  [[nodiscard]] bool full() const { return count_ == kKept; }
  [[nodiscard]] MonoTime oldest() const { return sent_[0]; }

 private:
  static constexpr std::size_t kKept = 4;
  std::array<MonoTime, kKept> sent_{};
  std::uint32_t count_ = 0;
  // Pings after the last one kept, each taken for as old as that one.
  std::uint32_t more_ = 0;
};

// A member is pinged on the link that it has opened when this node's own link does not work.
enum class LinkDirection : std::uint8_t { kOutbound, kInbound };

struct LeaseFigures {
  LeaseVerdict verdict = LeaseVerdict::kNotNeeded;
  std::size_t voters = 0;     // this one counted
  std::size_t needed = 0;     // answers of others that make a majority
  std::size_t answering = 0;  // others whose answers count at the moment
  MonoTime end{};             // while it is held
  MonoTime lapsed_at{};       // while it is not held
  std::uint64_t lapses = 0;
  std::uint64_t renewals = 0;  // grows whenever writes may go on that could not before
};

class Lease {
 public:
  // A ping, or MEET, was made for `node`, to leave by the link of that number.
  void on_ping(NodeIndex node, std::uint64_t link, MonoTime sent,
               LinkDirection direction = LinkDirection::kOutbound);
  // A pong has come by it.
  void on_answer(NodeIndex node, std::uint64_t link);
  // The owner sends its regular pings to `node` in this direction from now on.
  void use_link(NodeIndex node, LinkDirection direction) {
    row(node).in_use = static_cast<std::size_t>(direction);
  }
  // Returns whether a ping that was sent to `node` on that link is still unanswered.
  [[nodiscard]] bool awaits_answer(NodeIndex node, std::uint64_t link) const;
  // What the last pong of `node` has said; of kSelf, what this node's own pongs say of others.
  void on_doubts(NodeIndex node, bool is_unsure, std::vector<NodeIndex> named);
  // The place in the table is free, for another node perhaps.
  void forget(NodeIndex node);
  // Others take this node for failed, and some of them might elect another in spite of hearing it.
  void on_called_failed(MonoTime now);

  // A replica may have been elected in `epoch` or later with this node's own consent, and its claim be still
  // on its way: as after a lapse, until every epoch's owner is known or the rejoin delay is over.
  void on_possible_heir(Epoch epoch, MonoTime now);

  // Before the first judgement: the process that ended did not know who had won the epochs after this one.
  void on_start_in_doubt(Epoch sure_in) { sure_at_start_ = sure_in; }
  // The current epoch when the lease was last held, while it is not.
  [[nodiscard]] std::optional<Epoch> lapsed_in() const {
    return is_needed() && verdict_ != LeaseVerdict::kHeld ? std::optional(held_epoch_) : std::nullopt;
  }

  // It was elected by voters that have heard it since then: for a node timeout they elect nobody in its
  // place, whatever other epochs are about.
  void on_elected(MonoTime heard_since) { chosen_at_ = sure_at_ = heard_since; }
  // Nobody was elected in its place, as all have said who could be: rules/role_check.h.
  void on_unchallenged(MonoTime heard_since) {
    on_elected(heard_since);
    has_news_ = true;
  }

  // Whether a majority of voters confirms primaries: then a doubt ends by votes and not by time.
  void set_confirmable(bool is_confirmable) {
    has_news_ = has_news_ || is_confirmable != is_confirmable_;
    is_confirmable_ = is_confirmable;
  }
  // The time for news of an election is over, and an epoch's owner is still unknown. Not while
  // too few answer to give them: each round takes an epoch and a save.
  [[nodiscard]] bool wants_votes(MonoTime now) const {
    return is_confirmable_ && verdict_ == LeaseVerdict::kElectionPossible && now >= doubt_until_ &&
           !lacks_others_;
  }
  // A majority that has heard this node since then has voted for it.
  void on_confirmed(MonoTime heard_since, MonoTime now);

  // This node has given itself an epoch without votes, and not every replica of its is known to have
  // heard of it: one of them may be elected in that very epoch, which then tells nothing. None: no such
  // epoch.
  void set_unheard_epoch(std::optional<Epoch> epoch) {
    unheard_epoch_ = epoch;
    has_news_ = true;
  }
  [[nodiscard]] std::optional<Epoch> unheard_epoch() const { return unheard_epoch_; }

  // A primary in an atomic slot migration needs a lease even without slots, because it can be replaced.
  void set_migrating(bool is_migrating) { is_migrating_ = is_migrating; }
  // A shard with `cluster-quorum nodes` holds no elections, so its primary needs no lease.
  void set_waived(bool is_waived) { is_waived_ = is_waived; }

  // After every input and with time. Cheap when nothing it depends on has changed.
  LeaseVerdict judge(const Topology& topology, Epoch current_epoch, milliseconds node_timeout, MonoTime now);
  [[nodiscard]] LeaseVerdict verdict() const { return verdict_; }
  // MonoTime::max() when no lease is needed; in the past while in doubt.
  [[nodiscard]] MonoTime end() const { return end_; }
  [[nodiscard]] bool is_needed() const {
    return verdict_ != LeaseVerdict::kNotNeeded && verdict_ != LeaseVerdict::kAlone;
  }

  // Whether nobody can have been elected in this node's place by `now`, also where no lease is needed.
  [[nodiscard]] bool is_good(MonoTime now) const {
    return !is_needed() || (verdict_ == LeaseVerdict::kHeld && now < end_);
  }

  // Whether a replica may have this node's place, for all it knows.
  [[nodiscard]] bool is_unsure(MonoTime now) const { return !is_good(now) && !is_recent(sure_at_, now); }
  // As last judged; kSelf may be, too.
  [[nodiscard]] bool is_voted_out(NodeIndex node) const;
  [[nodiscard]] const std::vector<NodeIndex>& voted_out() const { return voted_out_; }
  // Whether the vote of another counts: it is not voted out, and has said lately who is.
  [[nodiscard]] bool counts(NodeIndex voter, MonoTime now) const;
  // The sending time of the newest ping that `node` has answered.
  [[nodiscard]] MonoTime answered(NodeIndex node) const;
  // Returns whether a ping still counts as unanswered although an answer has followed the newest one. If it
  // was lost, answered() stays one ping behind until the link is replaced.
  [[nodiscard]] bool may_have_lost_ping(NodeIndex node) const;

  // When it was lost last, or when this node began to wait for its first.
  [[nodiscard]] MonoTime lapsed_at() const { return lapsed_at_; }

  // The voters to be pinged at once, so that the lease lasts until the next look at least.
  // `usable(NodeIndex)`: its link is up and it is not known to have failed.
  template <typename Usable>
  [[nodiscard]] const std::vector<NodeIndex>& choose_pings(Usable&& usable, MonoTime now,
                                                           milliseconds next_look) {
    candidates_.clear();
    for (const NodeIndex voter : voters_) {
      if (usable(voter)) candidates_.push_back(voter);
    }
    return choose_among_candidates(now, next_look);
  }
  // The node was heard, at `heard` last, long after a ping that still has no answer: some were lost on
  // the way, and each answer is taken for that of an older ping. Only a new link ends that.
  [[nodiscard]] bool is_out_of_step(NodeIndex node, MonoTime heard) const;

  [[nodiscard]] LeaseFigures figures() const;
  [[nodiscard]] std::uint64_t renewals() const { return renewals_; }

 private:
  struct LinkPings {
    std::uint64_t link = 0;
    UnansweredPings unanswered;
    bool has_answer_since_ping = false;
  };
  struct Row {
    [[nodiscard]] const UnansweredPings& unanswered() const { return links[in_use].unanswered; }

    // By LinkDirection. Answers keep their order only within one link.
    std::array<LinkPings, 2> links;
    std::size_t in_use = 0;  // the link that the owner sends its regular pings on
    MonoTime last_sent{};
    MonoTime answered{};  // sending time of the newest ping it has answered
    bool votes = false;
    bool is_unsure = false;
    std::vector<NodeIndex> named;  // as voted out by it
  };

  Row& row(NodeIndex node);
  void follow_voters(const Topology& topology, MonoTime now);
  [[nodiscard]] bool is_recent(MonoTime at, MonoTime now) const {
    return at != MonoTime{} && now - at < period_;
  }
  void find_voted_out(MonoTime now);
  [[nodiscard]] MonoTime majority_answered(bool with_self = true);
  [[nodiscard]] bool claims_explain(const Topology& topology, Epoch current_epoch) const;
  [[nodiscard]] Epoch explained(Epoch current_epoch) const;
  void lapse(MonoTime now);
  void hold(MonoTime basis, Epoch current_epoch);
  void judge_renewal(const Topology& topology, Epoch current_epoch, MonoTime now);
  [[nodiscard]] bool responds(const Row& row, MonoTime now) const;
  const std::vector<NodeIndex>& choose_among_candidates(MonoTime now, milliseconds next_look);

  std::vector<Row> rows_;          // by index
  std::vector<NodeIndex> voters_;  // but this node
  std::vector<NodeIndex> voted_out_;
  LeaseVerdict verdict_ = LeaseVerdict::kNotNeeded;
  MonoTime end_ = MonoTime::max();
  milliseconds period_{0};
  // The current epoch when the lease was last known to be held.
  Epoch held_epoch_;
  std::optional<Epoch> sure_at_start_;
  std::optional<Epoch> unheard_epoch_;
  MonoTime chosen_at_{};  // voters that have heard it since let nobody else into its place
  MonoTime sure_at_{};    // the same, and it has no heir from before
  MonoTime lapsed_at_{};
  MonoTime fresh_after_{};  // pings sent earlier renew nothing
  MonoTime doubt_until_{};  // of kElectionPossible and kCalledFailed
  bool called_failed_ = false;
  bool is_confirmable_ = false;
  bool is_migrating_ = false;
  bool is_waived_ = false;
  bool lacks_others_ = false;  // it is voted out, and the others that answer are no majority
  std::uint64_t lapses_ = 0;
  std::uint64_t renewals_ = 0;

  // What the last judgement was made from.
  bool has_news_ = true;
  std::uint64_t voters_revision_ = 0;
  Epoch judged_epoch_;
  bool was_replaceable_ = false;

  std::vector<MonoTime> times_;  // for their memory
  std::vector<NodeIndex> candidates_;
};

}  // namespace skein
