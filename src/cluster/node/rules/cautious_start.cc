#include <skein/cluster/node/rules/cautious_start.h>

#include <algorithm>
#include <tuple>

namespace skein {

namespace {

// Whether it can be told that nothing of this node's data is with that replica.
bool has_nothing(const FormerReplica& replica) {
  if (!replica.was_heard) return false;
  if (!replica.still_follows) return replica.has_left;
  if (replica.held && replica.held->is_whole) return replica.held->keys == 0;
  return replica.offset == ReplOffset{};
}

auto progress_of(const FormerReplica& replica) {
  const HeldData held = replica.held.value_or(HeldData{.is_current = true});
  return std::tuple(replica.may_stand, -replica.refusals, held.is_current, replica.offset, held.keys);
}

}  // namespace

std::string_view name_of(CautionVerdict verdict) {
  switch (verdict) {
    case CautionVerdict::kHoldBack: return "kHoldBack";
    case CautionVerdict::kSpeakAgain: return "kSpeakAgain";
    case CautionVerdict::kReplaced: return "kReplaced";
    case CautionVerdict::kNobodyHasData: return "kNobodyHasData";
    case CautionVerdict::kCopied: return "kCopied";
    case CautionVerdict::kTimeIsOver: return "kTimeIsOver";
  }
  return "";
}

bool has_data(const FormerReplica& replica) {
  return replica.answers && replica.still_follows && !has_nothing(replica);
}

const FormerReplica* choose_heir(std::span<const FormerReplica> known) {
  const FormerReplica* best = nullptr;
  for (const FormerReplica& replica : known) {
    const bool is_partial = replica.held && !replica.held->is_whole;
    if (!has_data(replica) || is_partial) continue;
    if (best == nullptr || progress_of(replica) > progress_of(*best)) best = &replica;
  }
  return best;
}

void CautiousStart::begin(std::vector<NodeId> replicas, MonoTime now) {
  replicas_ = std::move(replicas);
  begun_ = now;
  is_silent_ = true;
  hopeless_since_ = now;
}

// Silence brings an election after a node timeout, and none where the replicas have restarted, too: their
// data are of no known age. An offer is taken at once, but by forced votes, which no open vote guards
// (lease.h). So silence is tried where it costs little.
milliseconds CautiousStart::longest_silence(const Situation& situation,
                                            std::span<const FormerReplica> known) {
  const milliseconds timeout = situation.node_timeout;
  const milliseconds most = situation.has_electors ? longest_wait(timeout) : timeout;
  const auto all = [&](auto&& is_so) { return std::all_of(known.begin(), known.end(), is_so); };
  if (std::none_of(known.begin(), known.end(), has_data)) return std::min(most, kHeirsAppear);
  if (!all([](const FormerReplica& replica) { return replica.takes_offers || !has_data(replica); }))
    return most;
  if (timeout <= kHeirsAppear) return std::min(most, timeout + kHeirsAppear);
  return all([](const FormerReplica& replica) { return replica.was_heard; }) ? milliseconds{0} : kHeirsAppear;
}

CautionVerdict CautiousStart::judge(const Situation& situation, std::span<const FormerReplica> known) {
  if (!situation.has_place) return CautionVerdict::kReplaced;
  if (situation.has_copied) return CautionVerdict::kCopied;
  if (std::all_of(known.begin(), known.end(), has_nothing)) return CautionVerdict::kNobodyHasData;
  const bool has_heirs = std::any_of(known.begin(), known.end(), has_data);
  if (!situation.has_majority || has_heirs) hopeless_since_ = situation.now;
  const milliseconds longest = longest_wait(situation.node_timeout);
  if (situation.now - hopeless_since_ >= longest) return CautionVerdict::kTimeIsOver;
  const nanoseconds waited = situation.now - *begun_;
  const bool is_in_vain = waited >= longest_silence(situation, known);
  return is_silent_ && is_in_vain ? CautionVerdict::kSpeakAgain : CautionVerdict::kHoldBack;
}

}  // namespace skein
