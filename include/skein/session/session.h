// One client as state, free of sockets: who it is, how it speaks, what it has begun.
//
// The connection that carries its bytes is known only as `Peer`. The registry of all
// sessions is session_registry.h, WATCH's table is watch.h.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/owned_bytes.h>
#include <skein/base/time.h>
#include <skein/command/table/gates.h>
#include <skein/resp/output.h>
#include <skein/resp/reply_writer.h>
#include <skein/session/client_totals.h>
#include <skein/session/replica_session.h>
#include <skein/session/subscriptions.h>
#include <skein/session/tracking_session.h>

namespace skein {

struct Command;     // skein/command/table/command.h
struct User;        // skein/acl/user.h
struct WantedKeys;  // skein/session/key_waits.h
class Session;
class WaitingRoom;  // skein/session/waiting_room.h
class WatchTable;   // skein/session/watch.h

// The connection that carries a session, as far as the session may ask things of it.
class Peer {
 public:
  virtual ~Peer() = default;
  // Ends the connection: at once, or once what was written has left.
  virtual void close(bool after_replies) = 0;
  // Bytes received and not yet executed, and the memory that holds them.
  struct InputFigures {
    std::size_t unread = 0;
    std::size_t memory = 0;
  };
  [[nodiscard]] virtual InputFigures input_figures() const = 0;
  // Whether its socket takes nothing more for now.
  [[nodiscard]] virtual bool waits_to_send() const { return false; }
  // Of one whose session is closing: it stays until it has read what it is owed.
  [[nodiscard]] virtual bool lingers() const { return false; }
  // The memory of an argument of the call under way if it lies in an allocation of its own, or nothing. A
  // caller that takes it keeps the bytes where they are until the call has ended.
  [[nodiscard]] virtual OwnedBytes take_argument(std::string_view) { return {}; }
  // The session has something to execute or to send outside its own turn.
  virtual void wake() = 0;
  // Something is about to be written to its output that it has not asked for: it leaves with the turn's
  // replies.
  virtual void expect_push() {}
  // The words of the next request of a session whose call is suspended, for the script debugger. None: it has
  // not come yet. Nothing: it never will.
  [[nodiscard]] virtual std::optional<std::vector<std::string>> take_request() { return std::nullopt; }
};

// A call that owns its arguments.
struct OwnedCall {
  const Command* command = nullptr;
  std::vector<std::string> arguments;
  // Allocated for it, beside itself. Up to a quarter more than its bytes: the rest would be taken for keys.
  [[nodiscard]] std::size_t memory() const;
};

struct Transaction {
  std::vector<OwnedCall> calls;
  std::size_t bytes = 0;          // of all arguments
  std::size_t bytes_to_keep = 0;  // of those of calls that may be refused for lack of memory
  std::size_t memory = 0;         // allocated for all of it
  bool refused = false;           // a call could not be queued: EXEC answers EXECABORT
  bool may_run_long = false;      // one of the calls runs or compiles a script
  std::uint32_t gates = 0;        // that one of the calls has to pass
};

struct WatchedKey {
  int db;
  std::string key;
};

// The event that a suspended call waits for.
enum class SuspendReason : std::uint8_t {
  kPaused,
  kReplicas,      // WAIT
  kDisks,         // WAITAOF
  kNoLease,       // a write, while this primary may have been replaced
  kReadLease,     // any use of the data, until this synchronous primary has confirmed its role
  kEpoch,         // a command that raises the config epoch, until other nodes know the current one
  kKeysInFlight,  // a key of the call is on its way to another node
  kMigrating,     // MIGRATE itself
  kSlotHandover,  // the outcome of an atomic slot migration
  kImport,        // a migration link, while this node cannot take more data
  kHandover,      // SHUTDOWN, while a replica takes over
  kSeeds,         // CLUSTER BOOTSTRAP, DOCTOR or REBALANCE, while other nodes are asked
  kSettings,      // CLUSTER APPLY or SETTINGS, while the nodes agree on the change
  kPeerHello,     // SENTINEL MASTER and the like, until a restarted Sentinel has heard from another one
  kRunsLong,      // its own next slice
  kBusy,          // the end of another client's call that runs long
  kDebugged,      // the end of the process in which its script is debugged
  kKeys           // a value at one of its keys
};

// A call that answers later, as it stands in the waiting room. When it goes, its place does.
struct SuspendedCall {
  SuspendedCall(Session& waiting, SuspendReason what_for);
  SuspendedCall(const SuspendedCall&) = delete;
  SuspendedCall& operator=(const SuspendedCall&) = delete;
  ~SuspendedCall();

  Session& session;
  OwnedCall call;
  SuspendReason reason;
  std::uint64_t wanted = 0;  // WAIT, WAITAOF: so many replicas
  bool wants_own = false;    // WAITAOF: and this node's disk
  std::unique_ptr<WantedKeys> wanted_keys;
  // Not set: the wait ends with what it is for, or not at all.
  std::function<void(ReplyWriter&)> late_reply;

  // The room's own.
  WaitingRoom* room = nullptr;
  std::uint64_t arrival = 0;
  MonoTime until{};
};

// SCRIPT DEBUG: the next script runs under the debugger, in a copy of the node or in the node itself.
enum class DebugMode : std::uint8_t { kOff, kForked, kInPlace };

enum class ReplyMode : std::uint8_t { kOn, kOff, kSkipNext, kSkipping };

// CLIENT SETINFO: the library that a client says it uses.
struct ClientLibrary {
  std::string name;
  std::string version;
};

class Session {
 public:
  Session(std::uint64_t id, Peer* peer) : id_(id), peer_(peer), writer_(output_) {}
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  [[nodiscard]] std::uint64_t id() const { return id_; }
  [[nodiscard]] Peer* peer() const { return peer_; }
  // For CLIENT LIST and KILL.
  [[nodiscard]] bool is_gone() const { return closing && (peer_ == nullptr || !peer_->lingers()); }
  [[nodiscard]] Output& output() { return output_; }
  [[nodiscard]] const Output& output() const { return output_; }
  [[nodiscard]] ReplyWriter& writer() { return writer_; }
  [[nodiscard]] int protocol() const { return writer_.protocol(); }

  // Gates this session shuts.
  [[nodiscard]] std::uint32_t gates() const { return gates_; }
  [[nodiscard]] bool shuts(std::uint32_t which) const { return (gates_ & which) != 0; }
  void shut(std::uint32_t which, bool on) { gates_ = on ? gates_ | which : gates_ & ~which; }
  [[nodiscard]] bool authenticated() const { return !shuts(gate::kAuth); }
  // Returns whether the connection exceeds maxclients, and has not turned out to be a synchronous replica.
  [[nodiscard]] bool is_over_limit() const {
    return shuts(gate::kOverLimit) && (!is_replica() || replica->token.empty());
  }
  [[nodiscard]] bool is_discovery() const { return shuts(gate::kDiscovery); }
  // Returns whether the client may be anonymous, so that its requests and replies have small limits.
  [[nodiscard]] bool is_untrusted() const { return shuts(gate::kAuth | gate::kDiscovery); }
  [[nodiscard]] bool uses_ipv6() const { return !unix_socket && address.find(':') != address.rfind(':'); }
  // The session's connection carries the replication stream, or is about to.
  [[nodiscard]] bool is_replica() const { return replica != nullptr && replica->is_replica(); }

  // Begins, and forgets, a transaction. Forgetting does not unwatch; `discard_transaction` in watch.h does.
  void begin_transaction();
  void end_transaction();

  // ASKING is good for one command, or for the transaction that this one begins.
  void begin_asking();
  void end_asking();

  // Ends the wait of a call that does not run anew. `reply` is told the writer; what it writes is as mute as
  // the call's reply was to be. The answer is the call.
  template <typename Reply>
  std::unique_ptr<SuspendedCall> answer_suspended(Reply&& reply) {
    auto call = std::move(suspended);
    reply(writer_);
    end_reply();
    return call;
  }

  // The output for a push: data that the client has not asked for just now, as messages and invalidations. A
  // push may stand between replies and never inside one, so while a call of this very session runs the push
  // waits for the call's end.
  [[nodiscard]] Output& begin_push();
  // Around calls of who may be sent some (gate::kReceivesPushes), and around each transaction. Nested ones
  // count as one.
  void hold_pushes() { ++pushes_held_; }
  void release_pushes();
  // To be called when one of its reasons to be sent any has come or gone.
  void update_push_gate() {
    shut(gate::kReceivesPushes, subscriptions != nullptr || tracking != nullptr || is_monitor);
  }

  void set_reply_mode(ReplyMode mode);
  // Around each command while replies are not simply on: SKIP mutes the next one alone. Of a call that is
  // suspended the end comes with its reply.
  void begin_reply();
  void end_reply();

  int db = 0;
  // In whose name its calls run. Null for the primary's stream and the append-only file, which nobody judges.
  std::shared_ptr<const User> user;
  std::string name;
  std::uint64_t login_proof = 0;           // What the client has shown to log in. Only Access interprets it.
  std::unique_ptr<ClientLibrary> library;  // null: it has named none
  std::string address;                     // "ip:port", or "path:0" of a unix socket
  std::string local_address;
  int descriptor = -1;  // as CLIENT LIST shows it
  bool local = false;   // over loopback or a unix socket
  bool unix_socket = false;
  bool uses_tls = false;
  bool readonly = false;       // READONLY: may read from a replica
  bool asking = false;         // ASKING: may use a slot that is only just arriving
  bool asked_again = false;    // by the command under way
  bool has_logged_in = false;  // or came while the default user was open to all
  bool no_evict = false;
  bool no_touch = false;     // its calls leave the access clocks of keys as they are
  bool closing = false;      // nothing more is executed
  bool dirty_watch = false;  // a watched key has changed
  // A write to a watched key, rather than a flush, set `dirty_watch`. Redis then counts no watched keys.
  bool watch_is_spent = false;
  // The first reply of TIME in the current script or transaction, in microseconds.
  std::optional<std::int64_t> frozen_time;
  MonoTime created{};
  MonoTime last_active{};
  ClientTotals::Entry totals_entry;
  const Command* last_command = nullptr;
  ReplyMode reply_mode = ReplyMode::kOn;
  DebugMode debug_mode = DebugMode::kOff;
  bool is_monitor = false;
  bool is_primary_link = false;  // the stream of our primary
  std::unique_ptr<Transaction> transaction;
  std::vector<WatchedKey> watched;
  std::size_t watched_memory = 0;
  WatchTable* watch_table = nullptr;  // that knows of `watched`
  std::unique_ptr<SuspendedCall> suspended;
  std::unique_ptr<ReplicaSession> replica;       // once REPLCONF or PSYNC came
  std::unique_ptr<Subscriptions> subscriptions;  // null: it listens to no channel
  std::unique_ptr<TrackingSession> tracking;     // null: nothing that it caches is followed
  ReplOffset written;                            // where the effects of its writes end
  ReplOffset published;                          // The end of its last Pub/Sub message in a group's stream.
  // Since when the output is above its soft limit; MonoTime{}: it is not.
  MonoTime above_soft_limit{};

 private:
  std::uint64_t id_;
  Peer* peer_;
  Output output_;
  ReplyWriter writer_;
  std::uint32_t gates_ = 0;
  std::uint32_t pushes_held_ = 0;
  std::unique_ptr<Output> late_pushes_;  // of the call under way
};

}  // namespace skein
