// ClusterNode's face: every input and command goes to the member and ends settled.
#include <skein/cluster/node/node.h>

#include <skein/cluster/gossip/hosts.h>
#include <skein/cluster/node/rules/epochs.h>

#include <skein/doctor/condition.h>

#include "member.h"

namespace skein {

namespace {

// Commands change the state as packets do, so they end the same way.
template <typename Member, typename Outcome>
Outcome settled(Member& member, Now now, Outcome outcome) {
  member.settle_input(now);
  return outcome;
}

}  // namespace

ClusterNode::ClusterNode(NodeSettings settings, std::optional<SavedState> saved, Random random,
                         const SlotKeys& keys, Now now)
    : member_(std::make_unique<member::Member>(std::move(settings), std::move(saved), random, keys, now)) {}
ClusterNode::~ClusterNode() = default;
ClusterNode::ClusterNode(ClusterNode&&) noexcept = default;

void ClusterNode::on_tick(Now now) { member_->on_tick(now); }
void ClusterNode::on_wake(Now now) { member_->on_wake(now); }
void ClusterNode::on_link_up(LinkId link, Now now) { member_->on_link_up(link, now); }
void ClusterNode::on_link_down(LinkId link, Now now) { member_->on_link_down(link, now); }
void ClusterNode::on_packet(const PacketOrigin& origin, std::string_view bytes, Now now) {
  member_->on_packet(origin, bytes, now);
}
void ClusterNode::on_resolved(ResolvedName result) { member_->seeds.on_resolved(std::move(result)); }
void ClusterNode::on_saved(SaveTicket ticket, Now now) { member_->on_saved(ticket, now); }
void ClusterNode::on_settings(NodeSettings settings, Now now) {
  member_->on_settings(std::move(settings), now);
}
void ClusterNode::on_data(DataStatus facts, Now now) { member_->on_data(std::move(facts), now); }
void ClusterNode::publish(std::string_view channel, std::string_view message, Audience audience) {
  member_->messages.publish({channel, message}, audience);
}
void ClusterNode::set_hears_key_events(bool on) { member_->heartbeats.set_hears_key_events(on); }
bool ClusterNode::primary_tells_key_events() const { return member_->messages.primary_tells_key_events(); }
std::uint64_t ClusterNode::messages_dropped() const { return member_->messages.dropped(); }
bool ClusterNode::has_key_event_subscribers() const { return member_->messages.has_key_event_subscribers(); }
bool ClusterNode::wants_data() const { return member_->manual_failover.wants_data(); }
Effects ClusterNode::take_effects() { return member_->take_effects(); }

Result<void> ClusterNode::meet(Args args, Now now, std::string_view port_kind) {
  return settled(*member_, now, member_->commands.meet(args, now, port_kind));
}
Result<void> ClusterNode::add_slots(Args slots, Now now) {
  return settled(*member_, now, member_->commands.edit_slots(member::Commands::SlotEdit::kAdd, slots));
}
Result<void> ClusterNode::add_slot_ranges(Args pairs, Now now) {
  return settled(*member_, now, member_->commands.edit_slot_ranges(member::Commands::SlotEdit::kAdd, pairs));
}
Result<void> ClusterNode::del_slots(Args slots, Now now) {
  return settled(*member_, now, member_->commands.edit_slots(member::Commands::SlotEdit::kDelete, slots));
}
Result<void> ClusterNode::del_slot_ranges(Args pairs, Now now) {
  return settled(*member_, now,
                 member_->commands.edit_slot_ranges(member::Commands::SlotEdit::kDelete, pairs));
}
Result<void> ClusterNode::flush_slots(Now now) {
  return settled(*member_, now, member_->commands.flush_slots());
}
Result<void> ClusterNode::set_slot(Args args, Now now) {
  return settled(*member_, now, member_->commands.set_slot(args, now));
}
void ClusterNode::follow_set_slot(Args args) { member_->commands.follow_set_slot(args); }
void ClusterNode::follow_move(const AtomicMove& move) { member_->moves.note_told_move(move); }
void ClusterNode::forget_followed_moves() { member_->moves.forget_told_slots(); }
bool ClusterNode::replicas_want_set_slot() const { return member_->commands.replicas_want_set_slot(); }
Result<void> ClusterNode::replicate(std::string_view id, Now now) {
  return settled(*member_, now, member_->commands.replicate(id, now));
}
Result<void> ClusterNode::forget(std::string_view id, Now now) {
  return settled(*member_, now, member_->commands.forget(id, now));
}
Result<void> ClusterNode::reset(Args args, Now now) {
  return settled(*member_, now, member_->commands.reset(args, now));
}
Result<void> ClusterNode::set_config_epoch(std::string_view epoch, Now now) {
  return settled(*member_, now, member_->commands.set_config_epoch(epoch));
}
Result<std::string> ClusterNode::bump_epoch(Now now) {
  return settled(*member_, now, member_->commands.bump_epoch());
}
Result<void> ClusterNode::failover(Args options, Now now) {
  if (group_state() != GroupState::kMember) return member::not_in_group();
  return settled(*member_, now, member_->manual_failover.failover(options, now));
}
std::optional<Result<void>> ClusterNode::dissolve(Now now) {
  return settled(*member_, now, member_->membership.dissolve(now));
}
GroupState ClusterNode::group_state() const { return member_->knowledge().group_state; }
const std::optional<ServerAddress>& ClusterNode::last_group_primary() const {
  return member_->knowledge().group.last_primary;
}
NodeId ClusterNode::adopted_primary() const {
  const forming::Plan& plan = member_->forming.memory().plan();
  return plan.is_adoption() ? plan.nodes.front().id : NodeId{};
}
void ClusterNode::forget_last_group_primary() { member_->membership.forget_last_primary(); }
bool ClusterNode::has_joined() const { return member_->forming.has_joined(); }
bool ClusterNode::expects_replica(MonoTime now, bool relies_on_rdb) const {
  return member_->spare_search.expects_replica(now, relies_on_rdb);
}
bool ClusterNode::awaits_replacement(MonoTime now) const {
  return member_->spare_search.awaits_replacement(now);
}
bool ClusterNode::has_just_replaced_stopped_primary() const {
  return member_->spare_search.has_just_replaced_stopped_primary();
}
void ClusterNode::start_spare_search(Now now, bool relies_on_rdb) {
  member_->spare_search.start(now, relies_on_rdb);
}
void ClusterNode::stop_spare_search() { member_->spare_search.stop(); }
BootstrapOutcome ClusterNode::bootstrap(const BootstrapRequest& order, Now now) {
  return settled(*member_, now, member_->forming.bootstrap(order, now));
}
void ClusterNode::begin_handover(Now now, std::span<const AcknowledgedOffset> replicas) {
  member_->manual_failover.begin_handover(now, replicas);
  member_->settle_input(now);
}
void ClusterNode::abandon_handover(Now now) {
  member_->manual_failover.abandon_handover(now);
  member_->settle_input(now);
}
void ClusterNode::hold_back_without_data(Now now) {
  member_->guard.begin(std::nullopt, now);
  member_->settle_input(now);
}
void ClusterNode::compare_data(const DataPosition& place, Now now) {
  member_->guard.begin(place, now);
  member_->settle_input(now);
}
bool ClusterNode::refuses_replicas() const {
  // A replica that is catching up with a new generation would send its older data under the new ID.
  const DataStatus& data = member_->knowledge().data;
  const bool is_catching_up = data.is_replicating && data.primary_link_up && !data.has_diverged &&
                              data.stamp.id != data.replication_id;
  return is_catching_up || member_->guard.refuses_replicas() || member_->records.is_fenced() ||
         member_->versions.refuses_replicas() || member_->following.is_demotion_pending();
}
void ClusterNode::on_sync_request(const DataPosition& position, Now now) {
  member_->versions.hear(position.history);
  member_->guard.on_sync_request(position, now);
  member_->settle_input(now);
}
const std::optional<IdGrant>& ClusterNode::id_grant() const { return member_->versions.grant(); }
RecoveryPoints ClusterNode::recovery_points() const { return member_->recovery_log.points(); }
bool ClusterNode::is_data_held_elsewhere() const { return member_->recovery_log.is_data_held_elsewhere(); }
void ClusterNode::follow_recovery_points(RecoveryPoints points) {
  member_->recovery_log.replace(std::move(points));
}
const NodeId& ClusterNode::shard_id() const { return member_->heartbeats.own_shard_id(); }
bool ClusterNode::is_yielding() const { return member_->mf_state.is_yielding(); }
bool ClusterNode::may_assign_slots(bool holds_lease, MonoTime now) const {
  return member_->write_lease.may_assign_slots(holds_lease, now);
}
bool ClusterNode::prepare_epoch_bump() {
  return !needs_new_epoch(topology(), current_epoch()) || member_->epochs.prepare_unvoted_epoch();
}
MonoTime ClusterNode::write_lease_end() const { return member_->write_lease.write_lease_end(); }
LeaseFigures ClusterNode::lease_figures() const { return member_->knowledge().lease.figures(); }
std::string_view ClusterNode::failback_state() const { return member_->failback.state_name(); }
std::string_view ClusterNode::replica_exchange_state() const { return member_->exchange.state_name(); }
bool ClusterNode::may_owe_replica() const {
  return member_->exchange.has_lender() && topology().replicas_of(kSelf).size() > 1;
}
std::string ClusterNode::forming_wait() const {
  const auto& obstacle = member_->forming.obstacle();
  return obstacle ? obstacle->reason : "";
}
std::size_t ClusterNode::count_inbound_only_peers() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(member_->knowledge().links, &member::NodeLinks::sends_inbound));
}
std::uint64_t ClusterNode::lease_renewals() const { return member_->knowledge().lease.renewals(); }
bool ClusterNode::is_holding_back() const {
  return member_->guard_state.is_active() || member_->in_sync.refuses_clients(member_->knowledge().last_tick);
}
std::string_view ClusterNode::restart_guard_state() const {
  if (member_->guard_state.is_active()) return "waiting-for-replica";
  return member_->guard_state.refuses_clients() ? "comparing" : "inactive";
}
std::string_view ClusterNode::recovery_state() const {
  if (const RecoveryDecision* decision = member_->succession.recovery()) return decision->state_name();
  return member_->guard.state_name();
}
bool ClusterNode::awaits_epoch() const { return member_->epochs.awaits_epoch(); }
bool ClusterNode::gives_data_to_primary() const {
  return member_->guard_state.gives_data_to_primary() || member_->succession.gives_data_to_primary();
}

bool ClusterNode::uses_sync_replication() const { return member_->records.is_in_use(); }

CommitState ClusterNode::commit(std::span<const ReplicaAck> links, std::optional<ReplOffset> end,
                                MonoTime now) {
  return member_->in_sync.commit(links, end, now);
}

ReadLeaseStatus ClusterNode::read_lease() const { return member_->read_lease.status(); }

ReadVerdict ClusterNode::admit_command(MonoTime arrived, Now now) {
  if (member_->in_sync.on_command()) member_->settle_input(now);
  return member_->read_lease.admit(arrived, now);
}

bool ClusterNode::accepts_replica(const SyncToken& token) const { return member_->succession.accepts(token); }

SyncInfo ClusterNode::sync_info() const { return member_->sync_report.info(); }

QuorumInfo ClusterNode::quorum_info() const { return member_->sync_report.quorum_info(); }
bool ClusterNode::is_cut_off() const { return member_->quorum.is_cut_off(); }
ClaimStatus ClusterNode::claim_status() const {
  if (!topology().self().is_primary() || member_->records.is_fenced() || is_cut_off())
    return ClaimStatus::kUnknown;
  // The operator goes on to other nodes, so the reply must not overtake the announcement.
  const bool is_unsent = member_->records.has_claim() && is_saving();
  return member_->own_claim.is_recorded() && !is_unsent ? ClaimStatus::kRecorded : ClaimStatus::kPending;
}
bool ClusterNode::is_needed_as_acceptor() const { return !member_->records.find_dependents().empty(); }

void ClusterNode::on_seal_loaded(const Result<std::optional<insync::Seal>>& loaded) {
  member_->records.on_seal_loaded(loaded);
}

std::optional<insync::SealWrite> ClusterNode::update_seal(const insync::SealStatus& status, MonoTime now) {
  return member_->records.update_seal(status, now);
}

void ClusterNode::on_seal_written(const Result<void>& outcome, MonoTime now) {
  member_->records.on_seal_written(outcome, now);
}

const insync::SealMachine& ClusterNode::seal() const { return member_->records.seal(); }

std::optional<insync::Seal> ClusterNode::final_seal(const DataStamp& data) const {
  const auto version = insync::version_to_seal(data);
  if (!version || !member_->records.is_member()) return std::nullopt;
  return insync::Seal{member_->records.me().incarnation, *version};
}

const insync::Record* ClusterNode::shard_record() const { return member_->records.newest(); }

const insync::Record* ClusterNode::shard_record(const NodeId& node) const {
  return member_->records.record_of(node);
}

insync::Member ClusterNode::sync_identity() const { return member_->records.me(); }

DiscoveryState ClusterNode::discovery_state() const {
  const NodeIndex primary = topology().owner(Slot{0});
  if (primary.is_none() || !topology().node(primary).address.is_known()) return DiscoveryState::kNoGroup;
  return is_cut_off() ? DiscoveryState::kCutOff : DiscoveryState::kOpen;
}

GroupView ClusterNode::group_view(ClientLink client, MonoTime now) const {
  return member_->group_discovery.view(client, now);
}

Result<void> ClusterNode::request_group_failover(Now now) {
  auto requested = member_->group_discovery.request_failover(now);
  member_->settle_input(now);
  return requested;
}

SlotMigrator& ClusterNode::migrator() { return member_->migration_jobs; }
const SlotMigrator& ClusterNode::migrator() const { return member_->migration_jobs; }

std::vector<MigrationStep> ClusterNode::advance_migration(const MigrationOwnerStatus& status, Now now) {
  std::vector<MigrationStep> steps = member_->migration_jobs.advance(status, now);
  if (member_->knowledge().outbox.is_save_due()) member_->settle_input(now);
  return steps;
}

settings_record::Machine& ClusterNode::settings_machine() { return member_->settings_exchange.machine(); }
bool ClusterNode::has_settings_file() const { return member_->settings_exchange.has_file(); }
void ClusterNode::on_settings_loaded(const settings_record::State& state, Now now) {
  if (state.is_empty()) return;
  member_->settings_exchange.on_loaded(state);
  advance_settings(now);
}
std::optional<settings_record::State> ClusterNode::take_settings_save() {
  return member_->settings_exchange.take_save();
}
void ClusterNode::on_settings_saved(Now now) {
  member_->settings_exchange.on_file_saved();
  advance_settings(now);
}
std::uint64_t ClusterNode::submit_settings(bool is_takeover, Now now) {
  return member_->settings_exchange.submit(is_takeover, now.mono);
}
void ClusterNode::advance_settings(Now now) {
  member_->settings_exchange.on_input();
  member_->settle_input(now);
}
std::uint64_t ClusterNode::settings_version() const {
  return member_->settings_exchange.machine().store().status().applied.version;
}
bool ClusterNode::is_behind_in_settings() const { return member_->settings_exchange.machine().is_behind(); }

void ClusterNode::set_fingerprint(const Fingerprint& own, MonoTime now) { member_->drift.set_own(own, now); }
void ClusterNode::set_plain_passwords(const NodeId& node, std::uint32_t hash) {
  member_->drift.set_plain_passwords(node, hash);
}
const KnownFingerprint& ClusterNode::fingerprint(const NodeId& node) const { return member_->drift.of(node); }
PeerLogins ClusterNode::compare_logins(const Fingerprint& own) const {
  return member_->drift.compare_logins(own);
}
std::string ClusterNode::describe_drift(const NodeId& target, const NodeId& source) const {
  return member_->drift.describe(target, source);
}

DoctorReport ClusterNode::doctor_report(Now now) const {
  return member_->examination.doctor_report(now.mono);
}
void ClusterNode::announce_fault(const Diagnosis* fault) { member_->outages.set_own_fault(fault); }
ShardOutages ClusterNode::shard_outages(MonoTime now) const {
  return member_->examination.shard_outages(now);
}
std::string ClusterNode::doctor_text(Now now) const {
  return format_report(diagnose({}, doctor_report(now)));
}
UnsavedState ClusterNode::unsaved_state(Now now) const { return member_->unsaved_state(now); }
void ClusterNode::save_config(Now now) {
  member_->save_config();
  member_->settle_input(now);
}
Result<std::int64_t> ClusterNode::count_failure_reports(std::string_view id, Now now) {
  return member_->commands.count_failure_reports(id, now);
}
Result<std::vector<std::string>> ClusterNode::replicas(std::string_view id, Now now,
                                                       ClientLink client) const {
  return member_->commands.replicas(id, now, client);
}

std::string ClusterNode::nodes_text(Now now, ClientLink client) const {
  return member_->views.nodes_text(now, client);
}
std::vector<SlotsEntry> ClusterNode::slots_view(ClientLink client) const {
  return member_->views.slots_view(client);
}
std::string ClusterNode::slots_view_version() const { return member_->views.slots_view_version(); }
std::vector<Shard> ClusterNode::shards_view(ClientLink client) const {
  return member_->views.shards_view(client);
}
std::vector<LinkView> ClusterNode::links_view(Now now) const { return member_->views.links_view(now); }
ClusterInfo ClusterNode::info() const { return member_->views.info(); }

const Topology& ClusterNode::topology() const { return member_->knowledge().topology(); }
ClusterState ClusterNode::state() const { return member_->knowledge().state; }
Epoch ClusterNode::current_epoch() const { return member_->knowledge().voter().current_epoch; }
Epoch ClusterNode::last_vote_epoch() const { return member_->knowledge().voter().last_vote_epoch; }
bool ClusterNode::is_saving() const { return member_->knowledge().outbox.is_waiting(); }
std::vector<Location> ClusterNode::locations() const {
  return HostNames(topology(), member_->knowledge().health).locations();
}
bool ClusterNode::is_hearsay(NodeIndex index) const { return member_->knowledge().health.at(index).hearsay; }
std::vector<NodeIndex> ClusterNode::primaries_with_functions() const {
  return find_primaries_with_functions(topology(), member_->knowledge().health);
}
std::uint64_t ClusterNode::refused_packets() const { return member_->packets.refused(); }
const NodeSettings& ClusterNode::settings() const { return member_->knowledge().settings; }

}  // namespace skein
