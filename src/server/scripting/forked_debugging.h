// Runs SCRIPT DEBUG sessions in forked child processes (see services/debug_forks.h). The parent keeps the
// client's connection, and relays requests to the child and replies back.
#pragma once

#include <list>

#include <sys/types.h>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include <skein/services/debug_forks.h>

namespace skein {

class Log;
class Session;
class SessionRegistry;

class ForkedDebugging final : public DebugForks {
 public:
  struct Parts {
    asio::io_context& loop;
    Log& log;
    SessionRegistry& sessions;
  };
  explicit ForkedDebugging(Parts parts);
  ~ForkedDebugging() override;

  [[nodiscard]] Result<void> start(Call& call, const std::function<void(DebugPipe&)>& work) override;
  [[nodiscard]] bool is_child(pid_t pid) const;

 private:
  struct DebugFork;

  void relay_later();
  // Relays pending data in both directions. Returns false when the debugging session has ended.
  [[nodiscard]] static bool relay(DebugFork& forked, Session& session);

  Parts parts_;
  asio::steady_timer timer_;
  std::list<DebugFork> forks_;
};

}  // namespace skein
