// The inputs of the machine, and its work as an acceptor and learner. proposing.cc has the proposer's.
#include <skein/cluster/settings/machine.h>

#include <algorithm>

#include <skein/base/assert.h>

namespace skein::settings_record {

Machine::Machine(const NodeId& self, Random random, ChooseAcceptors choose)
    : random_(random), choose_acceptors_(std::move(choose)), store_(self, random_.next()) {}

void Machine::reset(const NodeId& self) {
  requests_.refuse_all(Verdict::kNotJoined);
  round_.reset();
  attempts_ = {};
  peers_.all().clear();
  store_.reset(self);
}

void Machine::retire() {
  requests_.refuse_all(store_.status().takes_part ? Verdict::kNotJoined : Verdict::kTurnedOff);
  round_.reset();
  attempts_ = {};
  for (auto& [id, peer] : peers_.all()) peer.owed_vote.reset();
  store_.retire();
}

void Machine::revalidate() {
  Request* const request = requests_.current();
  if (request == nullptr || request->is_sent) return;
  request->document.reset();
  if (round_request_ == request->id) round_.reset();
}

void Machine::on_message(const NodeId& from, const Message& message, MonoTime now) {
  peers_.on_message(from, message, now);
  if (!store_.status().takes_part || !message.status.takes_part) return;
  switch (message.kind) {
    case Message::Kind::kStatus: break;
    case Message::Kind::kQuery: peers_.send(from, {}); break;
    case Message::Kind::kFetch: send_record(from, now); break;
    case Message::Kind::kRecord:
      if (message.record->id.replaces(id_of(store_.state().record)))
        adopt(message.record, message.is_late, now);
      break;
    case Message::Kind::kPropose:
      if (store_.vote(message.status.saved, message.ballot, message.record)) {
        peers_.all().at(from).owed_vote = message.ballot;
      } else {
        peers_.send(from, {});
      }
      break;
    case Message::Kind::kVote:
      if (round_) round_->on_vote(from, message);
      break;
  }
}

void Machine::advance(MonoTime now) {
  if (store_.status().takes_part) {
    advance_round(now);
    start_request(now);
    fetch(now);
    send_votes();
  } else {
    round_.reset();
    requests_.refuse_all(Verdict::kTurnedOff);
  }
  requests_.advance(now);
  // A saved record is normally applied at once, and one announcement then covers both steps.
  if (!store_.needs_apply()) announce();
}

bool Machine::is_behind() const {
  const Status& own = store_.status();
  if (!own.takes_part) return false;
  return id_of(store_.state().record).has_newer_document_than(own.applied) ||
         std::ranges::any_of(peers_.all(), [&](const auto& entry) {
           return entry.second.saved().has_newer_document_than(own.applied);
         });
}

void Machine::adopt(RecordPtr record, bool is_late, MonoTime now) {
  requests_.on_record(id_of(store_.state().record), *record, now);
  store_.adopt(std::move(record), is_late, now);
  // The next command must be validated against the new record (rule 2), and the node is not ready until it
  // has applied that record (rule 7).
  SKEIN_ASSERT(requests_.current() == nullptr || !requests_.current()->document);
  SKEIN_ASSERT(is_behind() || !store_.state().record->id.has_newer_document_than(store_.status().applied));
  round_.reset();
  attempts_ = {};
  for (auto& [id, peer] : peers_.all()) peer.owed_vote.reset();
}

void Machine::send_record(const NodeId& to, MonoTime now) {
  const Peer& peer = peers_.all().at(to);
  if (!store_.status().saved.replaces(peer.saved())) return peers_.send(to, {});
  const std::optional<MonoTime> received = store_.received_after(peer.saved());
  const bool is_late = !received || now - *received >= kSpreadTimeout || peer.reachable_since > *received;
  peers_.send(to, {.kind = Message::Kind::kRecord, .record = store_.saved().record, .is_late = is_late});
}

// Each further source gets more time, so that a slow network does not carry the record many times at once.
void Machine::fetch(MonoTime now) {
  if (now < attempts_.fetch_at || store_.state().record != store_.saved().record) return;
  const std::vector<NodeId> sources = peers_.find_sources();
  if (sources.empty()) return;
  if (now >= attempts_.source_deadline || std::ranges::count(sources, attempts_.source) == 0) {
    attempts_.source = sources[random_.below(sources.size())];
    attempts_.sources_tried = std::min(attempts_.sources_tried + 1, 5);
    attempts_.source_deadline = now + seconds{attempts_.sources_tried};
  }
  attempts_.fetch_at = now + kResendInterval;
  peers_.send(attempts_.source, {.kind = Message::Kind::kFetch});
}

void Machine::send_votes() {
  const Vote& vote = store_.state().vote;
  if (vote != store_.saved().vote) return;
  for (auto& [id, peer] : peers_.all()) {
    const std::optional<Ballot> ballot = std::exchange(peer.owed_vote, std::nullopt);
    if (!ballot) continue;
    const bool is_promise = vote.promised == *ballot && vote.accepted != *ballot;
    peers_.send(id, {Message::Kind::kVote, *ballot, vote.promised, vote.accepted,
                     is_promise ? vote.value : nullptr});
  }
}

// Two nodes that hear of each other through gossip may not exchange a heartbeat for a long time.
void Machine::announce() {
  for (const auto& [id, peer] : peers_.all()) {
    if (peer.told_revision != store_.status().revision) peers_.send(id, {});
  }
}

}  // namespace skein::settings_record
