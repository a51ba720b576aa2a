// The state of Replicas: each replica with what it is sent, and the snapshots under way.
//
// A replica is sent, in this order: lines of the protocol, its snapshot (from a file, or as the
// writer thread writes it), what was moved from the log to a file meanwhile, the log. Files:
// replicas.cc introduces replicas, replicas_sync.cc has full syncs, replicas_send.cc the
// sockets and limits, replicas_time.cc what happens by time, replicas_peers.cc what each can hold.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include <skein/disk/file_reader.h>
#include <skein/disk/spill_file.h>
#include <skein/net/client_connection.h>
#include <skein/replication/full_sync_plan.h>
#include <skein/replication/history.h>
#include <skein/replication/log.h>
#include <skein/replication/stream_check.h>
#include <skein/server/replication/replicas.h>
#include <skein/server/replication/replication_owner.h>

#include "version_probe.h"

namespace skein {

// A snapshot that is made for replicas, and then sent to them.
struct SyncSnapshot {
  SyncSnapshot(FullSyncPlan::Kind its_kind, ReplOffset where) : kind(its_kind), at(where) {}

  FullSyncPlan::Kind kind;
  ReplOffset at;          // the data is as of there
  int version = 0;        // of its RDB format
  bool joinable = true;   // its history is still ours
  bool complete = false;  // everything is in `file`, or in `payload` with the mark behind it
  std::optional<FileReader> file;
  bool is_temporary = false;  // `file` is no dump, and loses its name once it is open
  std::string mark;           // kStream: ends the payload
  ReplicationLog payload{0};
};

struct Follower {
  Follower(Session& its_session, ClientConnection& its_connection)
      : session(its_session), connection(its_connection) {}
  Follower(const Follower&) = delete;
  Follower& operator=(const Follower&) = delete;

  Session& session;
  ClientConnection& connection;
  // Its request.
  bool old_protocol = false;
  bool hands_over = false;  // PSYNC ... FAILOVER
  std::string asked_id;
  std::int64_t asked_byte = -1;

  std::unique_ptr<VersionProbe> question;  // while its port is being asked
  RdbAudience audience;
  bool is_presumed = false;    // `audience` is neither told nor answered
  ModuleSet lacked_modules{};  // The built-in modules that it cannot replicate.
  bool is_admitted = false;
  // The replica is sent nothing of the stream that has not passed the check.
  std::optional<StreamCheck> check;
  std::optional<ReplicationLog::Reader> checked;

  MonoTime held_until{};  // its full sync is not even planned before
  bool doomed = false;    // is gone but for the object
  std::string head;       // lines of the protocol, before everything else
  std::shared_ptr<SyncSnapshot> snapshot;
  ReplOffset snapshot_at;  // of its full sync: an ACK of less is not for this data set
  std::uint64_t file_sent = 0;
  std::optional<ReplicationLog::Reader> payload;  // of `snapshot`; goes before it
  // The end of a streamed snapshot is found by its mark, so nothing may follow until the
  // replica says that it has it.
  bool awaits_acknowledgement = false;
  std::optional<ReplicationLog::Reader> stream;
  std::optional<SpillFile> spill;  // lies between what was sent and `stream`
  // Replies waited in vain for it to acknowledge this: until it does, none wait for it again.
  ReplOffset too_late_for;
  // Once it has been at the end of the log its limit cuts it; before, its part is spilled.
  bool caught_up = false;
  // The part of its lag that the log had kept for its return. The output buffer limit does not count it.
  std::size_t missed = 0;
  MonoTime progress_at{};  // the last time it took something, or had nothing to take

  [[nodiscard]] ReplicaSession& facts() const { return *session.replica; }
  [[nodiscard]] ReplicaSession::Phase phase() const { return facts().phase; }
  // It takes a snapshot or watches the stream, and keeps no data set: redis-cli.
  [[nodiscard]] bool is_tool() const {
    return facts().rdb_only || (old_protocol && facts().listening_port == 0);
  }
};

// As log lines show it: "ip:port", the port being the one it listens on.
[[nodiscard]] std::string name_of_replica(const Session& session);
[[nodiscard]] std::string ip_of_replica(const Session& session);
[[nodiscard]] std::string real_ip_of(const Session& session);

}  // namespace skein
