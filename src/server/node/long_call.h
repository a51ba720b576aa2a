// The one call that runs long (services/long_calls.h): its stack, its slices as turns of their own, and the
// work of other rooms that waits for its end. The loop is never entered from inside a call.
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

class Config;
class Fiber;
class Front;
class Loading;
class Log;
class Replication;
class Role;
class Turn;
struct Departure;

class LongCall final : public LongCalls {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    Log& log;
    Keyspace& keyspace;
    const Role& role;
    Front& front;
    Turn& turn;
    const Loading& loading;
    const Replication& replication;
    const Departure& departure;
  };
  explicit LongCall(Parts parts);
  ~LongCall() override;

  void run(Call& call, Handler handler) override;
  [[nodiscard]] Breath breathe(LongWork& work) override;
  [[nodiscard]] bool rest(LongWork& work) override;
  [[nodiscard]] LongWork* work() override { return work_; }
  // As Turn::postpone.
  void postpone(std::function<void()> again) { postponed_.push_back(std::move(again)); }

 private:
  [[nodiscard]] bool may_pause() const;
  [[nodiscard]] bool waits_for_takeover() const;
  [[nodiscard]] bool is_overdue(MonoTime now) const;
  [[nodiscard]] bool has_written() const;
  void pause(LongWork& work);
  void hold_data(bool is_held);
  void go_on_later();
  void go_on();
  void refuse_if_due();
  void end();

  Parts parts_;
  asio::steady_timer rest_timer_;
  std::unique_ptr<Fiber> fiber_;  // made for the first call
  std::vector<std::function<void()>> postponed_;

  // The call under way.
  std::optional<Call> call_;  // outlives the handler's own
  Handler handler_ = nullptr;
  std::vector<std::string_view> arguments_;  // of the copies that the waiting room keeps
  LongWork* work_ = nullptr;                 // while it has paused
  Ticks began_ = 0;
  std::uint64_t errors_before_ = 0;
  std::uint64_t changes_before_ = 0;
  bool rests_ = false;
  bool is_abandoned_ = false;
};

}  // namespace skein
