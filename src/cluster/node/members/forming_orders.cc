// Implements CLUSTER BOOTSTRAP, which runs the cluster forming protocol on request while the client waits for
// the result.
#include <utility>

#include <fmt/format.h>

#include "members/forming.h"
#include "members/seeds.h"

namespace skein::member {

namespace {

// A seed that has not answered within this time is treated as unreachable.
constexpr seconds kLongestSurvey{3};
constexpr seconds kLongestOrder{10};
// The result expires quickly, because the client may have disconnected and the next one must not get a stale
// result.
constexpr seconds kOutcomeKept{1};

}  // namespace

Result<forming::Wish> Forming::wish_of(const BootstrapOrder& order) const {
  forming::Wish wish{order.seeds.empty() ? settings_.wish.seeds : order.seeds,
                     order.shards.value_or(settings_.wish.shards),
                     order.replicas.value_or(settings_.wish.replicas)};
  if (!wish.seeds.empty()) return wish;
  return Error("ERR No seeds are configured: list all nodes, including this one, as SEEDS host:port ...");
}

BootstrapOutcome Forming::bootstrap(const BootstrapOrder& order, Now now) {
  if (is_ordered()) {
    if (order_->given != order) return Error("ERR Another CLUSTER BOOTSTRAP is in progress");
    if (now.mono - order_->begun < kLongestOrder + kOutcomeKept) return std::nullopt;
    end_order(Error("ERR No cluster is formed: this node now has keys or is loading data"), now.mono);
  }
  if (order_ && order_->given == order && now.mono - order_->ended < kOutcomeKept) {
    order_->ended = {};
    return order_->outcome;
  }
  const forming::Answer own = standing();
  if (own.members > 1 || memory_.stage == forming::Stage::kPlanned ||
      topology_.assigned_slots() == kSlotCount)
    return fmt::format("This node is already in a cluster of {} nodes; nothing was changed\n", own.members);
  if (!own.is_free())
    return Error("ERR This node has keys or slots. To delete them, run FLUSHALL and CLUSTER RESET");
  auto wish = wish_of(order);
  if (!wish) return wish.error();
  order_ = Order{order, std::move(*wish), now.mono};
  planner_.stop();
  rests_until_ = {};
  uses_.seeds.forget();
  advance(now);
  return std::nullopt;
}

bool Forming::follow_order(const forming::SurveyFinding& finding, Now now) {
  using Verdict = forming::SurveyVerdict;
  const nanoseconds waited = now.mono - order_->begun;
  if (!uses_.seeds.is_complete() && waited < kLongestSurvey) return false;
  const bool can_be_done = finding.verdict == Verdict::kPlan || finding.verdict == Verdict::kJoin;
  if (can_be_done && order_->given.commits && waited < kLongestOrder) return true;
  if (can_be_done && !order_->given.commits) {
    const std::string what = finding.verdict == Verdict::kJoin
                                 ? "This node would join " + finding.reason + "\n"
                                 : forming::plan_for(uses_.seeds.survey(), order_->wish).describe();
    end_order(what + "Nothing was changed: repeat the command with COMMIT to apply this\n", now.mono);
  } else {
    end_order(Error(fmt::format("ERR No cluster is formed: {}. Fix: {}", finding.reason, finding.cure)),
              now.mono);
  }
  return false;
}

void Forming::end_order(Result<std::string> outcome, MonoTime now) {
  order_->outcome = std::move(outcome);
  order_->ended = now;
}

}  // namespace skein::member
