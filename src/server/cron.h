// Runs registered periodic tasks `hz` times a second, like serverCron in Redis.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include <skein/base/time.h>

namespace skein {

class ClientTurns;
class Config;
class Turn;
struct NodeFacts;
struct Settings;

// Returns the number of ticks per second. As in Redis, dynamic-hz raises it above `hz` when there are many
// clients whose timeouts must be checked.
[[nodiscard]] int cron_frequency(const Settings& settings, std::size_t clients);

class Cron {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    const NodeFacts& facts;
    ClientTurns& turns;
    Turn& turn;
  };
  explicit Cron(Parts parts) : parts_(parts), timer_(parts.loop) {}

  enum class When : std::uint8_t {
    kAlways,        // The task runs first on every tick, even during a script or DEBUG PAUSE-CRON.
    kDuringScript,  // The task runs only while a slow script has yielded. It must not touch keys.
    kEverySecond,   // The task runs once a second, before the kEveryTick tasks.
    kEveryTick,     // The task runs on every tick. A slow script postpones it until the script ends.
  };
  using Task = std::function<void(MonoTime now)>;
  // Registers a task. Tasks with the same `when` run in the order in which they were added.
  void add(When when, Task task) { tasks_.emplace_back(when, std::move(task)); }

  void start();
  // Implements DEBUG PAUSE-CRON.
  void pause(bool on) { is_paused_ = on; }
  [[nodiscard]] int hz() const { return hz_; }

 private:
  void run();
  void run_tasks(When due);

  Parts parts_;
  asio::steady_timer timer_;
  std::vector<std::pair<When, Task>> tasks_;
  int hz_ = 10;
  std::uint64_t ticks_ = 0;
  bool is_paused_ = false;
  bool is_postponed_ = false;  // A tick is queued to run when the current script ends.
};

}  // namespace skein
