// CLUSTER itself, its HELP, and what a connection tells about itself in a cluster: READONLY,
// READWRITE, ASKING.
#include "family.h"

#include <skein/base/text.h>
#include <skein/cluster/node/node.h>
#include <skein/command/handling/help.h>
#include <skein/command/table/grammar.h>
#include <skein/commands/cluster/specs.h>

namespace skein {

void refuse_extra_arguments(Call& call) {
  call.reply.error(
      errors::unknown_subcommand(errors::shown(call.arg(1), 128), to_upper(call.command.container->called)));
}

namespace {

void cluster_help(Call& call, ClusterNode&) { reply_help(call); }

constexpr CommandSpec kClusterHelp{
    .name = "HELP",
    .summary = "Explains the subcommands.",
    .complexity = "O(1)",
    .since = "5.0.0",
    .group = Group::kCluster,
    .arity = exactly(2),
    .flags = flag::kLoading | flag::kStale,
    .handler = on_member<cluster_help>,
};

constexpr const CommandSpec* kClusterSubcommands[] = {
    &kClusterAddslots,
    &kClusterAddslotsrange,
    &kClusterApply,
    &kClusterBootstrap,
    &kClusterBumpepoch,
    &kClusterCancelslotmigrations,
    &kClusterCountFailureReports,
    &kClusterCountkeysinslot,
    &kClusterDelslots,
    &kClusterDelslotsrange,
    &kClusterDissolve,
    &kClusterDoctor,
    &kClusterDrain,
    &kClusterFailover,
    &kClusterFlushslot,
    &kClusterFlushslots,
    &kClusterForget,
    &kClusterGetkeysinslot,
    &kClusterGetslotmigrations,
    &kClusterHelp,
    &kClusterInfo,
    &kClusterKeyslot,
    &kClusterLinks,
    &kClusterMeet,
    &kClusterMigrateslots,
    &kClusterMyid,
    &kClusterMyshardid,
    &kClusterNodes,
    &kClusterRebalance,
    &kClusterReplicas,
    &kClusterReplicate,
    &kClusterReset,
    &kClusterSaveconfig,
    &kClusterSetConfigEpoch,
    &kClusterSetslot,
    &kClusterSettings,
    &kClusterShards,
    &kClusterSlaves,
    &kClusterSlotStats,
    &kClusterSlots,
    &kClusterSummary,
    &kClusterSyncslots,
    &kClusterSyncslotsInStream,
};
constexpr CommandSpec kCluster{
    .name = "CLUSTER",
    .summary = "Inspects and manages the cluster.",
    .complexity = "Depends on subcommand.",
    .since = "3.0.0",
    .group = Group::kCluster,
    .arity = at_least(2),
    .subcommands = kClusterSubcommands,
};

void set_readonly(Call& call, bool on) {
  if (!shows_cluster(services_of(call)) && !call.session.shuts(gate::kRedirect)) {
    call.reply.error(errors::kClusterDisabled);
    return;
  }
  call.session.readonly = on;
  call.reply.ok();
}
void readonly(Call& call) { set_readonly(call, true); }
void readwrite(Call& call) { set_readonly(call, false); }

constexpr CommandSpec kReadonly{
    .name = "READONLY",
    .summary = "Lets this connection read from a cluster replica.",
    .complexity = "O(1)",
    .since = "3.0.0",
    .group = Group::kCluster,
    .arity = exactly(1),
    .flags = flag::kFast | flag::kLoading | flag::kStale,
    .acl_also = category::kConnection,
    .handler = readonly,
};
constexpr CommandSpec kReadwrite = kReadonly.variant({
    .name = "READWRITE",
    .summary = "Ends READONLY: reads go to the owner of a slot again.",
    .handler = readwrite,
});

void asking(Call& call) {
  if (!shows_cluster(services_of(call))) {
    call.reply.error(errors::kClusterDisabled);
    return;
  }
  // A transaction has been routed as a whole by then.
  if (call.origin == CallOrigin::kClient) call.session.begin_asking();
  call.reply.ok();
}

constexpr CommandSpec kAsking{
    .name = "ASKING",
    .summary = "Lets the next command access a slot being imported, after an ASK redirection.",
    .complexity = "O(1)",
    .since = "3.0.0",
    .group = Group::kCluster,
    .arity = exactly(1),
    .flags = flag::kFast,
    .acl_also = category::kConnection,
    .handler = asking,
};

}  // namespace

SpecList cluster_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kCluster, &kReadonly, &kReadwrite, &kAsking, &kTrimslots};
  return kSpecs;
}

}  // namespace skein
