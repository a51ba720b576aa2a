// CLUSTER subcommands about members: who belongs to the cluster, in which role and epoch.
#include "family.h"

#include <skein/command/table/grammar.h>
#include <skein/services/replication_actions.h>

namespace skein {

namespace {

void bumpepoch(Call& call, ClusterNode& member) {
  if (waits_in_doubt(call, member, true)) return;
  const auto bumped = member.commands.bump_epoch(call.now);
  // redis-cli --cluster fix sends this for every slot. Without a new epoch, the journal covers those slots.
  ClusterActions& actions = *services_of(call).cluster_actions;
  bumped && bumped->starts_with("STILL") ? actions.carry_out_slot_move() : actions.carry_out_command();
  answer_carried_out(call, bumped, [&] { call.reply.status(*bumped); });
  if (bumped) hold_for_claim(call);
}

void count_failure_reports(Call& call, ClusterNode& member) {
  const auto count = member.commands.count_failure_reports(call.arg(2), call.now);
  if (count) {
    call.reply.integer(*count);
  } else {
    call.reply.error(count.error().message());
  }
}

void failover(Call& call, ClusterNode& member) {
  if (call.size() > 3) {
    refuse_extra_arguments(call);
    return;
  }
  const auto accepted = member.commands.failover(own_arguments(call), call.now);
  if (accepted && call.size() == 3) services_of(call).process.on_told_to_be_primary(false);
  conclude(call, accepted);
}

void forget(Call& call, ClusterNode& member) {
  conclude(call, member.commands.forget(call.arg(2), call.now));
}

void meet(Call& call, ClusterNode& member) {
  if (call.size() > 5) {
    refuse_extra_arguments(call);
    return;
  }
  conclude(call, member.commands.meet(own_arguments(call), call.now, call.compat().meet_port_kind));
}

// Of the primary it has already: what that link waits for is tried at once, as by REPLICAOF.
void replicate(Call& call, ClusterNode& member) {
  const auto result = member.commands.replicate(call.arg(2), call.now);
  if (result) services_of(call).replication.hurry_link();
  conclude(call, result);
}

void reset(Call& call, ClusterNode& member) {
  if (call.size() > 3) {
    refuse_extra_arguments(call);
    return;
  }
  conclude(call, member.commands.reset(own_arguments(call), call.now));
  // A replica's reset is propagated as FLUSHALL, and the reply waits for the AOF like that of any write.
  call.propagate_nothing();
  call.session.written = services_of(call).replication.replication_facts().offset;
}

void saveconfig(Call& call, ClusterNode& member) {
  member.commands.save_config(call.now);
  conclude(call, Result<void>{});
}

void set_config_epoch(Call& call, ClusterNode& member) {
  conclude(call, member.commands.set_config_epoch(call.arg(2), call.now));
}

constexpr ArgSpec kFailoverOptions[] = {{.name = "force", .type = ArgType::kPureToken, .token = "FORCE"},
                                        {.name = "takeover",
                                         .type = ArgType::kPureToken,
                                         .token = "TAKEOVER"}};
constexpr ArgSpec kClusterFailoverArgs[] = {{.name = "options",
                                             .type = ArgType::kOneOf,
                                             .flags = arg_flag::kOptional,
                                             .arguments = kFailoverOptions}};
constexpr ArgSpec kMeetArgs[] = {
    {.name = "ip"},
    {.name = "port", .type = ArgType::kInteger},
    {.name = "cluster_bus_port", .type = ArgType::kInteger, .flags = arg_flag::kOptional, .since = "4.0.0"}};
constexpr HistoryEntry kMeetHistory[] = {{"4.0.0", "The optional bus port."}};
constexpr ArgSpec kResetKinds[] = {{.name = "hard", .type = ArgType::kPureToken, .token = "HARD"},
                                   {.name = "soft", .type = ArgType::kPureToken, .token = "SOFT"}};
constexpr ArgSpec kResetArgs[] = {
    {.name = "hard_soft", .type = ArgType::kOneOf, .flags = arg_flag::kOptional, .arguments = kResetKinds}};
constexpr ArgSpec kEpochArg[] = {{.name = "config-epoch", .type = ArgType::kInteger}};

}  // namespace

constexpr CommandSpec kClusterBumpepoch{
    .name = "BUMPEPOCH",
    .summary = "Takes a new config epoch, unless this node's is the greatest.",
    .complexity = "O(1)",
    .since = "3.0.0",
    .group = Group::kCluster,
    .arity = exactly(2),
    .flags = kEditFlags,
    .tips = {"nondeterministic_output"},
    .handler = on_member<bumpepoch>,
};

constexpr CommandSpec kClusterCountFailureReports{
    .name = "COUNT-FAILURE-REPORTS",
    .summary = "Counts the primaries that report a node as failing.",
    .complexity = "O(N) where N is the number of failure reports",
    .since = "3.0.0",
    .group = Group::kCluster,
    .arity = exactly(3),
    .flags = flag::kAdmin | flag::kStale,
    .traits = {.skips_audit = true},
    .args = kNodeIdArg,
    .tips = {"nondeterministic_output"},
    .handler = on_member<count_failure_reports>,
};

constexpr CommandSpec kClusterFailover{
    .name = "FAILOVER",
    .summary = "Starts a manual failover that promotes this replica.",
    .complexity = "O(1)",
    .since = "3.0.0",
    .group = Group::kCluster,
    .arity = at_least(2),
    .flags = kEditFlags,
    .args = kClusterFailoverArgs,
    .handler = on_bus<failover>,
};

constexpr CommandSpec kClusterForget{
    .name = "FORGET",
    .summary = "Removes a node from this node's table.",
    .complexity = "O(1)",
    .since = "3.0.0",
    .group = Group::kCluster,
    .arity = exactly(3),
    .flags = kEditFlags,
    .args = kNodeIdArg,
    .handler = on_bus<forget>,
};

constexpr CommandSpec kClusterMeet{
    .name = "MEET",
    .summary = "Joins this node and another one into one cluster.",
    .complexity = "O(1)",
    .since = "3.0.0",
    .group = Group::kCluster,
    .arity = at_least(4),
    .flags = kEditFlags,
    .args = kMeetArgs,
    .history = kMeetHistory,
    .handler = on_member<meet>,
};

constexpr CommandSpec kClusterReplicate{
    .name = "REPLICATE",
    .summary = "Makes this node a replica of a primary.",
    .complexity = "O(1)",
    .since = "3.0.0",
    .group = Group::kCluster,
    .arity = exactly(3),
    .flags = kEditFlags,
    .args = kNodeIdArg,
    .handler = on_member<replicate>,
};

constexpr CommandSpec kClusterReset{
    .name = "RESET",
    .summary = "Makes this node leave the cluster and resets its cluster state.",
    .complexity =
        "O(N) where N is the number of known nodes. The command may execute a FLUSHALL as a side effect.",
    .since = "3.0.0",
    .group = Group::kCluster,
    .arity = at_least(2),
    .flags = flag::kAdmin | flag::kStale | flag::kNoScript,
    .args = kResetArgs,
    .handler = on_bus<reset>,
};

constexpr CommandSpec kClusterSaveconfig{
    .name = "SAVECONFIG",
    .summary = "Saves the cluster configuration file now.",
    .complexity = "O(1)",
    .since = "3.0.0",
    .group = Group::kCluster,
    .arity = exactly(2),
    .flags = kEditFlags,
    .handler = on_member<saveconfig>,
};

constexpr CommandSpec kClusterSetConfigEpoch{
    .name = "SET-CONFIG-EPOCH",
    .summary = "Gives a new node its first config epoch.",
    .complexity = "O(1)",
    .since = "3.0.0",
    .group = Group::kCluster,
    .arity = exactly(3),
    .flags = kEditFlags,
    .args = kEpochArg,
    .handler = on_member<set_config_epoch>,
};

}  // namespace skein
