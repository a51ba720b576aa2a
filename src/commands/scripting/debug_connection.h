// Connects the Lua debugger (SCRIPT DEBUG) to its client: directly in SYNC mode, or through a pipe if the
// script runs in a forked child.
#pragma once

#include <string>

#include <skein/scripting/engine/debug_transport.h>

#include "script_supervisor.h"

namespace skein {

class DebugConnection final : public DebugTransport {
 public:
  // `call` is the EVAL being debugged, and its arguments must stay valid while the script is paused. If
  // `supervisor.pipe` is set, all client I/O uses that pipe.
  DebugConnection(Call& call, ScriptSupervisor& supervisor)
      : call_(call), supervisor_(supervisor), source_(call.arg(1)) {}

  [[nodiscard]] std::string_view source() const override { return source_; }
  [[nodiscard]] std::optional<std::vector<std::string>> read() override;
  void answer(std::vector<std::string> lines, bool is_last) override;
  [[nodiscard]] bool has_run_long() override;
  // Ends the debugging session: sends the remaining debugger output and the EVAL's reply, after which the
  // client is disconnected.
  void end(std::string_view reply);

 private:
  void write(std::string_view bytes);
  [[nodiscard]] std::optional<std::vector<std::string>> read_from_session();

  Call& call_;
  ScriptSupervisor& supervisor_;
  std::string_view source_;
  std::vector<std::string> last_lines_;
  Ticks resumed_at_ = read_ticks();
};

}  // namespace skein
