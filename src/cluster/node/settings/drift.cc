#include "drift.h"

#include <algorithm>

#include <fmt/ranges.h>

#include <skein/cluster/node/types/names.h>

#include "links/heartbeats.h"

namespace skein::member {

namespace {

// A node is left out for this long after a change, because the operator may be changing one node after
// another.
constexpr seconds kDriftGrace{1};
// Limits the extra heartbeats of a node whose users change all the time.
constexpr int kDriftAnnouncementsPerTick = 20;

}  // namespace

bool Drift::Entry::update(const Fingerprint& fingerprint, MonoTime now) {
  if (fingerprint == announced) return false;
  if (fingerprint.passwords != announced.passwords) plain_passwords = 0;
  announced = fingerprint;
  changed_at = now;
  return true;
}

const Drift::Entry& Drift::entry(const NodeId& id) const {
  static const Entry unknown;
  const auto found = peers_.find(id);
  return id == self().id ? own_ : found == peers_.end() ? unknown : found->second;
}

void Drift::set_own(const Fingerprint& fingerprint, MonoTime now) {
  if (!own_.update(fingerprint, now)) return;
  edit<DriftFacts>({}).fingerprint = fingerprint.encode();
  ++revision_;
  has_untold_peers_ = true;
}

void Drift::set_plain_passwords(const NodeId& id, Fingerprint::Hash hash) {
  (id == self().id ? own_ : peers_[id]).plain_passwords = hash;
}

// A heartbeat with a placement but no fingerprint is from a server that has none. With cluster-settings yes,
// every heartbeat has one, so a node is known to be protected before it can be asked for a vote.
void Drift::on_heartbeat(const Arrival& arrival) {
  const Packet& packet = arrival.packet;
  if (revision_ == 0 || arrival.responder().is_none() || arrival.responder() == kSelf) return;
  if (!packet.marked) {
    peers_.erase(packet.sender);
    return;
  }
  Entry& peer = peers_[packet.sender];
  if (packet.placement || !packet.fingerprint.empty())
    peer.update(Fingerprint::parse(packet.fingerprint), arrival.now.mono);
  has_untold_peers_ = has_untold_peers_ || peer.told_revision != revision_;
  if (peer.announced.is_protected() && !shared_.has_protected_peers) track_protected_peers();
}

// nodes.conf notes that other nodes need a password until all nodes of a working cluster have said otherwise.
// A client of an open node therefore gains nothing from a restart or from CLUSTER FORGET.
void Drift::track_protected_peers() {
  if (!settings_.shares_settings && !shared_.has_protected_peers) return;
  bool is_any_protected = false;
  bool is_complete = topology_.node_count() > 1 && topology_.assigned_slots() > 0;
  each_other([&](NodeIndex index) {
    const Fingerprint& peer = of(topology_.node(index).id).announced;
    is_any_protected = is_any_protected || peer.is_protected();
    is_complete = is_complete && !topology_.node(index).in_handshake() && peer.users != 0;
  });
  const bool noted =
      settings_.shares_settings && (is_any_protected || (shared_.has_protected_peers && !is_complete));
  if (std::exchange(edit<DriftFacts>({}).has_protected_peers, noted) != noted) save_lazily();
}

PeerLogins Drift::compare_logins(const Fingerprint& own) const {
  PeerLogins peers;
  bool is_any_different = own.administrators == Fingerprint::kNoSecret;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (index == kSelf || node.in_handshake()) return;
    const Fingerprint& peer = of(node.id).announced;
    if (conditions_.was_heard(index) && !node.is_flagged()) peers.reaches_any = true;
    if (peer.users == 0) peers.knows_all = false;
    if (!peer.is_protected()) return;
    peers.any_protected = true;
    if (peer.administrators != own.administrators)
      is_any_different = true;
    else if (peer.users == own.users && peer.passwords == own.passwords)
      peers.same_users = true;
  });
  peers.same_administrators = peers.any_protected && !is_any_different;
  peers.any_protected = peers.any_protected || shared_.has_protected_peers;
  return peers;
}

// Announces a change now, because the next regular heartbeat may be half a node timeout away.
void Drift::on_tick(Now now) {
  track_protected_peers();
  if (shared_.ticks % 100 == 0)
    std::erase_if(peers_, [&](const auto& peer) { return topology_.find(peer.first).is_none(); });
  if (!std::exchange(has_untold_peers_, false)) return;
  int sent = 0;
  for (auto& [id, peer] : peers_) {
    const NodeIndex index = topology_.find(id);
    if (peer.told_revision == revision_ || index.is_none() || !links(index).can_send()) continue;
    has_untold_peers_ = ++sent > kDriftAnnouncementsPerTick;
    if (has_untold_peers_) return;
    peer.told_revision = revision_;
    uses_.heartbeats.send_gossip(MessageType::kPong, index, {}, now);
  }
}

std::string Drift::describe(const NodeId& target, const NodeId& source) const {
  const NodeIndex index = topology_.find(target);
  if (index.is_none() || topology_.find(source).is_none()) return {};
  const Fingerprint& to = of(target).announced;
  const Fingerprint& from = of(source).announced;
  std::vector<std::string_view> differences;
  const auto compare = [&](std::string_view subject, Fingerprint::Hash a, Fingerprint::Hash b) {
    if (a != 0 && b != 0 && a != b) differences.push_back(subject);
  };
  compare("ACL users", to.users, from.users);
  compare("passwords of ACL users", comparable_passwords(of(target), from),
          comparable_passwords(of(source), from));
  if (index == kSelf ? data_.has_functions : announced(index).has_functions)
    compare("function libraries", to.libraries, from.libraries);
  for (std::size_t i = 0; i < kSafetyDirectives.size(); ++i)
    compare(kSafetyDirectives[i].name, to.directives[i], from.directives[i]);
  if (differences.empty()) return {};
  return fmt::format("{} will get data from {}, but differs from it in: {}. See CLUSTER DOCTOR",
                     name_node(topology_.node(index)), name_node(topology_.node(topology_.find(source))),
                     fmt::join(differences, ", "));
}

std::vector<Drift::Sample> Drift::samples(MonoTime now) const {
  if (std::ranges::all_of(peers_, [&](const auto& peer) {
        return peer.second.announced == own_.announced && peer.second.plain_passwords == 0;
      }))
    return {};
  std::vector<Sample> nodes;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    const Entry& known = entry(node.id);
    if (!node.is_flagged() && now - known.changed_at >= kDriftGrace) nodes.emplace_back(index, &known);
  });
  std::ranges::sort(nodes, {}, [&](const Sample& node) { return topology_.node(node.first).id; });
  return nodes;
}

Fingerprint::Hash Drift::comparable_passwords(const KnownFingerprint& node, const Fingerprint& reference) {
  if (node.announced.users != reference.users || node.announced.secret != reference.secret) return 0;
  return reference.secret != 0 ? node.announced.passwords : node.plain_passwords;
}

}  // namespace skein::member
