#include <skein/cluster/settings/requests.h>

#include <algorithm>

#include <skein/base/assert.h>
#include <skein/cluster/settings/round.h>

namespace skein::settings_record {

namespace {

// A node that has just turned cluster-settings on gets this long to say so.
constexpr seconds kTurnOnGrace{1};

// A failure can be temporary: a replica reports a library as failed until its primary has sent it.
bool has_applied(const Status& status, const RecordId& id) {
  return status.takes_part && status.applied.is_in_series_of(id) && status.applied.version >= id.version &&
         status.failed.empty();
}

}  // namespace

void Requests::add(RequestId id, bool is_takeover, MonoTime now) {
  // A TAKEOVER goes first, because the other requests wait for the quorum that it replaces.
  waiting_.insert(is_takeover ? waiting_.begin() : waiting_.end(), {id, is_takeover, now});
  if (waiting_.size() > kMaxRequests) refuse(id, Verdict::kTooMany);
}

void Requests::remove(RequestId id) {
  std::erase_if(waiting_, [&](const Request& request) { return request.id == id; });
}

void Requests::refuse(RequestId id, Verdict verdict, std::vector<NodeId> nodes) {
  const auto found = std::ranges::find(waiting_, id, &Request::id);
  if (found == waiting_.end()) return;
  outcomes_.push_back({id, found->is_sent ? Verdict::kUncertain : verdict, 0, std::move(nodes)});
  waiting_.erase(found);
}

void Requests::refuse_all(Verdict verdict) {
  while (const Request* request = current()) refuse(request->id, verdict);
}

Request* Requests::current() {
  const auto found = std::ranges::find(waiting_, RecordId{}, &Request::chosen);
  return found == waiting_.end() ? nullptr : &*found;
}

void Requests::on_record(const RecordId& base, const Record& record, MonoTime now) {
  const bool is_same_series = base.is_none() ? record.id.takeovers == 0 : record.id.is_in_series_of(base);
  const bool lists_all_winners = is_same_series && record.id.version - base.version <= record.requests.size();
  std::vector<RequestId> uncertain;
  for (Request& request : waiting_) {
    if (!request.chosen.is_none()) continue;
    const bool has_competed = std::exchange(request.document, std::nullopt).has_value();
    if (const auto won = std::ranges::find(record.requests, request.id); won != record.requests.end()) {
      request.chosen = record.id;
      request.chosen.version -= static_cast<std::uint64_t>(won - record.requests.begin());
      request.since = now;
    } else if (request.is_sent && !lists_all_winners) {
      uncertain.push_back(request.id);
    } else if (has_competed) {
      request.is_sent = false;
      ++request.lost_rounds;
    }
  }
  for (const RequestId id : uncertain) refuse(id, Verdict::kUncertain);
}

void Requests::advance(MonoTime now) {
  std::erase_if(waiting_, [&](const Request& request) {
    auto outcome = request.chosen.is_none() ? await_choice(request, now) : await_spread(request, now);
    if (!outcome) return false;
    // A change that an acceptor may hold is never reported as refused (rule 2).
    SKEIN_ASSERT(!request.is_sent || outcome->verdict == Verdict::kChosen ||
                 outcome->verdict == Verdict::kUncertain);
    outcomes_.push_back(std::move(*outcome));
    return true;
  });
}

std::optional<Outcome> Requests::await_choice(const Request& request, MonoTime now) {
  if (!store_.state().record && request.document && !request.is_sent) {
    Outcome refusal{request.id, Verdict::kOthersTurnedOff};
    for (const auto& [id, peer] : peers_.all()) {
      if (!peer.status || peer.takes_part()) continue;
      peers_.query(id, now);
      refusal.nodes.push_back(id);
    }
    if (!refusal.nodes.empty() && now - request.since >= kTurnOnGrace) return refusal;
  }
  if (now - request.since < kChoiceTimeout) return std::nullopt;
  std::vector<NodeId> absent = Electorate::of(store_, peers_).nodes;
  std::erase_if(absent, [&](const NodeId& id) { return peers_.can_vote(id); });
  return Outcome{request.id, request.is_sent ? Verdict::kUncertain : Verdict::kNoQuorum, 0,
                 std::move(absent)};
}

std::optional<Outcome> Requests::await_spread(const Request& request, MonoTime now) {
  Outcome outcome{request.id, Verdict::kChosen, request.chosen.version};
  bool must_wait = !has_applied(store_.status(), request.chosen);
  if (must_wait) outcome.nodes.push_back(store_.state().node);
  for (const auto& [id, peer] : peers_.all()) {
    const bool is_done = peer.status && has_applied(*peer.status, request.chosen);
    if (!is_done) outcome.nodes.push_back(id);
    if (is_done || !peer.is_reachable() || !peer.takes_part() || peer.saved().is_foreign_to(request.chosen))
      continue;
    must_wait = true;
    if (now - request.since >= kResendInterval) peers_.query(id, now);
  }
  if (must_wait && now - request.since < kSpreadTimeout) return std::nullopt;
  return outcome;
}

}  // namespace skein::settings_record
