#include <skein/replication/ending.h>

#include <algorithm>

namespace skein {

bool may_end_unsaved(const ShutdownRequest& request, bool is_elsewhere) {
  return request.force || request.nosave || (is_elsewhere && !request.save);
}

Ending::Step Ending::begin(const ShutdownRequest& request, const EndingFacts& facts, MonoTime now) {
  request_ = request;
  if ((request.now && !(request.failover && facts.can_hand_over)) || facts.timeout.count() == 0)
    return Step::kEnd;
  deadline_ = now + facts.timeout;
  if ((facts.can_hand_over || facts.can_ask_sentinel) && may_hand_over()) return hand_over(now);
  return wait_or_end(facts, now);
}

Ending::Step Ending::hand_over(MonoTime now) {
  stage_ = Stage::kHandingOver;
  has_handed_over_ = true;
  replica_has_left_ = false;
  handover_until_ = std::min(deadline_, now + kHandoverTime);
  return Step::kHandOver;
}

Ending::Step Ending::on_not_handed_over(const EndingFacts& facts, MonoTime now) {
  if (stage_ != Stage::kHandingOver) return Step::kNothing;
  return wait_or_end(facts, now);
}

bool Ending::wait_for_duty(const EndingFacts& facts, MonoTime now) {
  if (facts.duty == EndingFacts::Duty::kNone || request_.now || request_.force || now >= deadline_)
    return false;
  stage_ = Stage::kWaitingForDuty;
  has_expected_replica_ = false;
  return true;
}

Ending::Step Ending::judge(const EndingFacts& facts, MonoTime now) {
  switch (stage_) {
    case Stage::kNone: return Step::kNothing;
    case Stage::kWaitingForDuty:
      return facts.duty != EndingFacts::Duty::kNone && now < deadline_ ? Step::kNothing : Step::kEnd;
    case Stage::kHandingOver:
      if (!facts.can_hand_over && !facts.can_ask_sentinel && !replica_has_left_) {
        replica_has_left_ = true;
        handover_until_ = std::min(handover_until_, now + kClaimTime);
      }
      return now < handover_until_ ? Step::kNothing : wait_or_end(facts, now);
    case Stage::kWaitingForReplicas:
      if (now >= deadline_) return Step::kEnd;
      if (facts.can_ask_sentinel && !has_handed_over_ && may_hand_over()) return hand_over(now);
      // The new replica takes over even if the connection of a dead one is still open.
      if (has_expected_replica_ && facts.can_hand_over) return hand_over(now);
      if (facts.expects_replica && may_hand_over())
        return has_expected_replica_ ? Step::kNothing : wait_or_end(facts, now);
      if (facts.replicas_lag) return Step::kNothing;
      return facts.can_hand_over && !has_handed_over_ && may_hand_over() ? hand_over(now) : Step::kEnd;
  }
  return Step::kNothing;
}

Ending::Step Ending::wait_or_end(const EndingFacts& facts, MonoTime now) {
  has_expected_replica_ = facts.expects_replica && may_hand_over();
  if ((!facts.replicas_lag && !has_expected_replica_) || now >= deadline_ || request_.now) return Step::kEnd;
  stage_ = Stage::kWaitingForReplicas;
  return Step::kWait;
}

}  // namespace skein
