#include "script_supervisor.h"

#include <skein/command/node_facts.h>
#include <skein/services/debug_forks.h>
#include <skein/services/process_actions.h>

namespace skein {

namespace {

constexpr double kCheckIntervalMicros = 200;

std::uint32_t gates_for_script(const Call& call) {
  if (call.origin == CallOrigin::kPrimary) return 0;
  const NodeFacts& facts = call.node.facts;
  // Try to evict keys before treating the server as out of memory. This is skipped inside MULTI, where
  // nothing may be evicted between commands.
  const bool may_evict =
      (facts.gates & gate::kMemory) != 0 && call.origin == CallOrigin::kClient && facts.is_memory_short;
  return may_evict && !facts.is_memory_short() ? facts.gates & ~gate::kMemory : facts.gates;
}

}  // namespace

ScriptSupervisor::ScriptSupervisor(const Call& call, bool is_function, std::string_view name)
    : work{.call = call, .is_function = is_function, .name = name},
      gates(gates_for_script(call)),
      services_(services_of(call)) {}

std::string_view ScriptSupervisor::poll() {
  LongCalls* const long_calls = services_.long_calls;
  const auto result = long_calls != nullptr && !work.is_killed ? long_calls->yield_if_due(work)
                                                               : LongCalls::YieldResult::kGoOn;
  if (result == LongCalls::YieldResult::kAbandoned || (pipe != nullptr && !pipe->is_open()))
    return "The server is shutting down";
  if (work.is_killed) return "Script killed by user with SCRIPT KILL...";
  if (result == LongCalls::YieldResult::kOverdue && !work.has_written) {
    return "Script killed at busy-reply-threshold: while this node syncs, hands over or shuts down it cannot "
           "serve SCRIPT KILL";
  }
  const Ticks now = read_ticks();
  if (now >= deadline_) return timeout_error_;
  services_.scripts.next_check =
      now + static_cast<Ticks>(kCheckIntervalMicros * services_.facts.ticks_per_micro);
  return {};
}

void ScriptSupervisor::set_timeout(milliseconds time, std::string_view error) {
  deadline_ = read_ticks() + static_cast<Ticks>(static_cast<double>(microseconds(time).count()) *
                                                services_.facts.ticks_per_micro);
  timeout_error_ = error;
}

bool ScriptSupervisor::yield_and_wait() {
  return services_.long_calls != nullptr && services_.long_calls->yield_and_wait(work) && !work.is_killed;
}

void ScriptSupervisor::log(int level, std::string_view text) {
  if (!services_.is_copy) services_.process.log_of_script(level, text);
}

}  // namespace skein
