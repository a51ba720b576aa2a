// A standalone server: the commands that a Sentinel sends, its configuration file and its data files. It
// replicates through the same ReplicationNode as the nodes of the cluster simulator.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <skein/resp/reply.h>

#include "machines/event_queue.h"
#include "machines/replication_node.h"
#include "write_tree.h"

namespace skein::sim {

class SentinelWorld;

class Server : private ReplicationNode::Owner {
 public:
  using Words = std::vector<std::string>;

  // What a process finds of its data when it starts.
  enum class Left : std::uint8_t { kAll, kWhatWasSaved, kNothing };

  Server(SentinelWorld& world, std::size_t machine, const ReplicationSettings& settings);

  // Starts in the role that CONFIG REWRITE has saved.
  void start(Left left);
  void set_saved_primary(const std::string& address) { saved_primary_ = address; }
  void end();
  // Replies to a request; EXEC's are those of the transaction.
  Reply answer(const Words& words, std::size_t client);
  void tick();
  void write();
  // Writes a snapshot, or fsyncs the AOF.
  void save() { saved_ = make_file(); }
  void set_loading(bool is_loading) { node_->set_loading(is_loading); }

  [[nodiscard]] bool runs() const { return node_.has_value(); }
  [[nodiscard]] ReplicationNode& node() { return *node_; }
  [[nodiscard]] bool is_primary() const { return primary_ip().empty(); }
  [[nodiscard]] std::string primary_ip() const;
  [[nodiscard]] bool link_is_up() const { return node_ && node_->link().is_streaming(); }
  [[nodiscard]] bool is_loading() const { return node_ && node_->is_loading(); }
  [[nodiscard]] WorldTime loaded_at() const { return loaded_at_; }
  [[nodiscard]] WorldTime was_primary_at() const { return was_primary_at_; }
  // A stopped server has what it had in memory, until start() decides what its files have kept.
  [[nodiscard]] WriteTree::Write last_write() const { return data_.value({}, 0); }
  [[nodiscard]] bool is_empty() const { return last_write() == 0; }
  [[nodiscard]] std::string replication_id() const { return data_.history().str(); }
  // Returns false if the process has started without a replication ID, and has taken part in no sync.
  [[nodiscard]] bool has_history() const { return node_ ? node_->dataset().has_history() : had_history_; }
  [[nodiscard]] std::string describe() const;

  const std::string ip;
  std::string run_id;
  std::function<void(const std::string&)> on_published;
  std::string announced;  // by which of its two addresses it calls itself a replica
  // SLAVEOF has come, with the address of a primary.
  std::function<void(const std::string&)> on_told_to_follow;
  std::uint64_t promotions = 0;  // by SLAVEOF NO ONE
  std::uint64_t losses = 0;      // of a data set, for an empty one
  std::uint64_t handovers = 0;   // as a primary
  std::uint64_t questions = 0;   // INFO
  int priority = 100;
  bool has_clients = true;    // that write where it is a primary
  bool may_be_paused = true;  // by CLIENT PAUSE
  bool has_aof = false;
  bool is_redis = false;    // It keeps no copies, lacks Skein's INFO fields, and its AOF has no position.
  milliseconds latency{0};  // It is added to each reply to a Sentinel.

 private:
  struct File {
    Dataset data;
    ReplOffset aof_end;  // An AOF omits the pings after its last write.
    bool is_sealed =
        true;  // An AOF allows a partial resync only if a checksum record follows its last write.
  };
  // A running FAILOVER command.
  struct Handover {
    std::string target;
    WorldTime deadline;
  };

  [[nodiscard]] MonoTime now() const override;
  ConnectionNumber connect(const ReplicationNode::Source& source) override;
  void close(ConnectionNumber connection) override;
  void send(ConnectionNumber connection, std::string_view bytes) override;
  [[nodiscard]] bool pauses_writes() const override;
  void on_sync_admitted(const ReplicationId& /*replica_id*/, bool /*is_full*/) override {
    replica_start_ = data_.offset();
  }
  void before_flush(const SyncPayload& incoming) override;
  void on_applied(std::span<const Change> changes) override;

  [[nodiscard]] File make_file() const;
  void load(const File& file);
  void promote();
  void advance_handover();
  [[nodiscard]] std::vector<std::string> listed_replicas() const;
  [[nodiscard]] std::string info() const;
  [[nodiscard]] std::string dataset_info() const;
  Reply execute(const Words& words);

  SentinelWorld& world_;
  const std::size_t machine_;
  const ReplicationSettings settings_;
  std::string saved_primary_;
  File saved_;
  File at_exit_;
  Dataset data_;
  std::optional<ReplicationNode> node_;
  std::optional<Handover> handover_;
  bool has_loaded_keys_ = false;
  bool had_history_ = false;  // What has_history() returned when the process ended.
  bool is_untouched_ = true;
  ReplOffset replica_start_;  // The highest offset at which a replica has connected.
  WorldTime paused_until_{};  // for writers
  WorldTime started_{};
  WorldTime loaded_at_{};
  WorldTime was_primary_at_{};
  WorldTime written_at_{};
  std::optional<WorldTime> linked_at_;  // When this process last had a link to any primary.
  std::vector<std::pair<std::size_t, std::vector<Words>>> transactions_;  // by client
};

}  // namespace skein::sim
