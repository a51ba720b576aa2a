// Runs the node's cluster member: feeds it packets, links, ticks and saves, and carries out
// what it wants done, in order.
//
// Owns the member, the bus and nodes.conf. Decides nothing about the cluster.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include <skein/cluster/node/node.h>
#include <skein/config/config.h>
#include <skein/dispatch/cluster_router.h>
#include <skein/doctor/condition.h>
#include <skein/keyspace/keyspace.h>
#include <skein/net/bus_link.h>
#include <skein/net/name_lookup.h>
#include <skein/pubsub/keyspace_notifier.h>
#include <skein/server/cluster/cluster_owner.h>
#include <skein/server/cluster/nodes_file.h>
#include <skein/server/process/job_thread.h>
#include <skein/services/cluster_actions.h>

namespace skein {

// From where this node is to copy its data, while it is a replica.
struct ReplicationSource {
  NodeId primary;
  std::string ip;
  std::uint16_t port = 0;
  SyncToken token{};
  friend bool operator==(const ReplicationSource&, const ReplicationSource&) = default;
};

class ClusterRunner final : public ClusterActions,
                            public KeyspaceNotifier::Forwarder,
                            private BusOwner,
                            private SlotKeys {
 public:
  // Loads and locks nodes.conf, makes sure that no other node lives under its identity,
  // listens on the bus and begins to tick. The working directory must be `dir` by then.
  // Blocks for at most two seconds (the question after the identity). All references must
  // outlive the runner.
  static Result<std::unique_ptr<ClusterRunner>> start(asio::io_context& loop, const Config& config,
                                                      Keyspace& keyspace, JobThread& jobs,
                                                      ClusterOwner& owner);
  ~ClusterRunner() override;

  [[nodiscard]] ClusterNode& node() { return *node_; }
  [[nodiscard]] const ClusterNode& node() const { return *node_; }
  // For NodeFacts::router and served_slots, which stay at their addresses.
  [[nodiscard]] ClusterRouter& router() { return router_; }

  // Does what the member decided. With `operators` it returns only when what must be saved
  // is saved.
  void carry_out_effects(bool operators) {
    run_effects(operators, node_->sync.uses_sync_replication());
    owner_.after_input();
  }
  // Like carry_out_effects(false), for use from ClusterOwner::after_input.
  void carry_out_own_effects() { run_effects(false, node_->sync.uses_sync_replication()); }
  // Like carry_out_effects(false), for the end of an event loop iteration.
  void on_end_of_turn() { run_effects(false, false); }
  // The data has changed: a member that wants to know is told.
  void tell_data();
  [[nodiscard]] DataStatus data_facts() const { return owner_.data_facts(); }
  // A change of role, or the loss of a slot, waits for the end of a call that runs long.
  [[nodiscard]] bool has_postponed() const {
    return !postponed_.empty() || router_.would_lose_slots(node_->topology());
  }
  // From now on no packet leaves, until told otherwise: the others keep what they think of this node.
  void fall_silent(bool silent) { silent_ = silent; }
  [[nodiscard]] bool locks_role() const override {
    return node_->group.group_state() != GroupState::kPlain || node_->settings().is_witness;
  }
  void carry_out_command() override { carry_out_effects(true); }
  // A change that must be saved is noted where the next start finds it, and saved in the background.
  void carry_out_slot_move() override;
  void publish(Session& publisher, std::string_view channel, std::string_view message,
               bool to_shard) override;
  // Key events, for clients that listen on other nodes: KeyspaceNotifier::Forwarder.
  [[nodiscard]] bool has_subscribers() const override { return node_->pubsub.has_key_event_subscribers(); }
  void forward(std::string_view channel, std::string_view event) override {
    node_->pubsub.publish(channel, event, Audience::kKeyEventSubscribers);
  }
  // Whether this node's primary tells here what happens to the keys of both.
  [[nodiscard]] bool is_told_by_primary() const {
    return is_replica() && node_->pubsub.primary_tells_key_events();
  }
  // After CONFIG SET of cluster-*, port, tcp-backlog or bind-source-addr.
  void apply_settings();
  // From the settings, or from the file that they name. They act with the next `apply_settings`.
  [[nodiscard]] Result<void> read_secrets();
  [[nodiscard]] const Bus& bus() const { return bus_; }
  // Returns why the password does not protect the bus, or nullopt if it does or there is a cluster-secret.
  [[nodiscard]] std::optional<NodeCondition::OpenBus> open_bus_condition() const;
  // Returns nullopt without a cluster-secret.
  [[nodiscard]] std::optional<NodeCondition::BusSecret> secret_condition() const;
  [[nodiscard]] IsShared shared_names() const;
  // Returns why the last save of nodes.conf failed, or an empty string.
  [[nodiscard]] const std::string& save_error() const { return save_error_; }
  void note_links(NodeCondition& to) const;
  // The working directory is another one now, and with it what a relative cluster-config-file means: it is
  // made and locked there, with everything, when this returns without an error.
  Result<void> follow_directory();
  // The configuration file on disk says so too.
  void on_config_rewritten() { file_->leave_first_place(); }
  [[nodiscard]] const std::string& config_path() const { return file_->path(); }
  [[nodiscard]] const std::shared_ptr<NodesFile>& file() const { return file_; }
  // Returns the secret that signs this node's packets, or an empty string if the bus does not require one.
  [[nodiscard]] std::string_view required_secret() const {
    return bus_.secrets().info().is_required && !secrets_.empty() ? secrets_.front() : std::string_view();
  }
  // The bus is closed and the last state saved; nothing happens after it.
  void stop();

  [[nodiscard]] const std::optional<ReplicationSource>& replication_source() const { return source_; }

  // For INFO.
  struct Figures {
    std::uint64_t connections = 0;   // cluster_connections: those there are
    std::uint64_t links_memory = 0;  // mem_cluster_links
  };
  [[nodiscard]] Figures figures() const;
  [[nodiscard]] std::size_t link_count() const { return bus_.link_count(); }
  // The bytes held for links and not for keys, as maxmemory asks again and again.
  [[nodiscard]] std::uint64_t buffered() const { return bus_.buffered(); }
  [[nodiscard]] LinkFigures link_figures(LinkId link) const override;
  [[nodiscard]] std::uint64_t links_over_limit() const override { return bus_.links_over_limit(); }
  [[nodiscard]] std::uint64_t messages_dropped() const override {
    return bus_.messages_dropped() + node_->pubsub.messages_dropped();
  }

  void ignore_packets_of(std::int64_t type) override { ignored_type_ = type; }

  [[nodiscard]] bool is_replica() const { return node_->topology().self().is_replica(); }
  [[nodiscard]] bool is_saved() const override;

 private:
  struct Save;
  struct Probe;

  ClusterRunner(asio::io_context& loop, const Config& config, Keyspace& keyspace, JobThread& jobs,
                ClusterOwner& owner, NodesFile::Loaded loaded, std::vector<std::string> secrets);

  // Returns the secrets for the current settings. Derives one only if the password has changed.
  [[nodiscard]] std::shared_ptr<const BusSecrets> current_secrets();
  [[nodiscard]] BusAdmission admission_of_unknown(bool is_protected) const;
  [[nodiscard]] bool is_known_peer(const NodeId& id) const;
  [[nodiscard]] BusAdmission check_admission(std::string_view remote_ip,
                                             std::string_view packet) const override;
  // Returns true, at most every ten minutes for each peer and cause, if the refusal should be logged.
  [[nodiscard]] bool is_new_refusal(std::string_view peer, BusTrouble trouble);
  BusKey on_bus_accepted() override;
  void on_bus_up(BusKey link) override;
  void on_bus_down(BusKey link) override;
  void on_bus_packet(BusKey link, std::string_view remote_ip, std::string_view local_ip,
                     std::string_view bytes) override;
  void on_bus_messages(BusKey link, const NodeId& sender, std::string_view bytes) override;
  void on_bus_caught_up() override { owner_.resume_publishers(); }
  void on_bus_trouble(BusKey link, std::string_view peer, BusTrouble trouble) override;
  void on_bus_handshake_failed(std::string_view peer, std::string_view why) override;
  void on_bus_accept_failed(std::string_view why) override;
  void on_bus_name_unknown(std::string_view name, std::string_view why) override;

  [[nodiscard]] std::uint64_t keys_in(Slot slot) const override;
  [[nodiscard]] std::uint64_t total_keys() const override;
  [[nodiscard]] bool is_ahead_of(const DataPosition& place) const override;

  [[nodiscard]] NodeSettings member_settings() const;
  void tick_later();
  void tick();
  void publish_changes();
  void follow_source();
  [[nodiscard]] Result<void> note_state();
  void carry_out(const OpenLink& effect);
  void carry_out(const ResolveName& effect);
  void carry_out(const ProbePort& effect);
  void carry_out(const CloseLink& effect);
  void carry_out(const TrustLink& effect);
  void carry_out(const SendPacket& effect);
  void carry_out(SaveTopology& effect);
  void carry_out(const SlotsLost& effect);
  void carry_out(const ReplicateFrom& effect);
  void carry_out(const StopReplicating& effect);
  void carry_out(const ClosePrimaryLink& effect);
  void carry_out(const EmptyDataset& effect);
  void carry_out(const PauseWriters& effect);
  void carry_out(const ResumeWriters& effect);
  void carry_out(const HandoverEnded& effect);
  void carry_out(const AskToTakeOver& effect);
  void carry_out(const WakeAt& effect);
  void carry_out(const MessageHeard& effect);
  void carry_out(const StateChanged& effect);
  void run_effects(bool for_operator, bool notifies_sync);
  void carry_out(const LogEvent& effect);
  // Saving.
  void save_in_background();
  void on_saved_in_background(const std::shared_ptr<Save>& save);
  // False when it could not be saved.
  bool save_at_once();
  bool conclude_save(const Result<void>& outcome);

  const Config& config_;
  Keyspace& keyspace_;
  JobThread& jobs_;
  ClusterOwner& owner_;
  std::shared_ptr<NodesFile> file_;  // shared with a save under way
  std::uint16_t bus_port_;
  std::vector<std::string> bound_ips_;  // of the bus: a later change of `bind` does not move it
  std::vector<std::string> secrets_;
  std::string derived_from_;  // The password from which `derived_` was made.
  std::shared_ptr<const BusSecrets> derived_;
  ClusterRouter router_;
  std::unique_ptr<ClusterNode> node_;
  Bus bus_;
  asio::steady_timer timer_;  // of ticks
  asio::steady_timer wake_timer_;
  std::map<std::string, NameLookup> lookups_;  // pending, by name
  std::map<NodeId, std::shared_ptr<Probe>> probes_;
  std::map<std::pair<std::string, BusTrouble>, MonoTime> logged_refusals_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  std::shared_ptr<Save> save_;  // the one under way, or failed and waiting to be tried again
  std::string save_error_;
  std::shared_ptr<const UnsavedState> saved_state_;  // of the last save; null: not known
  Epoch saved_epoch_;                                // this node's own, as of the last save
  std::optional<ReplicationSource> source_;
  Effects postponed_;  // until a call that runs long has ended
  std::uint64_t inbound_links_ = 0;
  std::uint64_t published_revision_ = 0;
  std::uint64_t published_renewals_ = 0;  // of the lease to write
  bool changed_ = false;                  // beyond what the revision tells
  bool for_operator_ = false;
  std::int64_t ignored_type_ = -1;
  bool silent_ = false;
};

}  // namespace skein
