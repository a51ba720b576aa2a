// Implements CLUSTER BOOTSTRAP, which runs the cluster forming protocol on request while the client waits for
// the result.
#include <utility>

#include <fmt/format.h>

#include "members/forming.h"
#include "members/seeds.h"

namespace skein::member {

namespace {

// A seed that has not answered within this time is treated as unreachable.
constexpr seconds kSurveyTimeout{3};
constexpr seconds kRequestTimeout{10};
// The result expires quickly, because the client may have disconnected and the next one must not get a stale
// result.
constexpr seconds kResultTtl{1};

}  // namespace

Result<forming::ClusterSpec> Forming::spec_of(const BootstrapRequest& order) const {
  forming::ClusterSpec wish{order.seeds.empty() ? settings_.wish.seeds : order.seeds,
                            order.shards.value_or(settings_.wish.shards),
                            order.replicas.value_or(settings_.wish.replicas), settings_.wish.replicas_vote,
                            settings_.wish.group};
  if (settings_.is_group() && wish.shards != 1) return Error("ERR A replica group has one shard");
  if (!wish.seeds.empty()) return wish;
  return Error("ERR No seeds are configured: list all nodes, including this one, as SEEDS host:port ...");
}

BootstrapOutcome Forming::bootstrap(const BootstrapRequest& order, Now now) {
  if (is_manual()) {
    if (request_->given != order) return Error("ERR Another CLUSTER BOOTSTRAP is in progress");
    if (now.mono - request_->begun < kRequestTimeout + kResultTtl) return std::nullopt;
    complete(
        Error(
            state_.awaits_adoption()
                ? "ERR The group may still be formed, because its primary has not decided. See CLUSTER DOCTOR"
                : fmt::format("ERR No {} is formed: this node now has keys or is loading data",
                              settings_.kind_name())),
        now.mono);
  }
  if (request_ && request_->given == order && now.mono - request_->ended < kResultTtl) {
    request_->ended = {};
    return request_->outcome;
  }
  const forming::Answer own = own_status();
  if (own.members > 1 || state_.stage == forming::Stage::kPlanned ||
      (topology_.assigned_slots() == kSlotCount && !has_only_dump()))
    return fmt::format("This node is already in a {} of {} nodes; nothing was changed\n",
                       settings_.kind_name(), own.members);
  if (state_.awaits_adoption()) return Error("ERR This node has already accepted a plan. See CLUSTER DOCTOR");
  if (!own.is_free())
    return Error(own.has_keys ? fmt::format("ERR This node has keys or slots. To keep the keys, {}",
                                            forming::kRestoreAdvice)
                              : "ERR This node has keys or slots. To give up its slots, run CLUSTER RESET");
  auto wish = spec_of(order);
  if (!wish) return wish.error();
  request_ = Request{order, std::move(*wish), now.mono};
  planner_.stop();
  retry_at_ = {};
  uses_.seeds.forget();
  advance(now);
  return std::nullopt;
}

bool Forming::check_request(const forming::SurveyFinding& finding, Now now) {
  using Verdict = forming::SurveyVerdict;
  const nanoseconds waited = now.mono - request_->begun;
  if (!uses_.seeds.is_complete() && waited < kSurveyTimeout) return false;
  // The planned primary completes an adoption.
  if (settings_.is_group() && finding.verdict == Verdict::kInProgress && request_->given.commits &&
      waited < kRequestTimeout)
    return false;
  const bool can_be_done = finding.verdict == Verdict::kPlan || finding.verdict == Verdict::kJoin;
  if (can_be_done && request_->given.commits && waited < kRequestTimeout) return true;
  if (can_be_done && !request_->given.commits) {
    const std::string what =
        finding.verdict == Verdict::kJoin
            ? "This node would join " + finding.reason + "\n"
            : forming::plan_for(uses_.seeds.survey(), request_->wish).describe(settings_.is_group());
    complete(what + "Nothing was changed: repeat the command with COMMIT to apply this\n", now.mono);
  } else {
    complete(Error(fmt::format("ERR No {} is formed: {}. Fix: {}", settings_.kind_name(), finding.reason,
                               finding.cure)),
             now.mono);
  }
  return false;
}

void Forming::complete(Result<std::string> outcome, MonoTime now) {
  request_->outcome = std::move(outcome);
  request_->ended = now;
}

}  // namespace skein::member
