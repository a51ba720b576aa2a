// A member's start, the order in which its parts get each input, and what is saved.
#include <fmt/format.h>

#include <utility>

#include "member.h"

namespace skein::member {

namespace {

Node fresh_self(Random& random) {
  Node node;
  node.id = *NodeId::parse(random.hex(NodeId::kSize));
  node.flags = NodeFlag::kMyself | NodeFlag::kPrimary;
  return node;
}

SharedState begin(NodeSettings settings, const std::optional<SavedState>& saved, Random random,
                  const SlotKeys& keys) {
  Topology topology = saved ? saved->topology : Topology(fresh_self(random));
  // nodes.conf does not say of which kind a member's only port is; until its first PING it is like this
  // node's.
  if (saved && settings.is_base_tls()) {
    saved->topology.for_each_node([&](NodeIndex index, const Node& node) {
      if (node.address.other_port == 0)
        topology.edit(index, [](Node& edited) { edited.address.port_is_tls = true; });
    });
  }
  return {std::move(settings), random, keys, std::move(topology), saved};
}

}  // namespace

Member::Member(NodeSettings settings, std::optional<SavedState> saved, Random random, const SlotKeys& keys,
               Now now)
    : KnowledgeOwner{begin(std::move(settings), saved, random, keys)}, Part(owned) {
  edit<InputFacts>({}).started = now.mono;
  register_packet_handlers();
  if (!saved) {
    log(EventLevel::kNotice, fmt::format("No cluster configuration found, I'm {}", self().id.view()));
    save_first();
    versions.on_new_shard();
  }
  rows.start(now.mono);
  if (saved) resume(*saved, now.mono);
  membership.start();
  role_checker.remember_electorate();
  own_address.start();
  failback.apply_location();
  settle_input(now);
}

void Member::resume(const SavedState& saved, MonoTime now) {
  edit<InputFacts>({}).restarted = now;
  for (const OpenVote& vote : saved.open_votes) open_votes.open(vote, now);
  if (saved.sure_epoch) lease_.on_start_in_doubt(*saved.sure_epoch);
  log(EventLevel::kNotice, fmt::format("Node configuration loaded, I'm {}", self().id.view()));
  roles.resume();
  versions.restore(saved.highest_generation);
  recovery_log.restore(saved.recovery_points);
  epochs.restore(saved);
  records.restore(saved.sync);
  marks.restore(saved);
  settings_exchange.restore(saved.has_settings_file);
  failback.restore(saved);
  forming.restore(saved.forming, now);
  rows.resume(now);
  for (const auto& [id, shard] : saved.peer_shards) {
    if (const NodeIndex index = topology_.find(id); !index.is_none()) health(index).last_shard = shard;
  }
}

void Member::on_settings(NodeSettings settings, Now now) {
  const NodeSettings before = std::exchange(edit<InputFacts>({}).settings, std::move(settings));
  if (before.wish.seeds != settings_.wish.seeds) membership.on_seeds_changed();
  own_address.on_settings(before.announce_ip);
  failback.apply_location();
  settle_input(now);
}

void Member::on_tick(Now now) {
  ++edit<InputFacts>({}).ticks;
  detect_failures(now);
  find_members(now);
  advance_failovers(now);
  do_housekeeping(now);
  if (records.is_in_use()) {
    settle_record(now);
    retry_sync_requests(now);
  }
  // This can reset the node or change its role, as a command does, so nothing may run before that is settled.
  replacement.on_tick(now);
  settle_input(now);
}

// A stall of this process must be discounted before any other node is suspected.
void Member::detect_failures(Now now) {
  detector.detect_own_stall(now.mono);
  news.repeat_pfails();
  detector.ping_members(now);
  if (records.is_in_use()) sickness_watch.on_tick(now);
}

void Member::find_members(Now now) {
  name_search.on_tick(now.mono);
  forming.advance(now);
  spare_search.on_tick(now);
  removal_check.on_tick(forming.is_introducing_itself(), now);
}

// A manual failover times out before the election can use it. Voluntary moves follow, so that they see a
// failover that has just begun.
void Member::advance_failovers(Now now) {
  if (records.is_in_use()) sync_exits.on_tick(now);
  write_lease.renew_lease(now);
  primary_handover.update(now);
  manual_failover.update(now);
  elections.run_election(now);
  migration.follow_orphan(now);
  failback.on_tick(now);
  exchange.on_tick(now);
  guard.update(now);
  guard_state.close_stale_link();
}

// No failover depends on the order of these calls.
void Member::do_housekeeping(Now now) {
  examination.watch_ports(now);
  examination.log_recovery(now);
  findings.log_waits(now);
  outages.on_tick([&] { return findings.collect(now.mono); }, now);
  messages.on_tick(now);
  settings_exchange.on_tick(now);
  drift.on_tick(now);
  shard_watch.on_tick(now);
  owners.forget_emptied_slots();
}

// This follows settle_record, so that a request that the tick has made obsolete is not repeated.
void Member::retry_sync_requests(Now now) {
  in_sync.report_to_replicas();
  following.replace_silent_link(now.mono);
  vote_release.on_tick();
  guarantees.on_tick(now.mono);
  proposals.on_tick(now);
  read_lease.on_tick(now);
  if (shared_.ticks % 10 != 0) return;
  records.drop_unknown_nodes();
  if (!removal_check.is_removed() && shared_.group_state == GroupState::kMember)
    sync_report.log_findings(now);
}

void Member::on_wake(Now now) {
  elections.on_wake(now);
  settle_input(now);
}

void Member::on_link_up(LinkId link, Now now) {
  name_search.on_link_up(link);
  seeds.on_link_up(link);
  detector.on_link_up(link, now);
  settle_input(now);
}

void Member::on_link_down(LinkId link, Now now) {
  name_search.on_link_down(link);
  seeds.on_link_down(link);
  detector.on_link_down(link, now);
  settle_input(now);
}

void Member::on_packet(const PacketOrigin& origin, std::string_view bytes, Now now) {
  packets.on_packet(origin, bytes, now);
  settle_input(now);
}

void Member::on_data(DataStatus facts, Now now) {
  const bool wanted = mf_state.wants_data() || facts.has_diverged != data_.has_diverged;
  const bool has_got_copy = data_.awaits_full_sync && facts.primary_link_up && self().is_replica();
  edit<InputFacts>({}).data = std::move(facts);
  recovery_log.on_data();
  following.note_data(now.mono);
  // Else the others take this replica for empty, or far behind, until its next heartbeat.
  if (has_got_copy && !data_.awaits_full_sync) heartbeats.broadcast_pong(now);
  if (!wanted) return;
  primary_handover.on_data(now);
  manual_failover.update(now);
  settle_input(now);
}

Effects Member::take_effects() {
  messages.before_take();
  Effects effects = outbox_.take();
  following.on_taken(effects);
  return effects;
}

void Member::on_saved(SaveTicket ticket, Now now) {
  if (outbox_.on_saved(ticket, now.mono) && open_slots.on_claims_saved()) heartbeats.show_open_slots(now);
  settle_input(now);
}

void Member::settle_input(Now now) {
  settle_membership(now);
  settle_record(now);
  settle_authority(now);
  settle_service(now);
  save_changes(now);
}

// Decides to which group and shard this node belongs, and so which record applies to it.
void Member::settle_membership(Now now) {
  membership.update(now);
  exchange.protect_former_shard(now);
  roles.follow_shard_id();
  forgetting.finish_deferred(now.mono);
}

void Member::settle_record(Now now) {
  // Find out which record is chosen, and whether this node is still its member.
  records.update();
  if (!records.is_in_use()) return;
  seal.update();
  proposals.update(now);
  quorum.update();
  policy.update();
  if (quorum.is_retired()) records.drop_unused_claims();

  // Take the role that the record gives this node, or propose to replace its primary.
  promotion.follow_record(now);
  own_claim.update();
  role_alignment.update(now);
  succession.update(now);
  guard.follow_record(now);

  // A new primary adds no member until its predecessor's lease is over, and its own lease needs all members.
  lease_grants.update(now.mono);
  port_check.update(in_sync.has_lost_members(), now);
  path_probes.update(now);
  in_sync.update(now);
  read_lease.update(now);
  sync_report.log_record(now);
}

// Spreads failures and promotions, and decides whether this primary may write, and with which dataset
// version. Open votes close first, because they keep answers from counting for the write lease.
void Member::settle_authority(Now now) {
  news.send_pfails(now);
  news.announce_primary(now);
  open_votes.close_decided();
  write_lease.update_lease(now);
  open_votes.log_wait(now);
  const bool is_data_unknown = shared_.ticks == 0 && data_.stamp.id.is_none();
  versions.update(data_.is_loading || is_data_unknown ? RecoveryProgress::kWaiting : guard.progress(),
                  now.mono);
}

// Tells the server whether to serve and from whom to replicate. A node that lacks the settings record must
// not start replicating.
void Member::settle_service(Now now) {
  service.refresh_state(now.mono);
  settings_exchange.update(now.mono);
  following.refresh_replication();
  if (guard_state.gives_data_to_primary() || succession.recovery() != nullptr)
    recovery_log.on_shard_recovers();
  recovery_log.set_proven(succession.is_proven());
  recovery_log.update(guard.progress());
  if (const NodeIndex source = recovery_log.take_source_to_ping(); !source.is_none())
    heartbeats.ping(source, now);
  if (open_slots.note_changes()) heartbeats.show_open_slots(now);
}

// This comes last, so that one save covers all changes of the input and releases the packets that announce
// them.
void Member::save_changes(Now now) {
  decisions.tell_decisions(now);
  failback.remember_handover(now.mono);
  const DurableState durable{voter_.current_epoch, voter_.last_vote_epoch, self().config_epoch,
                             self().slot_count, self().is_primary()};
  SKEIN_ASSERT(durable == durable_ || outbox_.last_barrier() != durable_barrier_);
  durable_ = durable;
  durable_barrier_ = outbox_.last_barrier();
  outbox_.begin_save(now.mono, [&] {
    open_slots.on_save_begins();
    return unsaved_state(now);
  });
}

UnsavedState Member::unsaved_state(Now now) const {
  UnsavedState unsaved{{topology_, voter_.current_epoch, voter_.last_vote_epoch, open_votes.all(),
                        write_lease.sure_epoch(), forming.memory(), failback.handed_over_to(),
                        records.saved(), marks.marks(), marks.is_unclaimed(), shared_.shard_id,
                        epochs.votes_to_save(), shared_.highest_generation},
                       {}};
  unsaved.state.sync.lineage = data_origin.lineage();
  unsaved.state.group = shared_.group;
  unsaved.state.exchange_partner = shared_.exchange_partner;
  unsaved.state.has_settings_file = settings_exchange.has_file();
  unsaved.state.has_protected_peers = shared_.has_protected_peers;
  unsaved.state.recovery_points = recovery_log.points();
  unsaved.lines.resize(topology_.index_limit());
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (node.in_handshake() || unverified.is_evictable(index)) return;
    unsaved.lines[index.value] = views.line_facts(index, now);
    if (const NodeId& shard = health_.at(index).last_shard;
        !shard.is_none() && (node.is_primary() || shard == shared_.own_shard_id()))
      unsaved.state.peer_shards.emplace_back(node.id, shard);
  });
  unsaved.state.was_replaced = failback.was_replaced();
  // A node that is not written must not be named as a primary either.
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (node.primary.is_none() || unsaved.lines[node.primary.value]) return;
    unsaved.state.topology.edit(index, [](Node& edited) { edited.primary = kNoNode; });
  });
  // After a handover this node still shows a primary, but comes back as the replica it has become.
  const NodeId& successor = mf_state.successor();
  if (const NodeIndex primary = successor.is_none() ? kNoNode : topology_.find(successor);
      !primary.is_none()) {
    unsaved.state.topology.edit(kSelf, [&](Node& node) {
      node.flags.clear(NodeFlag::kPrimary | NodeFlag::kMigrateTo).set(NodeFlag::kReplica);
      node.primary = primary;
    });
  }
  return unsaved;
}

}  // namespace skein::member
