// What a session is beyond a client once it has introduced itself as a replica: REPLCONF's
// facts and how far it is.
//
// Plain state; what follows from it is decided by the primary's side in `server`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include <skein/base/builtin_modules.h>
#include <skein/base/ids.h>
#include <skein/base/redis_version.h>
#include <skein/base/sync_token.h>
#include <skein/base/time.h>

namespace skein {

// How far an append-only file is on the disk before it has a base. 0 would say that it has all that was
// written before the stream began.
inline constexpr ReplOffset kNothingKept{-1};

struct ReplicaSession {
  // By REPLCONF, before PSYNC.
  std::uint16_t listening_port = 0;
  std::string announced_ip;  // empty: as it connects
  std::string listener_key;  // capa listener-key=; empty if the replica has sent none
  bool capable_of_eof = false;
  bool capable_of_psync2 = false;
  bool rdb_only = false;   // a tool that wants a snapshot and no stream
  bool wants_keys = true;  // rdb-filter-only
  bool wants_functions = true;
  bool wants_id_offset = false;     // capa id-offset
  bool is_skein = false;            // capa skein: it reads all core types that this node writes
  bool is_checkable = false;        // capa successor-check
  bool offers_recovery = false;     // capa recovery
  std::optional<int> valkey_major;  // version; a Skein tells one, too
  int valkey_minor = 0;
  NodeId source;  // capa source=: the member of its cluster that it takes this node for
  NodeId node;    // capa node=: its own cluster node ID
  // With its ACKs a Skein tells the oldest of its own replicas.
  PeerAge oldest_behind = PeerAge::kCurrent;
  ModuleSet modules{};        // capa modules=: the built-in modules whose values it can load.
  ModuleSet lacked_behind{};  // The modules that one of its own replicas lacks.

  // In the order a full sync goes through them. A partial resync begins at kOnline.
  enum class Phase : std::uint8_t {
    kIntroducing,  // no PSYNC yet
    kWaitingForSnapshot,
    kReceivingSnapshot,
    kOnline,
    kSnapshotSent,  // rdb-only: nothing follows
  };
  Phase phase = Phase::kIntroducing;
  // It has said how far it is in our stream: by a PSYNC that goes on from there, or by an ACK for the
  // snapshot it was sent.
  bool has_told_place = false;
  ReplOffset acknowledged;
  // For synchronous replication: the token of the handshake, and the last offset that may count for a commit.
  SyncToken token;
  std::optional<ReplOffset> sync_acknowledged;
  std::optional<ReplOffset> sync_received;  // How much of the stream it has received, if it reports that.
  // Up to there the stream is in an append-only file of the replica's, on the disk.
  ReplOffset kept = kNothingKept;
  MonoTime acknowledged_at{};
  // Bytes it has still to be sent, as of the last attempt. They are the log's, not a copy of its own.
  std::size_t owed = 0;

  [[nodiscard]] bool is_replica() const { return phase != Phase::kIntroducing; }
  // Whether it holds a whole data set of ours. Until then it is in sync nowhere, whatever its offset: not for
  // WAIT, min-replicas, FAILOVER, a handover or the end of this node. One that has been sent all of a file is
  // online, and still loads it.
  [[nodiscard]] bool has_data_set() const { return phase == Phase::kOnline && has_told_place; }
};

}  // namespace skein
