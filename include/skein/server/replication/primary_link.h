// The replica's side of replication: the connection to our primary, the data set it sends, and
// its stream of writes.
//
// A state machine, replication/primary_link_machine.h, decides what to say next and what an answer means.
// PrimaryLink has the socket, the files and the loading. Until a new data set is complete and has been
// checked to the last byte, the old one stays.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <asio/io_context.hpp>

#include <skein/base/clock.h>
#include <skein/base/sync_token.h>
#include <skein/command/node_facts.h>
#include <skein/net/resp_client.h>
#include <skein/replication/primary_link_acks.h>
#include <skein/replication/primary_link_machine.h>
#include <skein/server/process/job_thread.h>
#include <skein/server/replication/full_sync.h>
#include <skein/server/replication/primary_calls.h>
#include <skein/services/replication_actions.h>

namespace skein {

class Config;
class Dispatcher;
class Keyspace;
class Loading;
class Log;
class ReplicationLog;
class ReplicationOwner;
class SessionRegistry;
class Snapshots;
class Turn;
struct History;
struct RdbFacts;

class PrimaryLink final : public std::enable_shared_from_this<PrimaryLink>, public RespClient::Owner {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    Keyspace& keyspace;
    Dispatcher& dispatcher;
    ReplicationLog& log;  // gets the primary's bytes unchanged
    const History& history;
    Snapshots& snapshots;  // a snapshot of ours has no business beside a full sync
    Loading& loading;
    Log& logger;
    NodeFacts& facts;
    Turn& turn;
    ReplicationOwner& node;
    SessionRegistry& sessions;  // where the link is shown as a client
  };
  class Owner {
   public:
    virtual ~Owner() = default;
    // A new data set is in place: it stands at `offset` of the history `id`. Our own replicas
    // must ask again, the log is restarted there.
    virtual void on_new_data(const ReplicationId& id, ReplOffset offset, const RdbFacts& facts) = 0;
    // The primary has accepted a partial resync. If `id` is new, the primary took it at offset `begins_at`.
    virtual void on_continued(const link_effect::Continue& resync) = 0;
    // The stream was damaged: our data can no longer be continued.
    virtual void on_history_lost() = 0;
    // The link is up or down, syncing began or ended.
    virtual void on_link_changed() = 0;
    // The load that kept the link from being left is over: `stop` ends it now.
    virtual void on_may_leave() = 0;
  };
  PrimaryLink(Parts parts, Owner& owner);
  ~PrimaryLink() override;
  PrimaryLink(const PrimaryLink&) = delete;
  PrimaryLink& operator=(const PrimaryLink&) = delete;

  // Connects, now and again until told otherwise.
  void follow(std::string host, std::uint16_t port);
  // False: not now. The old data is gone and the new set, which is complete and has been checked, is still
  // being loaded; half of it must not become a primary's data. `may_leave` tells when.
  bool stop();
  // The node is to follow its present primary after all.
  void stay();
  // Does not wait any longer after full syncs in vain.
  void hurry() { link_.hurry(); }
  // The node ends: what is being loaded is on disk as a whole, and left at that.
  void end();
  [[nodiscard]] bool is_following() const {
    return link_.stage() != PrimaryLinkMachine::Stage::kNone;
  }  // has been told whom
  [[nodiscard]] bool is_up() const {
    return link_.stage() == PrimaryLinkMachine::Stage::kConnected;
  }  // the stream flows
  [[nodiscard]] bool is_syncing() const { return link_.stage() == PrimaryLinkMachine::Stage::kSyncing; }
  [[nodiscard]] bool is_primary_down() const { return link_.is_primary_down(read_boot_clock()); }
  [[nodiscard]] bool is_awaiting_data() const {
    return link_.is_awaiting_data(read_boot_clock());
  }  // asked for, or under way
  [[nodiscard]] const std::string& host() const { return host_; }
  [[nodiscard]] std::uint16_t port() const { return port_; }
  [[nodiscard]] const std::string& listener_key() const { return listener_key_; }
  // FAILOVER: the next PSYNC to this primary carries the word. Whether it then continues or
  // sends a full sync, it has become a primary.
  void ask_to_take_over();
  // Asked, and neither refused nor up yet. Once it is false and the link is not up, the primary will not.
  [[nodiscard]] bool is_asking_to_take_over() const { return asking_to_take_over_; }
  [[nodiscard]] std::uint64_t bytes_in() const { return bytes_in_; }  // since the start

  // Tells the primary how far we are: every second, after GETACK, at the end of a full sync.
  void acknowledge();
  // This node's append-only file is on the disk up to there, or there is none: the primary is told, too.
  void on_file_kept(std::optional<ReplOffset> until);
  // On a synchronous link, sends an acknowledgement if AckPacer finds one due. Call it at each cluster tick
  // too.
  void acknowledge_progress();
  // Continues to apply the stream after a pause, without waiting for the cron.
  void resume();
  void on_cron(Now now);
  // In its place while the stream is not read: the primary hears from this node, and its silence does not
  // count.
  void keep_alive(MonoTime now);
  // masterauth, masteruser, repl-timeout and the like have changed.
  void apply_settings();

  // For how long nothing has come from this primary: while the link is down, since it went down. max(): its
  // data never has.
  [[nodiscard]] milliseconds silence() const;
  // The old data went for a new set that could not be loaded.
  [[nodiscard]] bool is_data_lost() const { return data_lost_; }
  // Returns whether writes of the primary have failed here and were skipped.
  [[nodiscard]] bool lacks_writes() const { return stream_.lacking_writes() > 0; }
  // Returns whether this replica's data may differ from its primary's stream. It is then never in sync.
  [[nodiscard]] bool has_diverged() const {
    return !host_.empty() && (data_lost_ || lacks_writes() || was_writable_);
  }
  [[nodiscard]] const PrimaryModules& primary_modules() const { return link_.primary_modules(); }
  // Returns the IP address and port of the primary. Requires is_up().
  [[nodiscard]] const std::string& remote_address() const { return stream_.session().address; }
  [[nodiscard]] const SyncToken& token() const { return link_.token(); }
  // Closes a synchronous link, so that the primary's writers do not wait for a long final save.
  void leave_in_sync_set();
  // Closes the link if it is streaming. It is opened again as after any other disconnect.
  void close_stream(const char* reason);
  // Drops the replication ID, and any connection on which it could still allow a partial resync.
  void discard_history();
  void fill(ReplicationFacts::Primary& facts, Now now) const;
  // Why full syncs were in vain lately; empty: they were not.
  [[nodiscard]] std::string sync_trouble() const;
  [[nodiscard]] LinkRejection rejection() const { return link_.rejection(); }
  // SelectDB of the stream, for snapshots: aux repl-stream-db.
  [[nodiscard]] int selected_db() const { return stream_.session().db; }
  // The data that was loaded at start says in which database the stream goes on.
  void select_db(int db);

 private:
  enum class Leaving : std::uint8_t { kNot, kForNobody, kForAnother };

  void on_socket_up() override;
  void on_socket_read(std::string_view bytes) override;
  void on_socket_written() override;
  void on_socket_down(const std::string& why) override;

  // Carries out effects in order, reads on or executes, tells what has changed.
  void handle(const PrimaryLinkMachine::Effects& effects);
  void carry_out(const PrimaryLinkMachine::Effects& effects);
  void carry_out(const link_effect::Connect& effect);
  void carry_out(const link_effect::Close& effect);
  void carry_out(const link_effect::Send& effect);
  void carry_out(const link_effect::BeginFullSync& effect);
  void carry_out(const link_effect::Payload& effect);
  void carry_out(const link_effect::PayloadComplete& effect);
  void carry_out(const link_effect::AbandonFullSync& effect);
  void carry_out(const link_effect::Continue& effect);
  void carry_out(const link_effect::Stream& effect);
  void carry_out(const link_effect::Acknowledge& effect);
  void carry_out(const link_effect::TakeOverAnswered& effect);
  void carry_out(const link_effect::SendDataset& effect);
  void carry_out(const link_effect::Say& effect);

  void send_dataset_part(std::string_view bytes);
  void fail_sync(SyncFailure trouble, const std::string& why);
  void on_installed(FullSync::Installed installed);
  void new_data(const RdbFacts& facts);
  void forget_history();
  [[nodiscard]] static std::string one_line(std::string text);
  // Whether the link has to be kept until the data set that replaces ours is here; from then on it is left.
  bool leave_later(Leaving how);
  [[nodiscard]] bool is_paused() const;
  [[nodiscard]] bool awaits_failover() const;
  void report_long_pause(MonoTime now);
  void go_on();
  void execute();
  void execute_later();
  [[nodiscard]] std::optional<ReplOffset> safe_offset() const;
  [[nodiscard]] StreamProgress progress() const;
  void tell_changes();
  void begin_session();
  void end_session();
  void close_later();
  [[nodiscard]] std::optional<PrimaryLinkMachine::Place> place() const;
  [[nodiscard]] PrimaryLinkMachine::Settings settings_of_link() const;

  Parts parts_;
  Owner& owner_;
  const std::string listener_key_;  // See prove_listener().
  PrimaryLinkMachine link_;
  PrimaryCalls stream_;
  std::string host_;
  std::uint16_t port_ = 0;
  std::shared_ptr<RespClient> socket_;
  std::optional<ReplOffset> file_kept_;
  // The primary was last told less than it had sent: it hears of it once the disk has that.
  std::optional<ReplOffset> owes_kept_;
  bool connected_ = false;
  bool reading_ = false;
  bool executing_later_ = false;
  bool registered_ = false;
  bool is_sending_dataset_ = false;  // The snapshot is being written for SendDataset.
  // Bytes of the handshake and of payloads. The stream's bytes are read into its own buffer.
  std::vector<char> buffer_;
  std::unique_ptr<JobThread> jobs_;
  std::shared_ptr<FullSync> sync_;
  ReplicationId sync_id_;
  ReplOffset sync_offset_;
  // Grows when what was under way is over: effects behind it are out of date.
  std::uint64_t round_ = 0;
  bool history_lost_ = false;
  // As soon as what is being loaded is there; the other one is `host_` and `port_` already.
  Leaving leaving_ = Leaving::kNot;
  bool asking_to_take_over_ = false;
  bool was_up_ = false;
  bool has_had_data_ = false;  // of this primary, since it is followed
  bool was_writable_ = false;  // The settings have allowed local changes since the last full sync.
  AckPacer ack_pacer_;
  bool data_lost_ = false;  // the set is empty: what was to replace it could not be loaded
  bool was_syncing_ = false;
  bool shut_ = false;
  MonoTime down_since_{};
  // When a command closed the link. The socket is closed later, possibly after a slow command.
  std::optional<MonoTime> killed_at_;
  std::optional<MonoTime> awaits_failover_since_;
  bool is_pause_long_ = false;
  MonoTime payload_complete_{};
  std::uint64_t bytes_in_ = 0;
};

}  // namespace skein
