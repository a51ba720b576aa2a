// The actions that the replication commands ask of the node, and the facts that INFO and ROLE show of it.
//
// `server` implements it; command tests fake it. Words of replies are the handlers'.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/redis_version.h>
#include <skein/base/result.h>
#include <skein/base/time.h>

namespace skein {

class Session;

// INFO replication and ROLE.
struct ReplicationFacts {
  ReplicationId id;
  ReplicationId former_id;         // none: zeros
  std::int64_t former_until = -1;  // second_repl_offset as redis counts it: one more
  ReplOffset offset;               // master_repl_offset
  ReplOffset last_write;           // The stream has no writes between this and `offset`.
  // The position at which the loaded files ended, if it allows no partial resync. Otherwise the ID is none.
  ReplicationId origin_id;
  ReplOffset origin_offset;
  bool backlog_active = false;
  std::uint64_t backlog_size = 0;
  std::int64_t backlog_first_byte = 0;  // as redis counts: one more than the bytes before it
  std::uint64_t backlog_length = 0;
  std::uint64_t log_memory = 0;             // backlog and what waits for slow replicas
  std::uint64_t memory_beyond_backlog = 0;  // of that, what only replicas keep
  std::uint64_t replicas_memory = 0;        // what else they take
  std::string failover_state = "no-failover";

  // As a replica. Nothing of it is set for a primary.
  struct Primary {
    std::string host;
    std::uint16_t port = 0;
    enum class Link : std::uint8_t { kNone, kConnect, kConnecting, kHandshake, kSyncing, kConnected };
    Link link = Link::kNone;
    std::int64_t seconds_since_io = -1;  // -1: not connected
    ReplOffset read_offset;              // slave_read_repl_offset
    ReplOffset offset;                   // slave_repl_offset: what has been executed
    // While syncing: bytes of the payload. `total` is -1 when it is not known (diskless).
    std::int64_t sync_total = 0;
    std::int64_t sync_read = 0;
    std::int64_t seconds_since_sync_io = -1;
    std::int64_t link_down_seconds = -1;  // -1: has never been up
    // Full syncs in a row that were in vain, or that no stream could follow; what the last one failed of.
    int sync_failures = 0;
    std::string sync_failure;
    std::int64_t retry_seconds = -1;  // until the next attempt; -1: it is not being waited for
    // Of the primary's writes since the last full sync, those that have failed here.
    std::uint64_t lacking_writes = 0;
    // For how long a failover has kept this replica from applying the stream, if that is unusually long.
    std::optional<seconds> paused_for;
  };
  std::optional<Primary> primary;

  struct Replica {
    std::string ip;
    std::uint16_t port = 0;
    std::string state;  // "wait_bgsave", "send_bulk" or "online"
    ReplOffset offset;  // acknowledged
    std::int64_t lag_seconds = 0;
    bool is_online = false;     // is sent the stream: what ROLE lists
    bool has_data_set = false;  // ReplicaSession::has_data_set
    bool is_checkable = false;
    NodeId node{};  // Its cluster node ID, if it has sent one.
    MonoTime acknowledged_at{};
    std::string listener_key{};  // See prove_listener().
  };
  std::vector<Replica> replicas;
  std::uint64_t good_replicas = 0;  // min_slaves_good_slaves

  std::string oldest_peer_lowered_by;  // the replica's address; empty: none has lowered it
  // Set while a replica keeps asking for a data set that it cannot hold.
  struct Refusal {
    std::string replica;
    std::string reason;
    std::string cure;
  };
  std::optional<Refusal> refusal;

  // INFO stats.
  std::uint64_t full_syncs = 0;
  std::uint64_t partial_syncs = 0;
  std::uint64_t partial_refusals = 0;
  std::uint64_t net_input_bytes = 0;  // total_net_repl_input_bytes
  std::uint64_t net_output_bytes = 0;
  double input_kbps = 0;
  double output_kbps = 0;
};

// PSYNC's arguments, or SYNC.
struct SyncRequest {
  bool old_protocol = false;   // SYNC: no reply line, no acknowledgements
  std::string_view id;         // "?" without a history
  std::int64_t next_byte = 0;  // PSYNC's number: one more than the offset; -1 without a history
  bool takes_over = false;     // PSYNC ... FAILOVER: we are to become the replica of the one who asks
};

struct FailoverRequest {
  std::string host;  // empty: the best replica
  std::uint16_t port = 0;
  bool force = false;
  milliseconds timeout{};  // zero: none
};

class ReplicationActions {
 public:
  virtual ~ReplicationActions() = default;

  [[nodiscard]] virtual ReplicationFacts replication_facts() = 0;
  [[nodiscard]] virtual bool follows_primary() const = 0;

  // REPLICAOF. False when that is its primary already.
  virtual bool follow(std::string_view host, std::uint16_t port) = 0;
  // A caller asks for the present primary once more: the link stops waiting, whatever it waits for.
  virtual void hurry_link() {}
  // Reports that DEBUG RELOAD NOSAVE has changed the data outside the stream. A synchronous node then leaves
  // the in-sync set and needs a full sync.
  virtual void on_stale_reload() {}
  // REPLICAOF NO ONE. Does nothing on a primary.
  virtual void stop_following() = 0;

  // PSYNC and SYNC: answers into the session's output, now or later, and makes it a replica.
  virtual void serve_replica(Session& session, const SyncRequest& request) = 0;
  // REPLCONF ACK from a replica. `aof` is its FACK, if it sent one.
  virtual void on_acknowledged(Session& session, ReplOffset offset, std::optional<ReplOffset> aof) = 0;
  // REPLCONF GETACK from our primary: answer it, once what came before has been executed.
  virtual void acknowledge_to_primary() = 0;
  // Returns the key that this node sends to its primaries for prove_listener(), or "" if it has none.
  [[nodiscard]] virtual std::string_view listener_key() const { return {}; }

  // Our primary's stream tells its oldest-peer, which is to hold here after a promotion.
  virtual void on_primary_oldest_peer(PeerAge) {}
  // Takes the encoded ModulePeers from the primary's stream.
  virtual void on_primary_module_peers(std::string_view /*text*/) {}
  // Takes the commit offset from the primary's stream. The backlog is kept from there on.
  virtual void on_primary_commit_offset(std::optional<ReplOffset> /*offset*/) {}
  // See wire_words::kKeepsEmptiedRoot.
  [[nodiscard]] virtual bool stream_keeps_emptied_root() const { return false; }

  // WAIT. How many replicas have acknowledged everything this session has written.
  [[nodiscard]] virtual std::uint64_t acknowledged_by(const Session& session) = 0;
  // A call waits (SuspendReason::kReplicas or kDisks) and is answered as soon as there are as many as
  // `wanted`: replicas are to say how far they are.
  virtual void ask_for_offsets() = 0;

  // WAITAOF. The nodes whose append-only files have everything this session has written, on the disk.
  struct Keepers {
    bool has_own_file = false;
    bool own = false;
    std::uint64_t replicas = 0;
  };
  [[nodiscard]] virtual Keepers kept_by(const Session&) { return {}; }

  // RESTORE-ASKING: the session's replies, from the one that is written next, are held back until a replica
  // that is in sync has acknowledged what this turn writes, though not for long. Without such a replica
  // nothing happens.
  virtual void hold_replies(Session&) {}
  // Holds the client's replies until the shard record has this node's slots and config epoch.
  virtual void hold_for_claim(Session&) {}

  // A new history begins: DEBUG CHANGE-REPL-ID.
  virtual void change_id() = 0;

  // FAILOVER: the error is the whole reply without the `-`.
  virtual Result<void> begin_failover(const FailoverRequest& request) = 0;
  virtual Result<void> abort_failover() = 0;
  [[nodiscard]] virtual bool is_failing_over() const = 0;
};

}  // namespace skein
