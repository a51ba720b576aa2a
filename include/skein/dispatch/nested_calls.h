// Runs commands on behalf of EXEC or a script. All writes made during the lifetime of a NestedCalls are
// propagated as one transaction. In the statistics, their time also counts towards the outer command, but
// their errors do not. Instances can nest, as for EVAL inside MULTI.
//
// run() does no ACL, OOM or similar checks. The caller is responsible for them.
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

  // Runs a command and appends its reply to the reply of the outer command (EXEC). The caller must have
  // checked the arity.
  void run(const Command& command, std::span<const std::string_view> arguments) {
    run(command, arguments, caller_.reply, effects_);
  }
  // This overload is for scripts, which capture the reply and can restrict propagation with redis.set_repl.
  void run(const Command& command, std::span<const std::string_view> arguments, ReplyWriter& reply,
           EffectSink* effects);
  // Checks the ACL again for a queued command, because permissions may have changed since it was queued. If
  // it is denied, writes the error as its reply and returns true.
  [[nodiscard]] bool reject_if_denied(const Command& command, std::span<const std::string_view> arguments);
  [[nodiscard]] EffectSink* effects() const { return effects_; }

 private:
  Dispatcher& dispatcher_;
  Call& caller_;
  // Receives the writes to propagate to replicas and the AOF. It is null if no propagation is needed. That
  // includes commands from the primary, because a replica forwards its primary's stream unchanged.
  EffectSink* effects_;
  ReplOffset begins_at_;
  Ticks began_;
  std::uint64_t errors_before_;
  bool has_refused_ = false;
};

// Implements EXEC: runs the client's queued commands, writes their replies and ends the transaction.
void run_transaction(Dispatcher& dispatcher, Call& exec);

}  // namespace skein
