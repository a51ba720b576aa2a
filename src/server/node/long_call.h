// The one call that runs long (services/long_calls.h): its slices as turns of their own, and the work of
// other rooms that waits for its end. The loop is never entered from inside a call.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include <asio/io_context.hpp>

#include <skein/services/long_calls.h>

namespace skein {

class Config;
class Front;
class Keyspace;
class Loading;
class Replication;
class Role;
class Turn;
struct Departure;

class LongCall final : public LongCalls {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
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

  void run(Call& call, std::unique_ptr<LongWork> work) override;
  [[nodiscard]] LongWork* work() override;
  // As Turn::postpone.
  void postpone(std::function<void()> again) { postponed_.push_back(std::move(again)); }

 private:
  struct Running;

  [[nodiscard]] bool may_pause(const Call& call) const;
  void hold_data(bool is_held);
  void go_on_later();
  void go_on();
  void refuse_if_due();
  void end();

  Parts parts_;
  std::unique_ptr<Running> running_;
  std::vector<std::function<void()>> postponed_;
};

}  // namespace skein
