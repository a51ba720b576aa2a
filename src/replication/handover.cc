#include <skein/replication/handover.h>

namespace skein {

void Handover::begin(HandoverRequest request, MonoTime now) {
  state_ = State::kWaitingForSync;
  request_ = std::move(request);
  give_up_at_ = request_.timeout.count() > 0 ? now + request_.timeout : MonoTime::max();
  target_ = {};
}

FailoverCommandVerdict Handover::judge(std::span<const HandoverCandidate> replicas, ReplOffset ours,
                                       MonoTime now) {
  const auto go = [this](HandoverCandidate target) {
    target_ = std::move(target);
    state_ = State::kInProgress;
    return FailoverCommandVerdict::kGo;
  };
  bool lacks_data_set = false;
  for (const auto& replica : replicas) {
    const bool wanted =
        request_.host.empty() || (replica.host == request_.host && replica.port == request_.port);
    if (wanted && replica.has_data_set && replica.acknowledged == ours) return go(replica);
    lacks_data_set = lacks_data_set || (wanted && !replica.has_data_set);
  }
  if (now < give_up_at_) return FailoverCommandVerdict::kWait;
  // FORCE takes a replica that lags: what it lacks is lost. That is never the whole data set.
  if (request_.force && !lacks_data_set) return go({.host = request_.host, .port = request_.port});
  return FailoverCommandVerdict::kTimedOut;
}

std::string_view name_of(Handover::State state) {
  switch (state) {
    case Handover::State::kNone: return "no-failover";
    case Handover::State::kWaitingForSync: return "waiting-for-sync";
    case Handover::State::kInProgress: return "failover-in-progress";
  }
  return "";
}

}  // namespace skein
