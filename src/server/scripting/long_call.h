// Runs a script on a fiber, so that a slow one can yield to the event loop (see services/long_calls.h). Only
// one runs at a time, and each time slice is an event loop iteration of its own. Other work that touches the
// dataset is postponed until the script ends. The event loop is never re-entered from inside a command.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include <skein/base/ticks.h>
#include <skein/command/call.h>
#include <skein/services/long_calls.h>

namespace skein {

class ClientTurns;
class Config;
class Dispatcher;
class Fiber;
class GateMask;
class Loading;
class Log;
class Replication;
class Role;
class Turn;
class WaitClock;
struct ShutdownState;
struct NodeFacts;

class LongCall final : public LongCalls {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    Log& log;
    Keyspace& keyspace;
    const Role& role;
    NodeFacts& facts;
    GateMask& gates;
    Dispatcher& dispatcher;
    ClientTurns& turns;
    WaitClock& wait_clock;
    Turn& turn;
    const Loading& loading;
    const Replication& replication;
    const ShutdownState& stopping;
  };
  explicit LongCall(Parts parts);
  ~LongCall() override;

  void run(Call& call, Handler handler) override;
  [[nodiscard]] YieldResult yield_if_due(RunningScript& work) override;
  [[nodiscard]] bool yield_and_wait(RunningScript& work) override;
  [[nodiscard]] RunningScript* work() override { return work_; }
  // Queues `again` to run when the current script has ended.
  void postpone(std::function<void()> again) { postponed_.push_back(std::move(again)); }

 private:
  [[nodiscard]] bool may_yield() const;
  [[nodiscard]] bool waits_for_failover() const;
  [[nodiscard]] bool is_overdue(MonoTime now) const;
  [[nodiscard]] bool has_written() const;
  void pause(RunningScript& work);
  void set_busy(bool is_held);
  void schedule_slice();
  void run_slice();
  void reply_busy_if_due();
  void end();

  Parts parts_;
  asio::steady_timer sleep_timer_;
  std::unique_ptr<Fiber> fiber_;  // The fiber is created on first use and then reused.
  std::vector<std::function<void()>> postponed_;

  // The remaining members describe the command that is running. `call_` is a copy, because the dispatcher's
  // Call is destroyed when the script first yields.
  std::optional<Call> call_;
  Handler handler_ = nullptr;
  // These views point to the copies of the arguments that are stored for the blocked client.
  std::vector<std::string_view> arguments_;
  RunningScript* work_ = nullptr;  // This is set only while the script has yielded.
  Ticks began_ = 0;
  std::uint64_t errors_before_ = 0;
  const char* reply_mark_ = nullptr;
  std::uint64_t changes_before_ = 0;
  bool sleeps_ = false;
  bool is_abandoned_ = false;
};

}  // namespace skein
