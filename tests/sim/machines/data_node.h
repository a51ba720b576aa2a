// The data side of a simulated process: clients' writes, replication, keys on their way.
//
// It does what the server does around its ClusterNode, by what that one shows and asks for:
// a write is executed and acknowledged only by an owner that is sure to be one; replicas copy
// from whom they are told to. What is right is judged in data_witness.h.
#pragma once

#include <skein/base/random.h>
#include <skein/cluster/node/node.h>
#include <skein/replication/commit/commit_machine.h>

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "dataset.h"
#include "event_queue.h"
#include "migration_link.h"
#include "network.h"
#include "replication_node.h"

namespace skein::sim {

class DataWitness;
class Host;

enum class WriteAnswer { kAcknowledged, kMoved, kAsk, kRefused };
struct WriteReply {
  WriteAnswer answer = WriteAnswer::kRefused;
  NodeId target;       // of MOVED and ASK
  KeyValue value = 0;  // what an acknowledged write stored
};
struct WriteRequest {
  Slot slot;
  KeyNumber key = 0;
  bool asking = false;
  std::function<void(const WriteReply&)> reply;
  KeyValue value = 0;    // assigned when the write is executed
  bool is_read = false;  // The request only reads the key.
  WorldTime sent{};
  std::optional<MonoTime> arrived{};  // By the node's clock, when it first saw the request.
};

class DataNode final : public Peer, public SlotKeys, private ReplicationNode::Owner {
 public:
  DataNode(Host& host, EventQueue& queue, Network& network, MachineId machine, DataWitness& witness,
           std::uint64_t seed);

  // The process. `saved` is what its disk holds; see host.h.
  void start(Dataset saved, const ReplicationSettings& settings);
  void end();
  void tick();
  // Something the host's member decided may let waiting requests and replies go on.
  void look_again();

  // What the member asks for.
  void replicate_from(const ReplicateFrom& source);
  void stop_replicating();
  void drop_source_link();
  void follow_id_grant();
  // Takes no more replication IDs from the cluster state machine.
  void run_standalone(bool as_primary);
  void lose_slots(const SlotsLost& lost);
  void empty();
  void pause_writers(MonoTime until) { writers_paused_until_ = until; }
  void resume_writers() { writers_paused_until_ = {}; }
  // Sends CLUSTER FAILOVER to a replica, as a client would.
  void request_failover(const std::string& ip, std::uint16_t port, bool is_forced);
  [[nodiscard]] DataStatus facts() const;
  [[nodiscard]] DataStamp stamp() const { return replication_->dataset().stamp(); }

  // What clients and operators ask for.
  void write(WriteRequest request);
  // MIGRATE of one key; `done(true)` when it is there and no longer here.
  // Without `replaces`, a target that has the key refuses it (BUSYKEY).
  void migrate(Slot slot, KeyNumber key, const NodeAddress& target, std::function<void(bool)> done,
               bool replaces = true);
  void erase(Slot slot, KeyNumber key);

  [[nodiscard]] const CommitState& commit_state() const { return commit_->state(); }
  [[nodiscard]] MigrationLink& migration() { return migration_; }
  [[nodiscard]] const Dataset& data() const { return data_; }
  // Whether it holds what its primary has sent it since it began to follow.
  [[nodiscard]] bool is_in_sync() const { return replication_ && replication_->link().is_streaming(); }
  [[nodiscard]] bool is_loading() const { return replication_ && replication_->is_loading(); }
  // The process must be up.
  [[nodiscard]] ReplicationNode& replication() { return *replication_; }
  [[nodiscard]] const ReplicationNode& replication() const { return *replication_; }
  [[nodiscard]] MachineId machine() const { return machine_; }

  [[nodiscard]] std::uint64_t keys_in(Slot slot) const override;
  [[nodiscard]] std::uint64_t total_keys() const override { return data_.total_keys(); }
  [[nodiscard]] bool is_ahead_of(const DataPosition& place) const override;

  void link_up(LinkId link) override;
  void link_down(LinkId link) override;
  void packet(const Arrival& arrival) override;

 private:
  friend class MigrationLink;
  enum class Verdict { kServe, kWait, kMoved, kAsk, kRefused };
  struct Judgement {
    Verdict verdict;
    NodeId target;
  };
  // A key that was sent elsewhere; nobody may change it until the answer is there.
  struct Flight {
    Slot slot;
    KeyNumber key = 0;
    KeyValue value = 0;
    LinkId link;
    MonoTime give_up_at;
    std::function<void(bool)> done;
    bool replaces = true;
    bool is_answered = false;
    bool has_arrived = false;
  };
  // The reply to a write that has been executed. `link` is set if the write is a RESTORE sent by MIGRATE.
  struct Reply {
    WriteRequest request;
    LinkId link;
    HoldState holds;
  };
  // Performs the actions of the product's commit logic on this node's replies.
  class Commits final : public CommitMachine {
   public:
    explicit Commits(DataNode& node) : CommitMachine(node.uncommitted_), node_(node) {}

   private:
    void on_mode_changed() override { node_.uncommitted_.set_enabled(is_on()); }
    void release(ReplOffset committed) override { node_.release(Commit::kInSyncSet, committed); }
    void drop_all() override { drop_overdue(MonoTime::max()); }
    void drop_overdue(MonoTime since) override {
      if (node_.held_.expire(Commit::kInSyncSet, since).empty()) return;
      node_.held_.forget(node_.connection_);
      node_.pipelined_.clear();
    }

    DataNode& node_;
  };
  void forget_replies();
  // The first byte of each packet on the client port.
  enum class MessageKind : std::uint8_t {
    kReplication,
    kRestore,          // MIGRATE's key
    kRestoreIfAbsent,  // The same without REPLACE.
    kRestored,
    kNotRestored,
    kFailover,
    kForcedFailover,
    kMigration = MigrationLink::kPacketKind
  };

  // These implement ReplicationNode::Owner, in data_node_replication.cc.
  [[nodiscard]] MonoTime now() const override;
  ConnectionNumber connect(const ReplicationNode::Source& source) override;
  void close(ConnectionNumber connection) override;
  void send(ConnectionNumber connection, std::string_view bytes) override;
  void log(const std::string& line) override;
  [[nodiscard]] bool is_in_cluster() const override;
  [[nodiscard]] SyncSourceStatus sync_source_status(const SyncToken& token) const override;
  [[nodiscard]] SyncMetadata sync_metadata() const override;
  [[nodiscard]] bool pauses_writes() const override;
  void on_sync_request(const ReplicationId& id, ReplOffset offset) override;
  void on_sync_admitted(const ReplicationId& replica_id, bool is_full) override;
  void on_acknowledged() override;
  [[nodiscard]] bool lacks_sync_replicas() const override {
    return commit_->is_on() && commit_->state().lacks_replicas;
  }
  [[nodiscard]] NodeId wanted_node(const ReplicationNode::Source& source) const override;
  ReplOffset safe_offset(const SyncToken& token) override;
  [[nodiscard]] bool holds_stream(const SyncToken& token) const override;
  void before_flush(const SyncPayload& incoming) override;
  void on_synced(const ReplicationNode::Source& source, const SyncMetadata& metadata, bool is_full) override;
  void on_applied(std::span<const Change> changes) override;

  [[nodiscard]] bool is_replica() const { return replication_->is_replica(); }
  [[nodiscard]] Judgement judge(const WriteRequest& request) const;
  [[nodiscard]] bool may_write() const;
  [[nodiscard]] bool is_in_flight(Slot slot, KeyNumber key) const;
  void execute(WriteRequest request);
  void acknowledge(const std::shared_ptr<Reply>& reply);
  void answer(const WriteRequest& request, WriteReply reply);
  void change(const Change& change);

  void end_flights(const std::function<bool(const Flight&)>& which);
  void on_restore(LinkId link, const Change& key, bool replaces);
  void land();
  void on_restored(LinkId link, bool is_done);
  void release_restores();
  void update_commit();
  // Returns whether the reply has to wait for the in-sync set, and holds it if so.
  bool hold_uncommitted(const std::shared_ptr<Reply>& reply);
  void release(Commit commit, ReplOffset committed);
  void send_message(LinkId link, MessageKind kind, const Change& key = {});
  [[nodiscard]] bool may_take_key(Slot slot) const;

  Host& host_;
  EventQueue& queue_;
  Network& network_;
  MachineId machine_;
  DataWitness& witness_;
  Random random_;

  Dataset data_;
  std::optional<ReplicationNode> replication_;  // It exists while the process is up.
  MigrationLink migration_{host_, *this};
  std::uint64_t last_link_ = 0;
  LinkId primary_link_;
  std::set<Slot> loaded_slots_;  // Their keys come from this node's own file, and have not been synced or
                                 // migrated since.

  // As a primary.
  MonoTime writers_paused_until_{};
  std::list<WriteRequest> waiting_;
  HeldReplies<std::shared_ptr<Reply>> held_;
  // All replies that wait for the in-sync set share one connection, in whose output each takes one byte.
  std::shared_ptr<Reply> connection_ = std::make_shared<Reply>();
  std::deque<std::shared_ptr<Reply>> pipelined_;
  std::list<Flight> flights_;
  // For synchronous replication.
  std::vector<ReplicaAck> acks_;
  UncommittedKeys uncommitted_;
  std::optional<Commits> commit_{std::in_place, *this};  // It is replaced when the process ends.
  LinkId takeover_link_;                                 // to the replica that was asked to take over last
  MessageKind failover_request_ = MessageKind::kFailover;
};

}  // namespace skein::sim
