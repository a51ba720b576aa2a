// Decides when this node proposes a record: for a command, to finish an abandoned round, or to change the
// acceptors.
#include <algorithm>

#include <skein/base/assert.h>
#include <skein/cluster/settings/machine.h>

namespace skein::settings_record {

RequestId Machine::submit(bool is_takeover, MonoTime now) {
  const RequestId id = random_.next();
  requests_.add(id, is_takeover, now);
  return id;
}

bool Machine::is_up_to_date() const {
  return store_.state().record == store_.saved().record && peers_.find_sources().empty();
}

bool Machine::can_start_round(MonoTime now) const {
  return !round_ && !store_.status().saved.is_last() && now >= attempts_.not_before && is_up_to_date() &&
         Electorate::of(store_, peers_).has_quorum(peers_);
}

std::optional<RequestId> Machine::wanted_edit() {
  const Request* const request = requests_.current();
  if (request == nullptr || request->is_takeover || request->document) return std::nullopt;
  if (store_.needs_apply() || !is_up_to_date()) return std::nullopt;
  return request->id;
}

void Machine::set_document(RequestId id, std::string document) {
  if (wanted_edit() != id) return;
  if (document.size() > kMaxDocumentBytes) return requests_.refuse(id, Verdict::kTooLarge);
  requests_.current()->document = std::move(document);
}

Record Machine::successor() const {
  Record next = store_.state().record ? *store_.state().record : Record{};
  ++next.id.number;
  return next;
}

Record Machine::successor_for(const Request& request) const {
  Record next = successor();
  if (!store_.state().record) next.id.cluster = request.id;
  if (!store_.state().record || request.is_takeover) next.acceptors = choose_acceptors_({});
  ++next.id.version;
  next.requests.insert(next.requests.begin(), request.id);
  next.requests.resize(std::min(next.requests.size(), kMaxListItems));
  if (request.document) next.document = *request.document;
  return next;
}

// Waits briefly for a newer record that a reachable node has, so that no change is lost needlessly.
void Machine::take_over(const Request& request, MonoTime now) {
  if (!is_up_to_date() && now - request.since < kSpreadTimeout) return;
  if (!store_.state().record || store_.state().record->id.is_last())
    return requests_.refuse(request.id, Verdict::kNoRecord);
  Record next = successor_for(request);
  for (const auto& [id, peer] : peers_.all()) {
    if (peer.saved().replaces(next.id)) next.id.takeovers = peer.saved().takeovers;
  }
  // Only a forged count can be this high. It would wrap around, and make the new record older than the
  // current one.
  if (next.id.takeovers == UINT64_MAX) return requests_.refuse(request.id, Verdict::kNoRecord);
  ++next.id.takeovers;
  next.id.series = request.id;
  store_.resume_voting();
  adopt(std::make_shared<const Record>(std::move(next)), false, now);
}

void Machine::start_request(MonoTime now) {
  const Request* const request = requests_.current();
  if (request == nullptr) return;
  if (request->is_takeover) return take_over(*request, now);
  if (!request->document || !can_start_round(now)) return;
  start_round(std::make_shared<const Record>(successor_for(*request)), request);
  advance_round(now);
}

// A request that has lost before starts with a higher ballot, so that newer requests cannot starve it.
void Machine::start_round(RecordPtr wanted, const Request* request) {
  // Only a command changes the document (rule 4).
  const RecordPtr& base = store_.state().record;
  SKEIN_ASSERT(request != nullptr || !base || wanted->document == base->document);
  const std::uint64_t seniority = request != nullptr ? request->lost_rounds : 0;
  attempts_.highest_round =
      std::max(attempts_.highest_round, store_.state().vote.promised.round) + 1 + seniority;
  round_ = std::make_unique<Round>(store_, peers_, Ballot{attempts_.highest_round, random_.next()},
                                   std::move(wanted));
  round_request_ = request != nullptr ? std::optional(request->id) : std::nullopt;
}

void Machine::advance_round(MonoTime now) {
  if (!round_) return;
  Request* const request = round_request_ ? requests_.current() : nullptr;
  // A change must not be sent after its request has ended, because the client may have got NOQUORUM.
  if (round_request_ && (request == nullptr || request->id != *round_request_)) return round_.reset();
  round_->advance(now);
  const bool is_own = round_->proposed() == round_->wanted();
  if (request != nullptr && is_own) request->is_sent = true;
  if (round_->is_chosen()) {
    // The record is new, so this node cannot have voted on its successor before it lost its file.
    if (is_own) store_.resume_voting();
    adopt(round_->proposed(), false, now);
  } else if (round_->has_failed()) {
    attempts_.highest_round = std::max(attempts_.highest_round, round_->higher_ballot().round);
    attempts_.failures = std::min(attempts_.failures + 1, 5);
    const std::uint64_t backoff_ms = std::uint64_t{50} << attempts_.failures;
    attempts_.not_before = now + milliseconds{backoff_ms + random_.below(2 * backoff_ms)};
    round_.reset();
  }
}

// A mere promise counts too, because the only acceptors that hold the value may be down. The first record is
// the exception, since its round needs every node anyway.
bool Machine::is_vote_overdue(milliseconds node_timeout, MonoTime now) {
  const Vote& vote = store_.saved().vote;
  if (store_.state() != store_.saved() || (!store_.state().record && !vote.value)) return false;
  if (std::exchange(attempts_.watched_vote, vote) != vote)
    attempts_.finish_at = now + node_timeout + milliseconds{random_.below(500)};
  return vote != Vote{} && now >= attempts_.finish_at;
}

// A list of another length, or without a forgotten node, is due at once. So is the replacement of a failed
// acceptor if one more failure would lose the majority. Other changes wait for the node timeout, so that a
// quick restart usually causes no record.
std::optional<std::vector<NodeId>> Machine::due_acceptors(milliseconds node_timeout, MonoTime now) {
  const MonoTime since = std::exchange(attempts_.acceptors_outdated_since, std::nullopt).value_or(now);
  const State& state = store_.state();
  if (!state.record) return std::nullopt;
  const std::vector<NodeId>& current = state.record->acceptors;
  const auto lowest = std::ranges::find_if(current, [&](const NodeId& id) { return peers_.can_vote(id); });
  if (lowest == current.end() || *lowest != state.node) return std::nullopt;
  std::vector<NodeId> wanted = choose_acceptors_(current);
  if (wanted == current || !Electorate{wanted, wanted.size() / 2 + 1}.has_quorum(peers_)) return std::nullopt;
  attempts_.acceptors_outdated_since = since;
  const bool has_forgotten = std::ranges::any_of(current, [&](const NodeId& id) {
    return id != state.node && !peers_.all().contains(id);
  });
  const auto survives_a_failure = [&](const std::vector<NodeId>& list) {
    return Electorate{list, list.size() / 2 + 2}.has_quorum(peers_);
  };
  if (!survives_a_failure(current) && survives_a_failure(wanted)) return wanted;
  if (!has_forgotten && wanted.size() == current.size() && now - since < node_timeout) return std::nullopt;
  return wanted;
}

void Machine::on_tick(milliseconds node_timeout, MonoTime now) {
  announce();
  if (!store_.status().takes_part) return;
  const bool must_finish = is_vote_overdue(node_timeout, now) || !store_.status().can_vote;
  auto acceptors = due_acceptors(node_timeout, now);
  if ((!must_finish && !acceptors) || !can_start_round(now)) return;
  if (!store_.state().record) return start_round(store_.state().vote.value, nullptr);
  Record next = successor();
  if (acceptors) next.acceptors = std::move(*acceptors);
  start_round(std::make_shared<const Record>(std::move(next)), nullptr);
}

}  // namespace skein::settings_record
