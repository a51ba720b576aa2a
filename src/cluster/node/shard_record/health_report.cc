#include <skein/cluster/node/shard_record/health_report.h>

namespace skein::insync {

SicknessText describe(Sickness sickness) {
  constexpr std::string_view kRepairDisk =
      "Free space on that node's disk, or repair the disk. The node then recovers by itself";
  constexpr std::string_view kEndScript =
      "Wait for the script, or run SCRIPT KILL or FUNCTION KILL there. CLUSTER DOCTOR on that node says what to do if the script has written data";
  switch (sickness) {
    case Sickness::kNone: return {"ok", "", ""};
    case Sickness::kSlow:
      return {
          "slow", "it acknowledges writes much later than another replica",
          "Check that node's CPU, disk and network. It rejoins the in-sync set by itself once it keeps up"};
    case Sickness::kBusy: return {"busy", "it is busy with a script", kEndScript};
    case Sickness::kCannotSave:
    case Sickness::kBlockedBySave:
      return {"cannot-save", "it cannot save its cluster-config-file to disk, so it cannot vote",
              kRepairDisk};
    case Sickness::kClientPort:
      return {"port-blocked", "other nodes cannot connect to its client port",
              "Check that node's firewall, and its bind and cluster-announce settings"};
    case Sickness::kDiskError:
      return {"disk-error", "it cannot write its AOF or snapshots to disk", kRepairDisk};
    case Sickness::kNoDescriptors:
      return {"no-descriptors", "it cannot accept connections, for lack of file descriptors or memory",
              "Raise that node's limit on open files, or lower its maxclients"};
    case Sickness::kScript:
      return {"script-timeout", "it has been busy with a script for longer than sync-script-timeout",
              kEndScript};
    case Sickness::kPacketLoss:
      return {
          "packet-loss", "its network loses packets, or it answers other nodes late",
          "Check that node's network interface, its switch and its CPU. The node then recovers by itself"};
  }
  return {"unknown", "it reports a fault that this release does not know", "Run CLUSTER DOCTOR on that node"};
}

}  // namespace skein::insync
