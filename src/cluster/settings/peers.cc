#include <skein/cluster/settings/peers.h>

#include <algorithm>

#include <skein/base/assert.h>

namespace skein::settings_record {

void Peers::set_reach(const NodeId& id, Reach reach, MonoTime now) {
  Peer& peer = peers_[id];
  if (!peer.is_reachable()) peer.reachable_since = now;
  peer.reach = reach;
}

bool Peers::on_status(const NodeId& id, const Status& status, MonoTime now) {
  Peer& peer = peers_.at(id);
  const bool is_same_process = peer.status && peer.status->process == status.process;
  if (is_same_process && status.revision <= peer.status->revision) return false;
  if (!is_same_process) peer.reachable_since = now;
  peer.status = status;
  return true;
}

void Peers::on_message(const NodeId& id, const Message& message, MonoTime now) {
  on_status(id, message.status, now);
  Peer& peer = peers_.at(id);
  peer.last_received = message.serial;
  if (message.echo < peer.record_serial || message.echo > peer.last_sent) return;
  peer.record_serial = 0;
  peer.record_bytes = 0;
}

bool Peers::can_vote(const NodeId& id) const {
  if (id == store_.state().node) return store_.status().can_vote;
  const auto found = peers_.find(id);
  if (found == peers_.end()) return false;
  const Peer& peer = found->second;
  return peer.reach == Reach::kFull && peer.takes_part() && peer.status->can_vote &&
         !peer.saved().is_foreign_to(store_.status().saved);
}

std::vector<NodeId> Peers::find_sources() const {
  std::map<std::uint64_t, std::vector<NodeId>> by_cluster;
  for (const auto& [id, peer] : peers_) {
    if (peer.saved().replaces(id_of(store_.state().record))) by_cluster[peer.saved().cluster].push_back(id);
  }
  // A node without a record can hear of several clusters' records. It takes the most common one.
  std::vector<NodeId> sources;
  for (auto& [cluster, nodes] : by_cluster) {
    if (nodes.size() > sources.size()) sources = std::move(nodes);
  }
  std::erase_if(sources, [&](const NodeId& id) { return !peers_.at(id).is_reachable(); });
  return sources;
}

std::size_t Peers::bytes_in_flight() const {
  std::size_t bytes = 0;
  for (const auto& [id, peer] : peers_) bytes += peer.is_reachable() ? peer.record_bytes : 0;
  return bytes;
}

// If the previous record may still be on the link, a query is sent instead of another record. A link keeps
// its messages in order, so the answer shows that the previous record has arrived or is lost.
void Peers::send(const NodeId& to, Message message) {
  Peer& peer = peers_.at(to);
  if (!peer.is_reachable() || (message.record && peer.reach != Reach::kFull)) return;
  if (message.record && (peer.record_serial != 0 || bytes_in_flight() >= kMaxBytesInFlight))
    message = {.kind = Message::Kind::kQuery};
  message.status = store_.status();
  // A message reports only what is saved (rule 6).
  const State& saved = store_.saved();
  SKEIN_ASSERT(message.status.saved == id_of(saved.record));
  SKEIN_ASSERT(message.kind != Message::Kind::kRecord || message.record == saved.record);
  SKEIN_ASSERT(message.kind != Message::Kind::kVote ||
               (message.promised == saved.vote.promised && message.accepted == saved.vote.accepted));
  peer.told_revision = message.status.revision;
  message.serial = ++peer.last_sent;
  message.echo = peer.last_received;
  if (message.record) {
    SKEIN_ASSERT(peer.record_serial == 0);  // A link carries one record at a time (rule 5).
    peer.record_serial = message.serial;
    peer.record_bytes = message.record->document.size();
  }
  outgoing_.push_back({to, std::move(message)});
}

void Peers::query(const NodeId& to, MonoTime now) {
  MonoTime& last = peers_.at(to).queried_at;
  if (now - last < kResendInterval) return;
  last = now;
  send(to, {.kind = Message::Kind::kQuery});
}

}  // namespace skein::settings_record
