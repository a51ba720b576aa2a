// The calls that one call runs, as EXEC and scripts do. While a NestedCalls lives their effects are one unit;
// their time is the caller's too, and their errors are their own. A nested call may run calls in its turn.
//
// `run` asks no gate: the caller has passed them for its calls, and judges the rights of each.
#pragma once

#include <span>
#include <string_view>

#include <skein/base/ticks.h>
#include <skein/command/call.h>

namespace skein {

class Dispatcher;

class NestedCalls {
 public:
  NestedCalls(Dispatcher& dispatcher, Call& caller);
  NestedCalls(const NestedCalls&) = delete;
  NestedCalls& operator=(const NestedCalls&) = delete;
  ~NestedCalls();

  // `command` takes so many arguments. The reply is written behind what the caller has written.
  void run(const Command& command, std::span<const std::string_view> arguments) {
    run(command, arguments, caller_.reply, effects_);
  }
  // For a script, which reads the reply itself and may keep effects from some of their readers.
  void run(const Command& command, std::span<const std::string_view> arguments, ReplyWriter& reply,
           EffectSink* effects);
  // For a queued call, whose user may have lost a right since. True: the refusal stands in place of its
  // reply.
  [[nodiscard]] bool refuses_by_rights(const Command& command, std::span<const std::string_view> arguments);
  [[nodiscard]] EffectSink* effects() const { return effects_; }

 private:
  Dispatcher& dispatcher_;
  Call& caller_;
  EffectSink* effects_;  // null where the stream itself is handed on, or nobody listens
  ReplOffset begins_at_;
  Ticks began_;
  std::uint64_t errors_before_;
  bool has_refused_ = false;
};

// Runs the queued calls of EXEC's client, each with its reply, and ends the transaction.
void run_transaction(Dispatcher& dispatcher, Call& exec);

}  // namespace skein
