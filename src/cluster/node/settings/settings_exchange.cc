#include "settings_exchange.h"

#include <skein/cluster/node/types/names.h>

#include <algorithm>

#include <skein/cluster/gossip/hosts.h>
#include <skein/cluster/node/shard_record/acceptors.h>
#include <skein/cluster/node/types/fingerprint.h>

#include "links/heartbeats.h"

namespace skein::member {

namespace {

// Returns whether the sender has something to lose to another node's settings: slots, or its own
// administrators.
bool is_established(const Packet& heartbeat, std::string_view own_fingerprint) {
  const Fingerprint sender = Fingerprint::parse(heartbeat.fingerprint);
  return heartbeat.slots.find_first_not_of('\0') != std::string_view::npos ||
         (sender.is_protected() &&
          sender.administrators != Fingerprint::parse(own_fingerprint).administrators);
}

}  // namespace

// The seed comes from a copy of the node's generator, so that the node's other choices do not depend on it.
SettingsExchange::SettingsExchange(SharedState& shared, const Uses& uses)
    : Part(shared),
      uses_(uses),
      machine_(self().id, Random(Random(random_).next()),
               std::bind_front(&SettingsExchange::choose_acceptors, this)) {}

void SettingsExchange::set_has_file(bool has_file) {
  if (std::exchange(has_file_, has_file) == has_file) return;
  save_first();
  note_barrier_ = outbox_.last_barrier();
}

void SettingsExchange::on_loaded(const settings_record::State& state) {
  machine_.store().restore(state);
  set_has_file(!state.is_empty());
}

// The file is created before nodes.conf notes it, and deleted after the note, so a crash never leaves a note
// without a file.
std::optional<settings_record::State> SettingsExchange::take_save() {
  return outbox_.is_saved(note_barrier_) ? machine_.store().take_save() : std::nullopt;
}

void SettingsExchange::on_file_saved() {
  const auto& saved = machine_.store().running_save();
  if (saved && saved->node == self().id && !saved->is_empty()) set_has_file(true);
  is_file_saved_ = true;
}

settings_record::RequestId SettingsExchange::submit(bool is_takeover, MonoTime now) {
  using enum settings_record::Verdict;
  refresh_peers(now);
  const settings_record::RequestId id = machine_.submit(is_takeover, now);
  if (!settings_.shares_settings) return id;
  if (settings_.has_tls() && !settings_.tls_cluster) machine_.requests().refuse(id, kNeedsTls);
  // A node that has not found its cluster yet would start a record of its own.
  const bool is_joining =
      (!settings_.wish.seeds.empty() || !settings_.wish.group.empty()) && topology_.assigned_slots() == 0;
  if (is_joining && !machine_.store().state().record) machine_.requests().refuse(id, kNotJoined);
  return id;
}

settings_record::Reach SettingsExchange::reach_of(NodeIndex index) const {
  using enum settings_record::Reach;
  const Node& node = topology_.node(index);
  const NodeLinks& link = links(index);
  const NodeLinks::Signed& proof = link.sends_inbound() ? link.signed_in : link.signed_out;
  if (!link.can_send() || proof.link != link.sending() || node.in_handshake()) return kNone;
  if (conditions_.is_out_of_contact(index)) return kNone;
  return settings_.has_tls() && !proof.is_tls ? kWithoutRecords : kFull;
}

// Nodes in a handshake count only for the first record, because they may be about to bring one.
void SettingsExchange::refresh_peers(MonoTime now) {
  refreshed_revision_ = topology_.revision();
  const auto counts = [&](NodeIndex index) {
    return !index.is_none() && !(topology_.node(index).in_handshake() && machine_.store().state().record);
  };
  std::erase_if(machine_.peers().all(),
                [&](const auto& entry) { return !counts(topology_.find(entry.first)); });
  each_other([&](NodeIndex index) {
    if (counts(index)) machine_.peers().set_reach(topology_.node(index).id, reach_of(index), now);
  });
}

std::vector<NodeId> SettingsExchange::choose_acceptors(const std::vector<NodeId>& current) const {
  const HostNames hosts(topology_, health_);
  const auto& peers = machine_.peers().all();
  std::vector<insync::AcceptorCandidate> candidates;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    const auto peer = peers.find(node.id);
    if (peer != peers.end() && peer->second.status && !peer->second.takes_part()) return;
    candidates.push_back({.id = node.id,
                          .host = hosts.of(index),
                          .is_reachable = index == kSelf || machine_.peers().can_vote(node.id),
                          .is_primary = node.is_voter(),
                          .is_current = std::ranges::count(current, node.id) > 0,
                          .zone = hosts.zone_of(index)});
  });
  return insync::choose_node_acceptors(candidates);
}

// A node that takes part puts its status into every heartbeat, so a heartbeat without one means that it does
// not.
void SettingsExchange::on_heartbeat(const Arrival& arrival) {
  const NodeIndex sender = arrival.responder();
  if (sender.is_none() || sender == kSelf) return;
  const PacketOrigin& origin = arrival.origin;
  if (origin.is_signed)
    (origin.link.is_inbound() ? links(sender).signed_in : links(sender).signed_out) = {origin.link,
                                                                                       origin.is_tls};
  const std::string_view bytes = origin.is_signed ? arrival.packet.settings : "";
  if (bytes.empty() && !is_in_use()) return;
  const NodeId& id = topology_.node(sender).id;
  machine_.peers().set_reach(id, reach_of(sender), arrival.now.mono);
  const auto status = settings_record::parse_status(bytes).value_or(settings_record::Status{});
  if (machine_.peers().on_status(id, status, arrival.now.mono)) on_input();
  // A record that this node has made before it had a cluster must not spread to the cluster that it joins.
  const settings_record::State& own = machine_.store().state();
  if (!knew_slots_ && own.record && !own.has_other_acceptors() &&
      status.saved.cluster != own.record->id.cluster && is_established(arrival.packet, shared_.fingerprint))
    has_left_cluster_ = true;
}

void SettingsExchange::on_message(const Arrival& arrival) {
  const auto& body = std::get<ModuleBody>(arrival.packet.body);
  if (body.module != settings_record::kBusModuleId || body.type != 0 || !arrival.origin.is_signed) return;
  const auto message = settings_record::parse_message(body.payload);
  if (!message)
    return log(EventLevel::kVerbose, "Dropped a malformed message about the cluster-wide settings");
  machine_.peers().set_reach(arrival.packet.sender, reach_of(arrival.sender), arrival.now.mono);
  machine_.on_message(arrival.packet.sender, *message, arrival.now.mono);
  on_input();
}

// A link that is older than the secret would otherwise be unusable until its next regular ping.
void SettingsExchange::ping_unproven_links(Now now) {
  each_other([&](NodeIndex index) {
    const NodeLinks& link = links(index);
    if (link.accepts_connections() && link.signed_out.link != link.out && !health(index).ping_pending() &&
        !topology_.node(index).in_handshake())
      uses_.heartbeats.ping(index, now);
  });
}

void SettingsExchange::on_tick(Now now) {
  if (settings_.shares_settings) ping_unproven_links(now);
  if (is_in_use()) {
    refresh_peers(now.mono);
    machine_.on_tick(settings_.node_timeout, now.mono);
  }
  if (shared_.ticks % 20 == 0) log_acceptors();
  on_input();
}

bool SettingsExchange::awaits_first_record() const {
  if (!settings_.shares_settings || !machine_.store().status().applied.is_none() || keys_.total_keys() > 0)
    return false;
  const NodeIndex primary = self().primary;
  return machine_.is_behind() || (!primary.is_none() && !conditions_.was_heard(primary));
}

// A node that has forgotten all others has left without a reset. decide_start() has the same rules.
bool SettingsExchange::must_retire() const {
  const settings_record::State& state = machine_.store().state();
  if (!settings_.shares_settings) return state.record || state.vote.value;
  return has_left_cluster_ ||
         (topology_.node_count() == 1 && topology_.assigned_slots() == 0 && state.has_other_acceptors());
}

void SettingsExchange::update(MonoTime now) {
  settings_record::Store& store = machine_.store();
  if (store.state().node != self().id) {
    machine_.reset(self().id);
    set_has_file(false);
    on_input();
  }
  if (store.status().takes_part != settings_.shares_settings) {
    store.set_takes_part(settings_.shares_settings);
    refresh_peers(now);
    on_input();
  }
  if (must_retire()) {
    machine_.retire();
    on_input();
  }
  has_left_cluster_ = false;
  knew_slots_ = topology_.assigned_slots() > 0;
  // The caller of a waiting change may now need a password.
  if (std::exchange(had_protected_peers_, shared_.has_protected_peers) != shared_.has_protected_peers)
    machine_.revalidate();
  if (is_file_saved_ && outbox_.is_saved(note_barrier_)) {
    is_file_saved_ = false;
    store.on_saved();
    on_input();
  }
  if (std::exchange(has_input_, false)) {
    if (is_in_use() && refreshed_revision_ != topology_.revision()) refresh_peers(now);
    machine_.advance(now);
    send_messages(now);
    edit<SharedSettingsFacts>({}).settings_status = settings_.shares_settings ? encode(store.status()) : "";
  }
  edit<SharedSettingsFacts>({}).awaits_settings = awaits_first_record();
}

// The link is checked again, because it may have been replaced since the machine was told about it.
void SettingsExchange::send_messages(MonoTime now) {
  using enum settings_record::Reach;
  for (const auto& [to, message] : machine_.peers().take_messages()) {
    const NodeIndex index = topology_.find(to);
    if (index.is_none() || reach_of(index) < (message.record ? kFull : kWithoutRecords)) continue;
    auto bytes = encode_module(uses_.heartbeats.own_header(MessageType::kModule),
                               {settings_record::kBusModuleId, 0, encode(message)}, settings_.mark_packets);
    uses_.heartbeats.send(links(index).sending(), MessageType::kModule,
                          std::make_shared<const std::string>(std::move(bytes)),
                          now + settings_record::kChoiceTimeout);
  }
}

void SettingsExchange::log_acceptors() {
  const settings_record::RecordPtr record = machine_.store().to_apply();
  if (!record || std::exchange(logged_acceptors_, record->acceptors) == record->acceptors) return;
  log(EventLevel::kNotice,
      "The acceptors of the cluster-wide settings are " +
          doctor::list(record->acceptors, [&](const NodeId& id) { return name_or_id(topology_, id); }));
}

}  // namespace skein::member
