// Runs one node as a process: builds its components, starts them, and runs the event loop until shutdown.
//
// Everything runs on the thread that calls run(); helper threads get values and post their results back.
#pragma once

#include "components.h"
#include "shutdown/signals.h"

namespace skein {

class Daemon {
 public:
  Daemon(LoadedConfig loaded, const ProcessInfo& process, ProcessEvents& events, Log& log);

  // Listens and joins the cluster. The error is ready to be logged.
  Result<void> start();
  // Loads the data and serves until it is told to stop; the exit code.
  int run();
  // Behind `run`: a disk that does not answer keeps a thread, and this object could not go before that ends.
  [[nodiscard]] bool is_stuck() const { return node_.append_only.is_stuck() || node_.seal.is_stuck(); }

 private:
  void become_ready();
  void give_up(std::string_view why);

  Components node_;
  Signals signals_;
  int exit_code_ = 0;
};

}  // namespace skein
