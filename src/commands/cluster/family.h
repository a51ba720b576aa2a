// The CLUSTER family, spread over several sources: members of the cluster, slots, views.
#pragma once

#include <skein/cluster/node/node.h>
#include <skein/command/audit.h>
#include <skein/command/call.h>
#include <skein/command/node_facts.h>
#include <skein/command/table/spec.h>
#include <skein/services/cluster_actions.h>
#include <skein/services/replication_actions.h>
#include <skein/services/services.h>

namespace skein {

// `on_bus` hands the command to the node of a cluster or a replica group, and refuses it on other servers.
using ClusterBody = void (*)(Call&, ClusterNode&);
template <ClusterBody kBody>
void on_bus(Call& call) {
  if (ClusterNode* member = services_of(call).cluster; member != nullptr) {
    kBody(call, *member);
  } else {
    call.reply.error(errors::kClusterDisabled);
  }
}

// `on_member` also refuses the command in a replica group. Some clients take any other answer for a cluster.
template <ClusterBody kBody>
void on_member(Call& call) {
  if (!shows_cluster(services_of(call))) return call.reply.error(errors::kClusterDisabled);
  kBody(call, *services_of(call).cluster);
}

// The member that is to note a word of the primary's. Null for one in an append-only file, which is stale
// news.
[[nodiscard]] inline ClusterNode* following_member(Call& call) {
  return (call.node.facts.gates & gate::kLoading) != 0 || !shows_cluster(services_of(call))
             ? nullptr
             : services_of(call).cluster;
}

// The arguments behind the subcommand's name.
[[nodiscard]] inline OperatorCommands::Args own_arguments(const Call& call) {
  return call.arguments.subspan(2);
}

// Answers once what the member decided has been carried out. `answer` writes the reply of a success.
template <typename Value, typename Answer>
void answer_carried_out(Call& call, const Result<Value>& result, Answer&& answer) {
  if (!result) {
    call.reply.error(result.error().message());
  } else if (!services_of(call).cluster_actions->is_saved()) {
    // The change is made and goes on being tried; but OK would promise more than the disk holds.
    audit_now(call);
    call.reply.error("ERR error saving the cluster node config: see the log");
  } else {
    answer();
  }
}
// Has what the member decided carried out, and saved; then answers.
template <typename Value, typename Answer>
void conclude(Call& call, const Result<Value>& result, Answer&& answer) {
  services_of(call).cluster_actions->carry_out_command();
  answer_carried_out(call, result, answer);
}
inline void conclude(Call& call, const Result<void>& result) {
  conclude(call, result, [&] { call.reply.ok(); });
}

// A call that claims slots, or claims them anew with a later epoch, waits as a write does while this primary
// may have been replaced, and while a replica takes over: the epoch would win over that of the election.
[[nodiscard]] inline bool waits_in_doubt(Call& call, ClusterNode& member, bool bumps_epoch) {
  const bool holds_lease = (call.node.facts.gates & gate::kLease) == 0;
  if (call.origin != CallOrigin::kClient) return false;
  if (!member.commands.may_assign_slots(holds_lease, call.now.mono)) {
    call.suspend(member.is_yielding() ? SuspendReason::kPaused : SuspendReason::kNoLease);
    return true;
  }
  if (!bumps_epoch || member.commands.prepare_epoch_bump()) return false;
  call.suspend(SuspendReason::kEpoch);
  return true;
}

// With `cluster-quorum nodes`, holds the reply until the command's change to the slots or the epoch is
// recorded.
inline void hold_for_claim(Call& call) {
  if (call.origin == CallOrigin::kPrimary || call.session.peer() == nullptr) return;
  if (services_of(call).cluster->commands.claim_status() == ClaimStatus::kPending)
    services_of(call).replication.hold_for_claim(call.session);
}

// Blocks the command and returns true while the passwords of other nodes are being compared.
[[nodiscard]] bool waits_for_password_hashes(Call& call);

// More arguments than any form of the subcommand has.
void refuse_extra_arguments(Call& call);

// cluster_slots.cc
extern const CommandSpec kClusterAddslots;
extern const CommandSpec kClusterAddslotsrange;
extern const CommandSpec kClusterCountkeysinslot;
extern const CommandSpec kClusterDelslots;
extern const CommandSpec kClusterDelslotsrange;
extern const CommandSpec kClusterFlushslots;
extern const CommandSpec kClusterGetkeysinslot;
extern const CommandSpec kClusterKeyslot;
extern const CommandSpec kClusterSetslot;
// bootstrap.cc
extern const CommandSpec kClusterBootstrap;
extern const CommandSpec kClusterDissolve;
// cluster_members.cc
extern const CommandSpec kClusterBumpepoch;
extern const CommandSpec kClusterCountFailureReports;
extern const CommandSpec kClusterFailover;
extern const CommandSpec kClusterForget;
extern const CommandSpec kClusterMeet;
extern const CommandSpec kClusterReplicate;
extern const CommandSpec kClusterReset;
extern const CommandSpec kClusterSaveconfig;
extern const CommandSpec kClusterSetConfigEpoch;
// resharding.cc
extern const CommandSpec kClusterCancelslotmigrations;
extern const CommandSpec kClusterDrain;
extern const CommandSpec kClusterGetslotmigrations;
extern const CommandSpec kClusterMigrateslots;
extern const CommandSpec kClusterRebalance;
extern const CommandSpec kClusterSyncslots;
// atomic_migration.cc
extern const CommandSpec kClusterFlushslot;
extern const CommandSpec kClusterSyncslotsInStream;
extern const CommandSpec kTrimslots;
// cluster_doctor.cc
extern const CommandSpec kClusterDoctor;
extern const CommandSpec kClusterSummary;
// settings.cc
extern const CommandSpec kClusterApply;
extern const CommandSpec kClusterSettings;
// slot_stats.cc
extern const CommandSpec kClusterSlotStats;
// cluster_views.cc
extern const CommandSpec kClusterInfo;
extern const CommandSpec kClusterLinks;
extern const CommandSpec kClusterMyid;
extern const CommandSpec kClusterMyshardid;
extern const CommandSpec kClusterNodes;
extern const CommandSpec kClusterReplicas;
extern const CommandSpec kClusterShards;
extern const CommandSpec kClusterSlaves;
extern const CommandSpec kClusterSlots;

// Of the subcommands that change the cluster.
inline constexpr std::uint32_t kEditFlags = flag::kAdmin | flag::kStale | flag::kNoAsyncLoading;

inline constexpr ArgSpec kNodeIdArg[] = {{.name = "node-id"}};

}  // namespace skein
