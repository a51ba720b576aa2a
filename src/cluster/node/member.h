// The inside of ClusterNode: its parts, and the order in which they get an input. Every input ends with
// `settle_input`.
//
// No part knows the Member. A part is given those that it calls, and they stand before it in the list below.
#pragma once

#include <optional>
#include <tuple>

#include "commands/failover_command.h"
#include "commands/node_commands.h"
#include "commands/slot_commands.h"
#include "diagnosis/examination.h"
#include "diagnosis/node_findings.h"
#include "diagnosis/outages.h"
#include "diagnosis/sync_report.h"
#include "elections/confirmations.h"
#include "elections/elections.h"
#include "elections/roles.h"
#include "elections/urgent_gossip.h"
#include "elections/votes.h"
#include "failover/claims.h"
#include "failover/failback.h"
#include "failover/group_discovery.h"
#include "failover/manual_failover.h"
#include "failover/primary_handover.h"
#include "failover/promotion.h"
#include "failover/replica_migration.h"
#include "failover/role_checker.h"
#include "failover/shard_watch.h"
#include "failover/state_tracker.h"
#include "failover/sync_exits.h"
#include "failover/sync_source.h"
#include "failover/write_lease.h"
#include "group_membership.h"
#include "links/heartbeats.h"
#include "links/links.h"
#include "links/own_address.h"
#include "links/pubsub_relay.h"
#include "links/unverified_nodes.h"
#include "members/addresses.h"
#include "members/departure.h"
#include "members/discovery.h"
#include "members/failure_detector.h"
#include "members/forgetting.h"
#include "members/forming.h"
#include "members/handshake_places.h"
#include "members/name_search.h"
#include "members/removal.h"
#include "members/removal_check.h"
#include "members/seeds.h"
#include "members/spare_search.h"
#include "migration/migration_jobs.h"
#include "migration/slot_transfer.h"
#include "packets.h"
#include "placement/node_replacement.h"
#include "placement/replica_exchange.h"
#include "restart_guard/restart_guard.h"
#include "settings/drift.h"
#include "settings/settings_exchange.h"
#include "slots/owners.h"
#include "slots/slot_moves.h"
#include "state/bans.h"
#include "state/data_origin.h"
#include "state/datasets.h"
#include "state/decisions.h"
#include "state/epochs.h"
#include "state/guard_state.h"
#include "state/manual_failover_state.h"
#include "state/mark_store.h"
#include "state/member_part.h"
#include "state/node_editor.h"
#include "state/node_quorum.h"
#include "state/open_slots.h"
#include "state/open_votes.h"
#include "state/own_claim.h"
#include "state/own_seal.h"
#include "state/peer_reports.h"
#include "state/record_votes.h"
#include "state/recovery_log.h"
#include "state/sync_messages.h"
#include "state/sync_policy.h"
#include "state/versions.h"
#include "state/views.h"
#include "state/vote_release.h"
#include "sync/candidates.h"
#include "sync/guarantee_watch.h"
#include "sync/path_check.h"
#include "sync/path_probes.h"
#include "sync/port_check.h"
#include "sync/role_alignment.h"
#include "sync/sickness_watch.h"

namespace skein::member {

// This base class constructs the shared state before the components that refer to it.
struct KnowledgeOwner {
  SharedState owned;
};

class Member final : private KnowledgeOwner, public Part {
 public:
  Member(NodeSettings settings, std::optional<SavedState> saved, Random random, const SlotKeys& keys,
         Now now);

  void on_tick(Now now);
  void on_wake(Now now);
  void on_link_up(LinkId link, Now now);
  void on_link_down(LinkId link, Now now);
  void on_packet(const PacketOrigin& origin, std::string_view bytes, Now now);
  void on_saved(SaveTicket ticket, Now now);
  void on_settings(NodeSettings settings, Now now);
  void on_data(DataStatus facts, Now now);
  // Every input ends with it, and every command, whatever came out: state, replication target, save.
  void settle_input(Now now);
  // Ends a command's input, and returns its outcome.
  template <typename Outcome>
  Outcome settled(Now now, Outcome outcome) {
    settle_input(now);
    return outcome;
  }
  Effects take_effects();
  void save_config() { save_lazily(); }

  [[nodiscard]] UnsavedState unsaved_state(Now now) const;
  [[nodiscard]] const Knowledge& knowledge() const { return shared_; }
  [[nodiscard]] const PeerTables& tables() const { return tables_; }
  [[nodiscard]] const Lease& lease() const { return lease_; }
  [[nodiscard]] const Outbox& outbox() const { return outbox_; }

  Bans bans;
  HandshakePlaces places;  // of handshakes that strangers have begun

  OpenSlots open_slots{owned};
  MarkStore marks{owned};
  NodeEditor rows{owned};
  ManualFailoverState mf_state{owned};
  Views views{owned};
  PeerReports reports{owned};
  DataOrigin data_origin{owned};
  ShardRecords records{owned, {data_origin, reports}};
  OwnSeal seal{owned, {records}};
  RecordVotes record_votes{owned, {records, reports}};
  NodeQuorum quorum{owned, {records, reports}};
  SyncPolicy policy{owned, {mf_state, quorum, records, reports}};
  SyncMessages sync_messages{owned, {mf_state, record_votes, records, reports, seal, policy}};
  VoteRelease vote_release{owned, {records, reports}};
  OwnClaim own_claim{owned, {records}};
  Versions versions{owned, {records}};
  RecoveryLog recovery_log{owned, {versions}};
  GuardState guard_state{owned, {versions}};
  Datasets datasets{owned, {guard_state, mf_state, marks, recovery_log, versions}};
  Decisions decisions{owned, {open_slots}};
  Epochs epochs{owned, {mf_state, own_claim}};
  OwnAddress own_address{owned, {rows}};
  Links bus_links{owned, {own_address, rows}};
  OpenVotes open_votes{owned, {decisions}};
  Addresses addresses{owned, {bus_links, decisions, own_address, rows}};
  UnverifiedNodes unverified{owned, {bus_links}};
  Heartbeats heartbeats{owned,
                        {bans, guard_state, open_slots, open_votes, own_address, mf_state, records, marks,
                         datasets, sync_messages, vote_release}};
  ShardWatch shard_watch{owned, {heartbeats, records, reports, policy}};
  Proposals proposals{owned, {heartbeats, records, quorum, record_votes, reports, vote_release, policy}};
  LeaseGrants lease_grants{owned, {records, record_votes, reports}};
  PortCheck port_check{owned, {proposals, records, reports}};
  PathCheck path_check{owned, {proposals, records, reports}};
  PathProbes path_probes{owned, {proposals, reports}};
  SicknessWatch sickness_watch{owned,
                               {decisions, path_check, port_check, proposals, quorum, records, reports}};
  InSyncSet in_sync{owned,
                    {mf_state, proposals, records, marks, lease_grants, own_claim, quorum, data_origin,
                     reports, seal, sickness_watch, path_check, policy}};
  GuaranteeWatch guarantees{owned, {in_sync, policy, records, reports}};
  ReadLease read_lease{owned, {lease_grants, heartbeats, in_sync, mf_state, records, record_votes, reports}};
  PubSubRelay messages{owned, {heartbeats, mf_state}};
  SettingsExchange settings_exchange{owned, {heartbeats}};
  Drift drift{owned, {heartbeats}};
  NameSearch name_search{owned, {addresses, bus_links}};
  Seeds seeds{owned, {addresses, bus_links}};
  SpareSearch spare_search{owned, {heartbeats}};
  RemovalCheck removal_check{owned, {heartbeats}};
  Owners owners{owned, {decisions, unverified, own_claim, records}};
  Votes votes{owned, {guard_state, decisions, epochs, heartbeats, open_votes, mf_state, records}};
  Confirmations confirmations{owned, {guard_state, decisions, epochs, heartbeats, mf_state, records, votes}};
  SlotMoves moves{owned, {decisions, heartbeats, open_slots, owners, marks}};
  RestartGuard guard{owned,
                     {bus_links, guard_state, decisions, heartbeats, moves, mf_state, records, versions,
                      recovery_log, data_origin}};
  Elections elections{owned, {decisions, epochs, heartbeats, moves, mf_state, records, datasets}};
  RoleChecker role_checker{owned, {guard_state, elections, heartbeats, mf_state}};
  UrgentGossip news{owned, {elections, heartbeats, quorum}};
  StateTracker service{owned, {guard_state, in_sync, versions, quorum}};
  Roles roles{owned, {elections, unverified, moves, news, open_slots, owners, mf_state, guard_state}};
  Candidates candidates{owned,
                        {bans, data_origin, guard_state, moves, own_claim, records, reports, seal, versions,
                         policy}};
  RoleAlignment role_alignment{owned, {candidates, decisions, elections, mf_state, owners, records, roles}};
  Succession succession{owned,
                        {decisions, mf_state, proposals, records, own_claim, quorum, candidates, data_origin,
                         reports, seal, sickness_watch, policy}};
  WriteLease write_lease{owned,
                         {bus_links, guard_state, confirmations, decisions, epochs, heartbeats, role_checker,
                          service, mf_state, records}};
  SyncExits sync_exits{owned,
                       {confirmations, datasets, decisions, guard, mf_state, policy, proposals, records,
                        reports, succession, write_lease}};
  SyncReport sync_report{owned,
                         {decisions, in_sync, read_lease, proposals, records, succession, quorum, candidates,
                          reports, seal, vote_release, path_check, policy, sync_exits, guarantees}};
  Claims claims{owned,
                {guard_state, epochs, heartbeats, moves, owners, roles, mf_state, write_lease, marks, records,
                 guard}};
  SyncSource following{owned,
                       {guard, guard_state, mf_state, views, write_lease, records, succession, data_origin,
                        reports}};
  ReplicaMigration migration{owned, {decisions, roles, records}};
  Promotion promotion{owned,
                      {elections, epochs, following, heartbeats, moves, owners, roles, service, mf_state,
                       marks, own_claim, records}};
  Removal removal{owned,
                  {bus_links, decisions, epochs, unverified, role_checker, messages, open_votes, places,
                   roles, rows}};
  Discovery discovery{owned,
                      {addresses, bans, bus_links, decisions, unverified, heartbeats, places, removal, rows}};
  Forming forming{owned,
                  {decisions, epochs, discovery, owners, roles, seeds, removal_check, bus_links, rows, guard,
                   versions, quorum, role_checker, heartbeats}};
  SlotTransfer transfer{owned,
                        {decisions, epochs, heartbeats, in_sync, marks, owners, guard, roles, records,
                         write_lease, own_claim, quorum}};
  MigrationJobs migration_jobs{owned, {decisions, transfer, mf_state, marks, moves, following}};
  ReplicaExchange exchange{owned,
                           {decisions, forming, heartbeats, in_sync, mf_state, migration_jobs, roles,
                            records}};
  Outages outages{owned, {heartbeats, proposals, records, sync_report, quorum}};
  Examination examination{owned,
                          {guard, guard_state, decisions, forming, sync_report, removal_check, quorum,
                           exchange, datasets}};
  ManualFailover manual_failover{owned,
                                 {guard_state, decisions, elections, heartbeats, mf_state, datasets,
                                  bus_links}};
  PrimaryHandover primary_handover{owned,
                                   {datasets, decisions, guard, guard_state, heartbeats, in_sync, mf_state,
                                    roles, write_lease, reports, policy}};
  FailoverCommand failover_command{owned,
                                   {datasets, decisions, elections, epochs, guard, guard_state, in_sync,
                                    manual_failover, mf_state, own_claim, promotion, records, sync_exits}};
  Failback failback{owned, {decisions, heartbeats, mf_state, manual_failover, records, reports}};
  Forgetting forgetting{owned, {bans, decisions, heartbeats, discovery, removal, quorum, records}};
  Departure departure{owned,
                      {decisions, epochs, following, forgetting, forming, marks, owners, records,
                       recovery_log, roles, rows, versions, drift, settings_exchange}};
  SlotCommands slot_commands{owned,
                             {decisions, epochs, forgetting, heartbeats, marks, moves, own_claim, owners,
                              quorum, roles, unverified, service}};
  NodeCommands node_commands{owned, {bans, departure, discovery, forgetting, roles, views}};
  GroupMembership membership{owned,
                             {bus_links, decisions, forming, heartbeats, mf_state, records, seeds,
                              departure}};
  RollCall roll_call{owned, {datasets, records, reports, seeds}};
  NodeReplacement replacement{owned,
                              {bans, decisions, departure, discovery, epochs, failover_command, forgetting,
                               forming, heartbeats, mf_state, owners, quorum, records, removal, removal_check,
                               roll_call, seeds}};
  NodeFindings findings{owned,
                        {decisions, drift, examination, forming, migration_jobs, outages, removal_check,
                         settings_exchange, spare_search, sync_report, transfer, reports, replacement,
                         marks}};
  GroupDiscovery group_discovery{owned, {decisions, heartbeats, mf_state, manual_failover, records, reports}};
  FailureDetector detector{owned,
                           {bus_links, heartbeats, discovery, news, rows, write_lease, quorum, records,
                            reports}};
  Packets packets{owned, {bus_links, decisions, epochs, unverified, views, detector, quorum}};

 private:
  void resume(const SavedState& saved, MonoTime now);

  // The phases of a tick, in order.
  void detect_failures(Now now);
  void find_members(Now now);
  void advance_failovers(Now now);
  void do_housekeeping(Now now);
  void retry_sync_requests(Now now);
  // The phases that end every input, in order. Each uses the results of the earlier ones.
  void settle_membership(Now now);
  void settle_record(Now now);
  void settle_authority(Now now);
  void settle_service(Now now);
  void save_changes(Now now);

  void register_packet_handlers();
  void answer_ping(Arrival& arrival);
  bool on_outbound_reply(Arrival& arrival);
  void on_gossip(const Arrival& arrival);
  void on_vote_request(const Arrival& arrival);
  void on_vote(const Arrival& arrival);

  // This node's epochs, slot count and role after the previous input, and the last barrier at that time. An
  // input that changes one of them must mark a new barrier, or the node could announce it before it is saved.
  using DurableState = std::tuple<Epoch, Epoch, Epoch, std::size_t, bool>;
  DurableState durable_;
  std::optional<std::uint64_t> durable_barrier_;
};

}  // namespace skein::member
