// Carries out what the machine of the link says: the socket, the full sync, the stream.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <skein/net/resp_client.h>
#include <skein/replication/primary_link_machine.h>
#include <skein/server/process/job_thread.h>
#include <skein/server/replication/primary_link.h>

#include <skein/server/replication/full_sync.h>
#include <skein/server/replication/primary_calls.h>

namespace skein {

class PrimaryLink::State : public std::enable_shared_from_this<State>, public RespClient::Owner {
 public:
  State(Parts parts, PrimaryLink::Owner& owner);
  ~State() override;

  void follow(std::string host, std::uint16_t port);
  bool stop();
  void stay();
  void end();
  // Nothing is told to anybody any more.
  void shut();
  void ask_to_take_over();
  void hurry() { link_.hurry(); }
  [[nodiscard]] std::string sync_trouble(MonoTime now) const;
  void acknowledge();
  void on_file_kept(std::optional<ReplOffset> until);
  void on_cron(Now now);
  void keep_alive(MonoTime now);
  void apply_settings();
  [[nodiscard]] milliseconds silence(MonoTime now) const;
  [[nodiscard]] bool lacks_writes() const { return stream_.lacking_writes() > 0; }
  [[nodiscard]] bool is_data_lost() const { return data_lost_; }
  [[nodiscard]] bool has_diverged() const {
    return !host_.empty() && (data_lost_ || lacks_writes() || was_writable_);
  }
  [[nodiscard]] const SyncToken& token() const { return link_.token(); }
  void leave_in_sync_set();
  void fill(ReplicationFacts::Primary& facts, Now now) const;
  void select_db(int db);

  [[nodiscard]] bool is_following() const { return link_.stage() != PrimaryLinkMachine::Stage::kNone; }
  [[nodiscard]] bool is_up() const { return link_.stage() == PrimaryLinkMachine::Stage::kConnected; }
  [[nodiscard]] bool is_syncing() const { return link_.stage() == PrimaryLinkMachine::Stage::kSyncing; }
  [[nodiscard]] bool is_primary_down(MonoTime now) const { return link_.is_primary_down(now); }
  [[nodiscard]] bool is_awaiting_data(MonoTime now) const { return link_.is_awaiting_data(now); }
  [[nodiscard]] bool is_asking_to_take_over() const { return asking_to_take_over_; }
  [[nodiscard]] const std::string& host() const { return host_; }
  [[nodiscard]] std::uint16_t port() const { return port_; }
  [[nodiscard]] std::uint64_t bytes_in() const { return bytes_in_; }
  [[nodiscard]] int selected_db() const { return stream_.session().db; }

 private:
  enum class Leaving : std::uint8_t { kNot, kForNobody, kForAnother };

  void on_socket_up() override;
  void on_socket_read(std::string_view bytes) override;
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
  void carry_out(const link_effect::Say& effect);

  void fail_sync(SyncFailure trouble, const std::string& why);
  void on_installed(FullSync::Installed installed);
  void new_data(const RdbFacts& facts);
  void forget_history();
  [[nodiscard]] static std::string one_line(std::string text);
  // Whether the link has to be kept until the data set that replaces ours is here; from then on it is left.
  bool leave_later(Leaving how);
  [[nodiscard]] bool is_paused() const;
  void go_on();
  void execute();
  void execute_later();
  [[nodiscard]] std::optional<ReplOffset> safe_offset() const;
  void acknowledge_progress();
  void tell_changes();
  void begin_session();
  void end_session();
  void close_later();
  [[nodiscard]] std::optional<PrimaryLinkMachine::Place> place() const;
  [[nodiscard]] PrimaryLinkMachine::Settings settings_of_link() const;

  Parts parts_;
  PrimaryLink::Owner& owner_;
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
  std::optional<ReplOffset> sent_safe_offset_;
  bool data_lost_ = false;  // the set is empty: what was to replace it could not be loaded
  bool was_syncing_ = false;
  bool shut_ = false;
  MonoTime down_since_{};
  // When a command closed the link. The socket is closed later, possibly after a slow command.
  std::optional<MonoTime> killed_at_;
  MonoTime payload_complete_{};
  std::uint64_t bytes_in_ = 0;
};

}  // namespace skein
