#include <skein/cluster/forming/agreement.h>

#include <algorithm>
#include <set>

namespace skein::forming {

namespace {

// Limits how far one request can raise the Paxos round, so that an unknown peer cannot exhaust the round
// numbers.
constexpr std::uint64_t kMaxRoundStep = std::uint64_t{1} << 16;

}  // namespace

bool apply_question(FormingState& memory, const Question& question) {
  const Ballot& ballot = question.ballot;
  if (ballot == Ballot{} || ballot < memory.vote.promised) return false;
  if (ballot.round - memory.vote.promised.round > kMaxRoundStep) {
    // A node whose round is far too low catches up over several requests.
    memory.vote.promised = {memory.vote.promised.round + kMaxRoundStep, ballot.proposer};
    return true;
  }
  return memory.vote.apply(ballot, question.plan);
}

Planner::Step Planner::on_survey(std::span<const SeedView> survey, const LocalNode& us,
                                 const FormingState& own) {
  Ballot latest = own.vote.promised;
  std::set<NodeId> seeds;
  for (const SeedView& view : survey) {
    if (!view.reply) continue;
    latest = std::max(latest, view.reply->answer->memory.vote.promised);
    seeds.insert(view.reply->id);
  }
  if (question_.ballot == Ballot{}) {
    question_ = {.asker = us.id, .ballot = {latest.round + 1, us.id}};
    return Step::kAsk;
  }
  if (latest > question_.ballot) {
    stop();
    return Step::kPreempted;
  }
  // Recount the seeds' votes from scratch on each call, because the set of seeds that answer can change.
  paxos::Proposer<NodeId, Plan> proposer(question_.ballot,
                                         [&](const auto& agreed) { return agreed == seeds; });
  if (question_.plan != Plan{}) proposer.propose(question_.plan);
  paxos::Step step = paxos::Step::kWait;
  for (const SeedView& view : survey) {
    if (view.reply) step = proposer.on_vote(view.reply->id, view.reply->answer->memory.vote);
  }
  if (step != paxos::Step::kPrepared) return step == paxos::Step::kChosen ? Step::kAgreed : Step::kWait;
  proposer.propose(plan_for(survey, us.wish));
  question_.plan = proposer.value();
  return Step::kAsk;
}

}  // namespace skein::forming
