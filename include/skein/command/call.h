// One call of a command: where it comes from, its arguments, and what its handler may use.
//
// There is one call path. A client, EXEC, the primary's stream and the append-only file only differ in
// `origin`, `caller` and in who reads the reply.
#pragma once

#include <initializer_list>
#include <span>
#include <string_view>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/command/node_view.h>
#include <skein/command/table/command.h>
#include <skein/keyspace/keyspace.h>
#include <skein/resp/reply_errors.h>
#include <skein/resp/reply_writer.h>
#include <skein/session/session.h>

namespace skein {

enum class CallOrigin : std::uint8_t {
  kClient,
  kNested,   // run by another call of a client's, by EXEC or a script: it cannot wait
  kPrimary,  // the primary's stream or the append-only file, and the calls that those run
};

// Takes the effects of writes in their deterministic form, once each and in order. Null
// where nobody listens.
class EffectSink {
 public:
  virtual ~EffectSink() = default;
  // The first word is a command's original name. A reader of the stream is told the name the command has on
  // this node (rename-command).
  virtual void add(int db, std::span<const std::string_view> arguments) = 0;
  // A call as a client here made it: its name is this node's already.
  virtual void add_call(int db, std::span<const std::string_view> arguments) { add(db, arguments); }
  // An effect that changes no data and is for replicas alone: a message that was published.
  virtual void add_for_replicas(int db, std::span<const std::string_view> arguments) { add(db, arguments); }
  // An effect that replicas are not to carry out.
  virtual void add_for_file(int db, std::span<const std::string_view> arguments) { add(db, arguments); }
  // The removal of a key that no command has asked for.
  virtual void add_removal(int db, std::span<const std::string_view> arguments) { add(db, arguments); }
  // The effects between these two leave together or not at all. A unit that is begun inside another is a part
  // of it.
  virtual void begin_unit() = 0;
  virtual void end_unit() = 0;
  // Where the stream of effects ends now: what a writer has to see acknowledged (WAIT).
  [[nodiscard]] virtual ReplOffset position() const { return {}; }
};

// Removals that no command asked for (keys that had expired, or were evicted), owed since the last
// effect: they leave before what follows them.
void tell_owed_removals(KeyspaceContext& context, EffectSink& effects);

struct Call {
  std::span<const std::string_view> arguments;  // [0] is the name
  const Command& command;
  Session& session;
  ReplyWriter& reply;
  Keyspace& keyspace;
  NodeView& node;
  Now now;
  CallOrigin origin = CallOrigin::kClient;
  const Call* caller = nullptr;  // the call that runs this one
  // The first key's hash and slot, known from preparing the call; 0 position: not known.
  std::uint16_t hinted_position = 0;
  Slot hinted_slot{};
  std::uint64_t hinted_hash = 0;
  const std::string_view* ready_key = nullptr;  // it has waited for this one, which has changed
  EffectSink* effects = nullptr;
  std::uint64_t secrets = 0;  // a bit per argument position that SLOWLOG must not show
  bool propagated = false;    // the handler gave its own effect, or none
  bool suspended = false;
  bool skips_audit = false;          // This form of an audited command changes nothing, or is already logged.
  bool goes_on = false;              // suspended halfway (LongCalls): it is counted when it has ended
  std::uint64_t counted_errors = 0;  // of its reply: errors of calls that it has run, and that are theirs

  // No argument below this size lies in memory of its own.
  static constexpr std::size_t kLargeArgument = 16 * 1024;

  [[nodiscard]] std::size_t size() const { return arguments.size(); }
  [[nodiscard]] std::string_view arg(std::size_t i) const { return arguments[i]; }
  [[nodiscard]] bool is_of_script() const { return caller != nullptr && caller->command.traits.runs_script; }
  // Commands from a primary or the AOF always get the 7.0 behavior, which refuses less and changes less. The
  // data therefore does not depend on this node's `redis-compat-version`.
  [[nodiscard]] const Compat& compat() const {
    return origin == CallOrigin::kPrimary ? kDefaultCompat : node.settings.compat();
  }
  void reply_double(double value) const { reply.real(value, compat().doubles); }
  [[nodiscard]] Database& db() const { return keyspace.db(session.db); }
  // The key at an argument position, with its hash.
  [[nodiscard]] KeyRef key(std::size_t position) const {
    if (position == hinted_position) return {arguments[position], hinted_hash, hinted_slot};
    return db().ref(arguments[position]);
  }
  // The memory of an argument that may become a value without being copied; nothing unless it is large. To be
  // asked for when it is certain that the value is stored: the argument's bytes must live on.
  [[nodiscard]] OwnedBytes take(std::size_t position) const {
    if (arguments[position].size() < kLargeArgument || session.peer() == nullptr) [[likely]]
      return {};
    return session.peer()->take_argument(arguments[position]);
  }
  // Whole-number argument; writes redis's refusal and returns nothing if it is none.
  [[nodiscard]] std::optional<std::int64_t> integer(std::size_t position,
                                                    std::string_view refusal = errors::kNotInteger);
  // Whether argument `position` is this word, in any case. `word` is given in lower case.
  [[nodiscard]] bool is_word(std::size_t position, std::string_view word) const;

  // This argument is a password. Positions beyond the 64th are not shown anyway.
  void keep_secret(std::size_t position) {
    if (position < 64) secrets |= std::uint64_t{1} << position;
  }

  // Gives an effect that replicas and the append-only file get instead of the call itself. Several may be
  // given; they leave in this order. Call it once the change has been made.
  void propagate(std::span<const std::string_view> effect);
  void propagate(std::initializer_list<std::string_view> effect) {
    propagate(std::span(effect.begin(), effect.size()));
  }
  // To replicas alone: the call itself, which changes no data.
  void tell_replicas();
  // Nothing is to be propagated although something changed.
  void propagate_nothing() { propagated = true; }

  // The call answers later: it is kept with its arguments, nothing further of this
  // connection is executed, and the reply is written when it is resumed or ended.
  SuspendedCall& suspend(SuspendReason reason);
  // For a call that is allowed while another runs long, and cannot be served just now: as all others it
  // waits, or is refused.
  void yield_to_long_call();
};

}  // namespace skein
