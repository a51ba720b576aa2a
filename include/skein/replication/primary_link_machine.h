// The replica's side of the link to its primary: when to connect, what to say, what an answer
// means, where the payload of a full sync ends and the stream begins.
//
// Knows no sockets, no files and no data: it is told what happened and gives effects, to be carried out in
// their order. The daemon and a simulator run the same machine. The machine's owner judges what a payload
// holds and how the stream is executed. src/replication/README.md has the states drawn.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/link_rejection.h>
#include <skein/base/sync_token.h>
#include <skein/base/time.h>
#include <skein/replication/peer_verdict.h>
#include <skein/replication/sync_retry.h>

namespace skein {

namespace link_effect {

struct Connect {};  // to the primary; on_connected or on_lost tells how it went
struct Close {};    // the connection, if there is one; nothing it still brings counts
struct Send {
  std::string bytes;
};
struct BeginFullSync {
  std::optional<ReplicationId> id;      // none: the primary knows SYNC alone
  ReplOffset offset;                    // of the first byte behind the payload
  std::optional<std::uint64_t> length;  // none: the payload says where it ends
};
struct Payload {
  std::string_view bytes;
};
// All of it is here: answer on_installed or on_sync_failed, later if need be. Meanwhile
// nothing has to be read.
struct PayloadComplete {};
struct AbandonFullSync {};  // what there is of it is worth nothing
struct Continue {
  std::optional<ReplicationId> id;  // the history's new name
  ReplOffset begins_at{};           // The offset at which the primary took that ID, or 0 if it did not say.
  std::string recovery_points{};    // The shard's latest recoveries, if the primary has sent any.
  ReplicationId previous_id{};      // The primary's ID up to `begins_at`, or none if it did not say.
};
struct Stream {
  std::string_view bytes;
};
struct Acknowledge {};  // tell the primary how far we are
// The primary's answer to PSYNC ... FAILOVER. If `taken`, it is a primary, whatever it sends next.
struct TakeOverAnswered {
  bool taken;
};
// Send a snapshot to the primary, which has crashed and lacks writes. Close abandons it. The owner reports
// its progress with note_heard(), and a failure with on_lost().
struct SendDataset {};
struct Say {
  enum class Level : std::uint8_t { kNotice, kWarning };
  Level level;
  std::string text;
};

}  // namespace link_effect

using LinkEffect =
    std::variant<link_effect::Connect, link_effect::Close, link_effect::Send, link_effect::BeginFullSync,
                 link_effect::Payload, link_effect::PayloadComplete, link_effect::AbandonFullSync,
                 link_effect::Continue, link_effect::Stream, link_effect::Acknowledge,
                 link_effect::TakeOverAnswered, link_effect::SendDataset, link_effect::Say>;

class PrimaryLinkMachine {
 public:
  struct Settings {
    std::string user;      // masteruser
    std::string password;  // masterauth; empty: none is sent
    std::uint16_t listening_port = 0;
    std::string announced_ip;
    nanoseconds timeout{seconds{60}};  // repl-timeout
    bool may_be_promoted = true;       // Otherwise the primary need not check this replica.
    // The password is this node's requirepass, which is not sent to a primary that answers PING without it.
    bool is_password_implied = false;
    std::string listener_key{};    // See prove_listener().
    bool offers_recovery = false;  // The owner carries out SendDataset.
  };
  // The place in a history that this node holds, and wants to go on from.
  struct Place {
    ReplicationId id;
    ReplOffset offset;
    // Where the last write ends. It is empty if the data may differ from the stream.
    std::optional<ReplOffset> last_write{};
  };
  enum class Stage : std::uint8_t { kNone, kWaiting, kConnecting, kHandshake, kSyncing, kConnected };
  // Views in effects are good until the next event.
  using Effects = std::vector<LinkEffect>;

  explicit PrimaryLinkMachine(Settings settings) : settings_(std::move(settings)) {}
  void set(Settings settings) { settings_ = std::move(settings); }
  // In a cluster, the node that is meant: another one may have its address by now, and then refuses.
  void mean(const NodeId& source, const NodeId& self) {
    source_ = source;
    self_ = self;
  }
  // With a token, the handshake fails unless the primary supports synchronous replication.
  void set_token(const SyncToken& token) { token_ = token; }
  [[nodiscard]] const SyncToken& token() const { return token_; }

  // `primary` is a name for the log.
  [[nodiscard]] Effects follow(std::string primary, MonoTime now);
  [[nodiscard]] Effects stop();
  // The link is asked for: a machine that is waiting tries as soon as a link may be made again.
  void hurry();
  // The next PSYNC carries the word FAILOVER.
  void ask_to_take_over() { taking_over_ = true; }

  [[nodiscard]] Effects on_connected(MonoTime now);
  // The connection could not be made, or ended.
  [[nodiscard]] Effects on_lost(std::string_view why, MonoTime now);
  [[nodiscard]] Effects on_bytes(std::string_view bytes, const std::optional<Place>& place, MonoTime now);
  // The new data set is in place.
  [[nodiscard]] Effects on_installed(MonoTime now);
  // The data set that was received cannot be used.
  [[nodiscard]] Effects on_sync_failed(SyncFailure trouble, std::string_view why, MonoTime now);
  // The stream cannot be followed any further: nothing but a full sync is left.
  [[nodiscard]] Effects on_stream_broken(std::string_view why, MonoTime now);
  [[nodiscard]] Effects on_tick(MonoTime now);
  // Bytes of the stream came by another way than on_bytes.
  void note_heard(MonoTime now) { heard_ = now; }

  [[nodiscard]] Stage stage() const;
  // Describes the primary of the last complete handshake.
  [[nodiscard]] const PrimaryModules& primary_modules() const { return primary_modules_; }
  // The primary was asked for its data and has refused nothing. It may gather others first, or make a
  // snapshot, but it says every few seconds that it is there: one that does not is not counted on.
  [[nodiscard]] bool is_awaiting_data(MonoTime now) const;
  // The primary cannot be reached, or says that it cannot serve anyone. A primary that rejects this replica,
  // for a wrong password for example, is not down.
  [[nodiscard]] bool is_primary_down(MonoTime now) const;
  // Returns why the last handshake failed, if the reason is one of these.
  [[nodiscard]] LinkRejection rejection() const { return rejection_; }
  // Bytes of the stream may be executed; false while a payload is being installed.
  [[nodiscard]] bool is_streaming() const { return std::holds_alternative<Streaming>(phase_); }
  [[nodiscard]] bool is_installing() const { return std::holds_alternative<Installing>(phase_); }
  // A primary that knows SYNC alone takes no acknowledgements.
  [[nodiscard]] bool acknowledges() const { return is_streaming() && !old_protocol_; }
  [[nodiscard]] MonoTime heard() const { return heard_; }
  // Of the payload: -1 before its length is known, 0 when it is sent without one.
  [[nodiscard]] std::int64_t payload_total() const;
  [[nodiscard]] std::int64_t payload_received() const;

  // Full syncs that were in vain, or gave a stream that could not be followed, since the last good one.
  [[nodiscard]] const SyncRetry& patience() const { return patience_; }
  // When it is tried again; nothing: it is being tried, or works.
  [[nodiscard]] std::optional<MonoTime> next_attempt() const;

 private:
  static void say(Effects& effects, link_effect::Say::Level level, std::string text);

  enum class Question : std::uint8_t {
    kPing,
    kAuth,
    kPort,
    kIp,
    kCapabilities,
    kToken,
    kVersion,
    kRedis8,
    kModule,
    kOffer,
    kDataset,
    kPsync
  };

  struct Idle {};
  struct Waiting {
    MonoTime until;
  };
  struct Connecting {
    MonoTime since;
  };
  struct Introducing {
    std::vector<Question> open;   // answers to come, in order
    bool asked_for_more = false;  // PSYNC named a place
    bool has_listed_modules = false;
    bool wants_offer =
        false;  // The primary is recovering from a crash, and has not had this replica's offer.
    PrimaryModules modules{};
  };
  struct AwaitingPayload {
    std::optional<ReplicationId> id;
    ReplOffset offset;
  };
  struct Receiving {
    std::optional<std::uint64_t> length;
    std::uint64_t received = 0;
    std::string mark;  // what ends a payload without a length
    std::string held;  // bytes that may be the beginning of the mark
  };
  struct Installing {
    std::uint64_t received;
    std::int64_t total;
    bool lost = false;  // the connection: what is here is installed all the same
  };
  struct Streaming {
    MonoTime acknowledged;
  };
  using Phase =
      std::variant<Idle, Waiting, Connecting, Introducing, AwaitingPayload, Receiving, Installing, Streaming>;

  void connect(bool again, MonoTime now, Effects& effects);
  // Closes, and tries again when the time for it has come.
  void retry(MonoTime now, Effects& effects);
  void fail(std::string text, MonoTime now, Effects& effects);
  // The full sync under way has failed.
  void lose_sync(SyncFailure trouble, std::string_view why, MonoTime now, Effects& effects);

  // Takes a line out of `bytes`; nothing while it is incomplete. A line too long ends the link.
  [[nodiscard]] std::optional<std::string> take_line(std::string_view& bytes, MonoTime now, Effects& effects);
  void on_answer(std::string line, const std::optional<Place>& place, MonoTime now, Effects& effects);
  void on_pong(const std::string& line, MonoTime now, Effects& effects);
  void on_capabilities_answer(std::string_view line);
  void on_version_answer(std::string_view line, Effects& effects);
  void offer(const Place& place, Effects& effects);
  void on_offer_answer(std::string_view line, Effects& effects);
  void on_dataset_answer(const std::string& line, MonoTime now, Effects& effects);
  void on_auth_answer(const std::string& line, MonoTime now, Effects& effects);
  void on_psync_answer(const std::string& line, const std::optional<Place>& place, MonoTime now,
                       Effects& effects);
  void on_full_resync(std::string_view rest, MonoTime now, Effects& effects);
  void on_continue(std::string_view rest, const std::optional<Place>& place, MonoTime now, Effects& effects);
  void on_psync_refused(const std::string& line, MonoTime now, Effects& effects);
  void on_payload_head(const std::string& line, MonoTime now, Effects& effects);
  void introduce(bool logs_in, Effects& effects);
  void ask(const std::optional<Place>& place, Effects& effects);
  void take_payload(std::string_view& bytes, Effects& effects);
  void take_counted(Receiving& receiving, std::string_view& bytes, Effects& effects);
  void take_marked(Receiving& receiving, std::string_view& bytes, Effects& effects);
  void complete(Effects& effects);
  void stay_known(MonoTime now, Effects& effects);

  Settings settings_;
  std::string primary_;
  NodeId source_;
  NodeId self_;
  SyncToken token_;
  Phase phase_;
  PrimaryModules primary_modules_;
  MonoTime heard_{};
  MonoTime attempted_{};
  MonoTime said_newline_{};
  SyncRetry patience_;
  bool primary_was_down_ = false;  // at the last contact or attempt
  LinkRejection rejection_ = LinkRejection::kNone;
  bool taking_over_ = false;
  bool old_protocol_ = false;
  std::string line_;   // the beginning of a line
  std::string kept_;   // behind the payload, until it has been installed
  std::string given_;  // what a view in an effect points to
};

}  // namespace skein
