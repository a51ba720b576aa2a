// The copies of the node in which scripts are debugged (services/debug_forks.h). A client's connection stays
// here: its requests are handed to its copy, and the copy's answers to it.
#pragma once

#include <cstdint>
#include <list>

#include <sys/types.h>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include <skein/services/debug_forks.h>

namespace skein {

class Front;
class Log;
class Session;

class ForkedDebugging final : public DebugForks {
 public:
  struct Parts {
    asio::io_context& loop;
    Log& log;
    Front& front;
  };
  explicit ForkedDebugging(Parts parts);
  ~ForkedDebugging() override;

  [[nodiscard]] Result<void> start(Call& call, const std::function<void(DebugPipe&)>& work) override;
  [[nodiscard]] bool is_child(pid_t pid) const;

 private:
  struct Copy;

  void relay_later();
  // False when the session is over.
  [[nodiscard]] static bool relay(Copy& copy, Session& session);

  Parts parts_;
  asio::steady_timer timer_;
  std::list<Copy> copies_;
};

}  // namespace skein
