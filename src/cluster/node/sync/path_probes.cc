#include "sync/path_probes.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/cluster/gossip/judgement.h>

namespace skein::member {

namespace {

constexpr milliseconds kLateAnswer{150};
// A path that loses a tenth of its packets gives this many prompt answers in a row once in 700,000 attempts.
constexpr int kAnswersAsProof = 64;
constexpr milliseconds kShortestPathProbe{300};
constexpr milliseconds kLongestPathProbe{1000};
// If both nodes have answered late, the probe goes on, so that one stall of a healthy member does not count
// as much as the primary's packet loss. It also goes on if the primary has failed the previous probe, because
// a path that loses packets can give a few prompt answers by chance.
constexpr int kExtensionFactor = 4;

}  // namespace

bool PathProbes::Path::is_proven() const { return prompt_answers >= kAnswersAsProof; }

// A distant or busy node may not have had the time for a proof.
bool PathProbes::Path::is_reliable(MonoTime now) const {
  return is_proven() || (!was_late && now - pinged_at <= kLateAnswer);
}

// The probe starts after a quarter of the primary's lag limit, and should end before that limit.
milliseconds PathProbes::duration() const {
  return std::clamp(settings_.node_timeout / 4, kShortestPathProbe, kLongestPathProbe);
}

void PathProbes::on_heartbeat(const Arrival& arrival) {
  const NodeId& asker = arrival.packet.sender;
  const auto& request = uses_.reports.links_of(asker).request;
  if (arrival.packet.sync.empty() || !request) return;
  const auto [number, other] = *request;
  const auto running = probes_.find(asker);
  if (number == uses_.reports.peer(asker).links_to_send.answered ||
      (running != probes_.end() && running->second.request == number))
    return;
  const MonoTime now = arrival.now.mono;
  const auto path_to = [&](const NodeId& node) {
    return Path{node, now, lease_.may_have_lost_ping(topology_.find(node))};
  };
  probes_[asker] = {number, now, path_to(asker), path_to(other)};
  uses_.proposals.ping(arrival.sender, arrival.now);
  uses_.proposals.ping(topology_.find(other), arrival.now);
}

void PathProbes::on_answer(const Arrival& arrival) {
  const NodeIndex responder = arrival.responder();
  const MonoTime now = arrival.now.mono;
  bool needs_ping = false;
  for (auto& [asker, probe] : probes_) {
    for (Path* path : {&probe.asker, &probe.other}) {
      if (path->node != topology_.node(responder).id || path->is_proven() ||
          (lease_.answered(responder) < path->pinged_at && !path->accepts_any_answer))
        continue;
      const bool is_late = now - path->pinged_at > kLateAnswer;
      path->prompt_answers = is_late ? 0 : path->prompt_answers + 1;
      path->was_late = path->was_late || is_late;
      path->pinged_at = now;
      needs_ping = needs_ping || !path->is_proven();
    }
  }
  if (needs_ping) uses_.proposals.ping(responder, arrival.now);
}

insync::PathVerdict PathProbes::decide(const Probe& probe, MonoTime now) const {
  using enum insync::PathVerdict;
  if (probe.asker.is_proven()) return kAskerAnswers;
  if (conditions_.is_down(probe.other.node) ||
      is_silent(health_.at(topology_.find(probe.other.node)), now, duration()))
    return kOtherFails;
  if (now - probe.started_at < duration()) return kUnknown;
  const bool may_extend = now - probe.started_at < kExtensionFactor * duration();
  const bool has_failed_before =
      uses_.reports.peer(probe.asker.node).links_to_send.verdict == kOnlyAskerFails;
  if (probe.asker.is_reliable(now)) return has_failed_before && may_extend ? kUnknown : kAskerAnswers;
  if (probe.other.is_reliable(now)) return kOnlyAskerFails;
  return may_extend ? kUnknown : kOtherFails;
}

void PathProbes::update(Now now) {
  std::erase_if(probes_, [&](const auto& entry) {
    const auto& [asker, probe] = entry;
    const insync::PathVerdict verdict = decide(probe, now.mono);
    if (verdict == insync::PathVerdict::kUnknown) return false;
    log(EventLevel::kVerbose,
        fmt::format("Path check for {}: its last {} answers were prompt, and the last {} of {}", asker.view(),
                    probe.asker.prompt_answers, probe.other.prompt_answers, probe.other.node.view()));
    insync::LinkReport& report = uses_.reports.peer(asker).links_to_send;
    report.answered = probe.request;
    report.verdict = verdict;
    uses_.proposals.ping(topology_.find(asker), now);
    return true;
  });
}

}  // namespace skein::member
