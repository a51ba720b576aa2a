// The gates that may stand in a call's way, as bits.
//
// A command's spec says which gates it has to pass (`Command::gates`); the node and the
// session say which are shut at the moment. When the three have no bit in common, the usual
// case, a call goes straight to its handler: one mask test for all checks.
#pragma once

#include <cstdint>

namespace skein::gate {

enum : std::uint32_t {
  // Shut by the session.
  kAuth = 1U << 0,            // not authenticated
  kMulti = 1U << 1,           // collecting a transaction
  kReplyMode = 1U << 2,       // CLIENT REPLY OFF or SKIP
  kOneShot = 1U << 3,         // ASKING: forgotten after the next command
  kReceivesPushes = 1U << 4,  // may be sent what it has not asked for just now
  kRights = 1U << 5,          // its user may not do everything
  kImport = 1U << 6,          // it is the link of an atomic slot migration
  kRedirect = 1U << 7,        // CLIENT CAPA redirect: a standalone replica sends the client to its primary
  kDiscovery = 1U << 24,      // The client is connected to the discovery port of a replica group.
  kOverLimit = 1U << 25,  // The connection exceeds maxclients, and was admitted only in case it is a replica.
                          // Shut by the node.
  kCluster = 1U << 8,     // keys must be routed
  kPauseWrite = 1U << 9,
  kPauseAll = 1U << 10,
  kMemory = 1U << 11,    // maxmemory reached
  kReadOnly = 1U << 12,  // a read-only replica
  kStale = 1U << 13,     // a replica that lost its primary
  kLoading = 1U << 14,
  kDebug = 1U << 15,        // enable-debug-command does not allow everybody
  kDisk = 1U << 16,         // the append-only file cannot be written, or snapshots fail and that matters
  kFewReplicas = 1U << 17,  // min-replicas-to-write
  kLease = 1U << 18,        // a primary that may have been replaced: writes wait
  kFlight = 1U << 19,       // keys are on their way to another node: calls that touch them wait
  kUnwritten =
      1U << 20,      // the append-only file lacks changes that nobody may be shown: reads of them are refused
  kBusy = 1U << 21,  // another call runs long: calls wait, and later are refused
  kReadLease = 1U << 22,  // Commands that use the data must check the read lease (sync-replication).
  kGroup = 1U << 23,      // This node of a replica group is neither its serving primary nor a replica.
  kNoData = 1U << 26,     // This replica has not got its first dataset, so reads of keys are refused.
  // EXEC has to pass these when one of the calls it would run has to.
  kJudgedByCalls = kPauseWrite | kMemory | kDisk | kFewReplicas | kReadOnly | kStale | kLoading | kLease |
                   kUnwritten | kRedirect | kReadLease | kNoData,
};

}  // namespace skein::gate
