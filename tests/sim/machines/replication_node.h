// The replication of one simulated process, as a primary and as a replica. It speaks the real protocol, and
// the product's PrimaryLinkMachine, ReplicationLog, EffectEncoder, DatasetHistory, FullSyncPlan,
// decide_sync_admission and judge_sync make its decisions. It knows nothing of clusters or Sentinels.
//
// A full sync has the server's steps, and a fault can strike between any two: the primary's delay, the
// transfer, the fsync of the received file, the flush of the old data, and the load.
#pragma once

#include <skein/base/random.h>
#include <skein/cluster/node/rules/replacement.h>
#include <skein/replication/dataset_history.h>
#include <skein/replication/effect_encoder.h>
#include <skein/replication/full_sync_plan.h>
#include <skein/replication/log.h>
#include <skein/replication/primary_link_acks.h>
#include <skein/replication/primary_link_machine.h>
#include <skein/replication/saved_backlog.h>
#include <skein/replication/sync_admission.h>
#include <skein/resp/request_parser.h>

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "dataset.h"
#include "sync_payload.h"

namespace skein::sim {

// Identifies a connection within one process. 0 means none.
using ConnectionNumber = std::uint64_t;

// With the defaults, a full sync takes no longer than its packets.
struct ReplicationSettings {
  std::size_t backlog = std::size_t{64} * 1024;
  std::size_t value_size = 0;  // Large values make a few writes overflow the backlog.
  int databases = 1;           // A change's slot selects its database.
  seconds ping_period{1};
  seconds timeout{6};
  FullSyncPolicy full_sync{};
  nanoseconds transfer_time{0};
  nanoseconds fsync_time{0};
  nanoseconds load_time{0};
};

class ReplicationNode {
 public:
  // The primary of a replica. Only cluster nodes have an ID and a token.
  struct Source {
    std::string ip;
    std::uint16_t port = 0;
    NodeId id{};
    SyncToken token{};
  };

  // An inbound connection.
  struct Replica {
    enum class Stage : std::uint8_t { kHandshake, kAwaitsSnapshot, kInTransfer, kAwaitsAck, kOnline };
    Stage stage = Stage::kHandshake;
    std::string ip;
    std::uint16_t port = 0;
    NodeId wanted;
    NodeId node;
    SyncToken token;
    bool has_data = false;  // It has resynced partially, or acknowledged its full sync.
    ReplOffset acknowledged;
    std::optional<ReplOffset> safe;  // What it has acknowledged for synchronous replication.
    std::optional<ReplOffset> received;
    MonoTime heard{};
    std::optional<ReplicationLog::Reader> reader;
  };

  // The process around the node. The defaults are those of a standalone server.
  class Owner {
   public:
    virtual ~Owner() = default;
    [[nodiscard]] virtual MonoTime now() const = 0;
    // These three must not call back. A connection attempt ends in on_connected() or on_lost().
    virtual ConnectionNumber connect(const Source& source) = 0;
    virtual void close(ConnectionNumber connection) = 0;
    virtual void send(ConnectionNumber connection, std::string_view bytes) = 0;
    virtual void log(const std::string& /*line*/) {}

    // A cluster node takes its replication IDs from follow_id_grant().
    [[nodiscard]] virtual bool is_in_cluster() const { return false; }

    // The primary's side. The node adds its role, its link and its loading to the status.
    [[nodiscard]] virtual SyncSourceStatus sync_source_status(const SyncToken& token) const {
      return {.rejects_token = !token.empty()};
    }
    [[nodiscard]] virtual SyncMetadata sync_metadata() const { return {}; }
    [[nodiscard]] virtual bool pauses_writes() const { return false; }
    [[nodiscard]] virtual bool lacks_sync_replicas() const { return false; }
    virtual void on_sync_request(const ReplicationId& /*id*/, ReplOffset /*offset*/) {}
    virtual void on_sync_admitted(const ReplicationId& /*replica_id*/, bool /*is_full*/) {}
    virtual void on_acknowledged() {}

    // The replica's side.
    [[nodiscard]] virtual NodeId wanted_node(const Source& source) const { return source.id; }
    // Returns the offset to acknowledge on a link with a token.
    virtual ReplOffset safe_offset(const SyncToken& /*token*/) { return {}; }
    [[nodiscard]] virtual bool holds_stream(const SyncToken& /*token*/) const { return false; }
    // The dataset is still the old one, and is replaced when this returns.
    virtual void before_flush(const SyncPayload& /*incoming*/) {}
    virtual void on_synced(const Source& /*source*/, const SyncMetadata& /*metadata*/, bool /*is_full*/) {}
    // A command or a transaction of the stream has been executed. A ping has no changes.
    virtual void on_applied(std::span<const Change> /*changes*/) {}
  };

  struct Counters {
    std::uint64_t failed_syncs = 0;
    std::uint64_t damaged_streams = 0;
    std::uint64_t wrong_databases = 0;  // Writes that arrived while another database was selected.
  };

  struct Start {
    DatasetHistory::Role role;
    bool is_exact = true;  // See StoredPosition.
  };
  // Starts a process that has loaded `data`, which the node keeps up to date from then on. If the data has no
  // replication ID, it gets a new one. A standalone server must call follow() or promote() next.
  ReplicationNode(Owner& owner, Dataset& data, Random& random, const ReplicationSettings& settings,
                  std::string ip, std::uint16_t port, Start start);
  ReplicationNode(const ReplicationNode&) = delete;
  ReplicationNode& operator=(const ReplicationNode&) = delete;

  // While the node is loading, a change of its role waits for the end of the load.
  void follow(const Source& source);
  void promote();
  // Reports whether the process is loading its own file.
  void set_loading(bool is_loading);
  void follow_id_grant(const std::optional<IdGrant>& grant);
  void leave_cluster();

  // Executes changes on a primary. Several form a transaction.
  void write(std::span<const Change> changes);
  void write(const Change& change) { write({&change, 1}); }
  void request_acks();
  // Makes this replica ask for a full sync, because its data no longer matches the stream.
  void discard_history();
  // These keep the backlog across a clean restart.
  [[nodiscard]] std::optional<SavedBacklog> backlog_to_save();
  void restore(const SavedBacklog& saved) { restore_backlog(saved, data_.ids(), log_); }
  // Starts full syncs without their delay from now on, as a shutdown does.
  void hurry_full_syncs() { settings_.full_sync.delay = {}; }
  // On a link with a token, sends an acknowledgement if AckPacer finds one due.
  void acknowledge_progress();
  // These three last until the process ends.
  void set_value_size(std::size_t bytes) { value_.assign(bytes, 'x'); }
  // Makes this replica read its primary's stream only at ticks, and at most this much of it.
  void limit_reads(std::size_t bytes) { read_limit_ = bytes; }
  // Makes this replica acknowledge as release 0.4.0 does.
  void omit_progress_reports() { reports_progress_ = false; }
  // Call this about every 100 ms.
  void tick();

  void on_connected(ConnectionNumber connection);
  void on_lost(ConnectionNumber connection);
  // A connection that connect() has not returned is a replica's, whose sends must arrive unsplit. Do not pass
  // on the bytes of a closed connection.
  void on_bytes(ConnectionNumber connection, std::string_view bytes);

  [[nodiscard]] const std::optional<Source>& source() const { return source_; }
  [[nodiscard]] bool is_replica() const { return source_.has_value(); }
  [[nodiscard]] bool is_loading() const { return loads_file_ || is_loading_sync(); }
  // The dataset is already the new one during the load, because the file has replaced the old one.
  [[nodiscard]] bool is_loading_sync() const { return incoming_ && incoming_->is_flushed; }
  [[nodiscard]] const PrimaryLinkMachine& link() const { return link_; }
  // Returns max() if the replica has not synced since it began to follow its primary.
  [[nodiscard]] milliseconds primary_silence() const;
  [[nodiscard]] const std::map<ConnectionNumber, Replica>& replicas() const { return replicas_; }
  [[nodiscard]] const ReplicationLog& log() const { return log_; }
  // It is not const, because reading a position can end a held ID.
  [[nodiscard]] DatasetHistory& dataset() const { return dataset_; }
  // These are the arguments of decide_replacement() for a standalone server. Call them in before_flush().
  [[nodiscard]] OutgoingData outgoing_data() const;
  [[nodiscard]] IncomingData incoming_data() const;
  [[nodiscard]] const Counters& counters() const { return counters_; }

 private:
  // The snapshot that a primary is writing or sending.
  struct Outgoing {
    std::string head;  // What a replica gets at once.
    std::string rest;
    MonoTime done_at;
  };
  // The full sync that a replica is receiving or loading.
  struct Incoming {
    ReplicationId id;
    ReplOffset offset;
    std::string bytes{};
    std::optional<SyncPayload> payload{};  // It is set once the transfer is complete.
    bool is_flushed = false;
    MonoTime next_step_at{};
  };

  void apply_deferred_role();
  void update_position();
  [[nodiscard]] int database_of(const Change& change) const {
    return change.slot.value % settings_.databases;
  }

  // These are in replication_primary.cc.
  void propagate_bare(std::initializer_list<std::string_view> words);
  void feed_replicas();
  void tick_replicas(MonoTime now);
  void on_requests(ConnectionNumber connection, std::string_view bytes);
  void on_ack(Replica& replica, const Arguments& words);
  [[nodiscard]] SyncAdmission admission_of(const Replica& replica) const;
  void on_psync(ConnectionNumber connection, std::string_view id, std::int64_t next_byte);
  void advance_snapshot();
  void start_snapshot(const FullSyncPlan::Start& start);
  void attach(ConnectionNumber connection);
  void drop_replica(ConnectionNumber connection);
  void drop_replicas();

  // These are in replication_replica.cc.
  void handle(const PrimaryLinkMachine::Effects& effects);
  void carry_out(const link_effect::Connect& effect);
  void carry_out(const link_effect::Close& effect);
  void carry_out(const link_effect::Send& effect);
  void carry_out(const link_effect::BeginFullSync& effect);
  void carry_out(const link_effect::Payload& effect) { incoming_->bytes += effect.bytes; }
  void carry_out(const link_effect::PayloadComplete& effect);
  void carry_out(const link_effect::AbandonFullSync& /*effect*/) { incoming_.reset(); }
  void carry_out(const link_effect::Continue& effect);
  void carry_out(const link_effect::Stream& effect);
  void carry_out(const link_effect::Acknowledge& effect);
  void carry_out(const link_effect::TakeOverAnswered& /*effect*/) {}
  void carry_out(const link_effect::SendDataset& /*effect*/) {}
  void carry_out(const link_effect::Say& effect) { owner_.log(effect.text); }
  [[nodiscard]] StreamProgress read_progress();
  void send_ack(const StreamProgress& progress);
  void receive(std::string_view bytes);
  void advance_full_sync();
  void flush_old_data();
  // Executes the next command or transaction, and returns false if there is no complete one.
  bool execute_next();
  void abandon_stream();
  void forget_id();
  void drop_earlier_links(ConnectionNumber connection);

  Owner& owner_;
  Dataset& data_;
  Random& random_;
  ReplicationSettings settings_;
  std::string value_;
  ReplicationLog log_;
  EffectEncoder encoder_{log_};  // On a replica, it only records the selected database.
  mutable DatasetHistory dataset_;
  bool loads_file_ = false;
  Counters counters_;

  std::map<ConnectionNumber, Replica> replicas_;
  FullSyncPlan plan_;
  std::optional<Outgoing> outgoing_;
  MonoTime pinged_at_{};
  MonoTime checked_at_{};
  std::vector<std::string_view> pieces_;

  std::optional<Source> source_;
  std::optional<Source> next_source_;
  bool is_role_deferred_ = false;
  PrimaryLinkMachine link_;
  ConnectionNumber connection_ = 0;
  std::optional<Incoming> incoming_;
  std::string stream_;  // Received, but not executed yet.
  Arguments command_;
  std::vector<Change> unit_;
  std::uint64_t role_changes_ = 0;
  bool was_streaming_ = false;
  std::optional<MonoTime> down_since_;
  AckPacer ack_pacer_;
  bool reports_progress_ = true;
  std::optional<std::size_t> read_limit_;
  std::string unread_;  // What the read limit keeps in the socket.
};

}  // namespace skein::sim
