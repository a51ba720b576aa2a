// The one way from a request to its handler: the gates in redis's order, the call, its
// statistics and its effect.
//
// Requests are prepared in batches (command, key hash, slot, prefetches) and then dispatched in order. The
// result of preparing is a hint; every decision is taken when the request runs.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <skein/command/call.h>
#include <skein/command/call_listener.h>
#include <skein/command/node_facts.h>
#include <skein/stats/command_stats.h>
#include <skein/stats/slowlog.h>

namespace skein {

// One request of a batch. The arguments must live until it has been dispatched.
struct Prepared {
  std::span<const std::string_view> arguments;
  const Command* command = nullptr;  // null: unknown
  std::uint64_t hash = 0;
  Slot slot{};
  bool hinted = false;  // hash and slot are those of the first key
  // The request may be so large that there is no memory for a copy of it, or that COMMANDLOG keeps it.
  bool may_be_large = false;
  const std::string_view* ready_key = nullptr;  // as Call's
};

// A call that was suspended, and whose answer has now been written by what it waited for.
struct ConcludedCall {
  const Command& command;
  std::span<const std::string_view> arguments;  // empty: nobody knows them any more
  std::uint64_t secrets = 0;                    // as Call::secrets
  Ticks began = 0;
  const Session* session = nullptr;  // null: it has gone
  std::string_view error_code;       // empty: none
};

// A call of a primary's stream, or of an append-only file, that was answered with an error.
struct FailedCall {
  const Command* command = nullptr;
  std::string error;  // with its code
};

enum class Dispatched : std::uint8_t { kDone, kSuspended };

class Dispatcher {
 public:
  struct Parts {
    const CommandTable& commands;
    Keyspace& keyspace;
    CommandStats& stats;
    Slowlog& slowlog;
    const NodeFacts& facts;
    const CallListeners& listeners;
  };
  explicit Dispatcher(Parts parts) : parts_(parts) {}
  [[nodiscard]] const NodeFacts& facts() const { return parts_.facts; }
  [[nodiscard]] const CallListeners& listeners() const { return parts_.listeners; }
  // Tells the listeners if the cluster's refusal of a command depends on whether its keys exist.
  void note_redirection(Session& session, const Command& command, std::span<const std::string_view> arguments,
                        std::string_view error) const;
  // Sets the NodeView that handlers get; before the first call.
  void set_node(NodeView& node) { node_ = &node; }

  // Finds out all that can be known of a request before it runs, and begins to fetch its key's place.
  void prepare(Prepared& request, int db) const {
    request.command = parts_.commands.resolve(request.arguments);
    hint(request, db);
  }
  // As `prepare`, for a request from another server, which may also use the original name of a command that
  // has another one here, or none.
  void prepare_original(Prepared& request, int db) const {
    request.command = parts_.commands.resolve_original(request.arguments);
    hint(request, db);
  }

  // The clock for the calls that follow starts now.
  void begin_batch() { ticks_ = read_ticks(); }
  [[nodiscard]] Ticks ticks() const { return ticks_; }

  // Runs a request through the gates, or refuses it. The reply is in the session's output
  // unless the call was suspended.
  Dispatched dispatch(Session& session, const Prepared& request);
  // Runs a command of the primary's stream: no gate of the node stands in its way, and its
  // effects are not handed on, as the stream itself is. The replies are the caller's to drop. There is
  // such a command, and it takes so many arguments.
  void apply(Session& primary, const Prepared& request);
  // Of the command that was applied last: itself, or calls of its transaction.
  [[nodiscard]] std::span<const FailedCall> failures() const { return failures_; }
  // Runs a suspended call once more, through all gates; `ready_key` is the one it waited for, if it did.
  Dispatched resume(Session& session, const std::string_view* ready_key = nullptr);
  // Whether the call under way is run by another (nested_calls.h).
  [[nodiscard]] bool is_nesting() const { return depth_ > 0; }

  void set_effects(EffectSink* sink) { effects_ = sink; }
  // Propagates a keyless change that no client has asked for. Like an expiry, it does not end a recovery.
  void propagate_unrequested(std::span<const std::string_view> effect);
  // While this is on, a command that would get -REDIRECT is blocked with SuspendReason::kPaused instead.
  void hold_redirects(bool on) { holds_redirects_ = on; }
  // An effect that comes when its call is no longer under way; the session, if it is still there, has written
  // it.
  void tell(int db, std::span<const std::string_view> effect, Session* session);
  // Counts a call that was answered late: its error, and its time from the beginning to now if that was long.
  // The call itself was counted when it was suspended.
  void conclude(const ConcludedCall& call);
  // Counts a call that has gone on beyond its handler's return (Call::goes_on), as if it had run in one
  // piece.
  void end_long_call(const Call& call, Ticks began, std::uint64_t errors_before, const char* reply_mark);
  // The node ends while such a call is halfway: no further call is run for it.
  void stop_nesting() { has_stopped_nesting_ = true; }

 private:
  friend class NestedCalls;

  enum class Passed : std::uint8_t { kRun, kAnswered, kSuspended };
  static constexpr std::size_t kLongestGuessedKey = 256;

  [[gnu::always_inline]] void hint(Prepared& request, int db) const {
    const Command* command = request.command;
    request.hinted =
        command != nullptr && command->first_key != 0 && command->first_key < request.arguments.size();
    if (!request.hinted) return;
    const std::string_view key = request.arguments[command->first_key];
    // A script without keys has an argument there, which may be of any size.
    if (key.size() > kLongestGuessedKey && command->traits.runs_script) [[unlikely]] {
      request.hinted = false;
      return;
    }
    const KeyRef ref = parts_.keyspace.db(db).ref(key);
    request.hash = ref.hash;
    request.slot = ref.slot;
    // In cluster mode the slot's table comes first; its bucket is fetched with the batch.
    if (parts_.facts.served_slots != nullptr) {
      parts_.keyspace.db(db).prefetch_head(ref);
    } else {
      parts_.keyspace.db(db).prefetch_bucket(ref);
    }
  }

  Passed refuse_in_group(Session& session, const Command& command, ServingRole role);
  // Returns true if the request came through the discovery port, and has been handled there.
  [[gnu::cold]] bool divert_to_discovery(Session& session, const Prepared& request) const;
  Passed pass_gates(Session& session, const Prepared& request, std::uint32_t shut);
  // The bytes that the keyspace may grow by, as far as arguments tell.
  [[nodiscard]] static std::size_t bytes_to_take(const Session& session, const Prepared& request) {
    if (request.command->traits.executes) return session.transaction ? session.transaction->bytes_to_keep : 0;
    std::size_t bytes = 0;
    for (const std::string_view argument : request.arguments) bytes += argument.size();
    return bytes;
  }
  [[nodiscard]] bool has_room(std::size_t bytes) const {
    const NodeFacts& facts = parts_.facts;
    if ((facts.gates & gate::kMemory) != 0 && (!facts.is_memory_short || facts.is_memory_short()))
      return false;
    return bytes < NodeFacts::kMuch || !facts.lacks_room || !facts.lacks_room(bytes, bytes);
  }
  // Writes make room for what they keep; whoever else keeps arguments, or keeps the whole call for later,
  // copies them.
  [[nodiscard]] static bool copies_arguments(const Command& command, std::uint32_t shut) {
    constexpr std::uint32_t kKept = gate::kMulti | gate::kPauseAll | gate::kPauseWrite | gate::kLease |
                                    gate::kReadLease | gate::kFlight | gate::kBusy;
    return (command.gates & gate::kMemory) == 0 || (shut & kKept) != 0;
  }
  struct Setting {
    CallOrigin origin;
    const Call* caller;
    ReplyWriter& reply;
    EffectSink* effects;
    const Now& now;
  };
  Dispatched run(Session& session, const Prepared& request, const Setting& setting);
  void reject(Session& session, const Command* command, std::string_view error);
  void redirect(Session& session, const Command& command, std::string_view error);
  // These functions are in inspection.cc. `reply_mark` is the output's mark from before the call.
  void inspect(const Call& call, Ticks took, const char* reply_mark);
  void note_traffic(const Call& call, Ticks took, std::size_t reply_bytes);
  void note_long(const Call& call, Ticks took);
  void note_slow(std::span<const std::string_view> arguments, std::uint64_t secrets, const Session& session,
                 Ticks took);
  // Whether a key that it names is on its way to another node.
  [[nodiscard]] bool touches_flight(const Session& session, const Prepared& request);
  [[nodiscard]] bool shows_unwritten(const Session& session, const Prepared& request);
  [[nodiscard]] bool finds_flight(const Command& command, std::span<const std::string_view> arguments,
                                  int db);
  void after_errors(const Call& call);
  void note_failure(const Call& call);

  Parts parts_;
  NodeView* node_ = nullptr;
  EffectSink* effects_ = nullptr;
  std::vector<FoundKey> found_;              // for their memory
  std::vector<std::string_view> key_names_;  // Kept to reuse its memory.
  std::vector<FailedCall> failures_;
  int depth_ = 0;  // of NestedCalls
  bool has_stopped_nesting_ = false;
  bool holds_redirects_ = false;
  bool resumes_key_wait_ = false;
  Ticks ticks_ = 0;
};

}  // namespace skein
