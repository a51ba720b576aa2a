// Connects the Lua debugger (SCRIPT DEBUG) to its client: directly in SYNC mode, or through a pipe if the
// script runs in a forked child.
#pragma once

#include <string>

#include <skein/scripting/engine/debug_line.h>

#include "script_watch.h"

namespace skein {

class ClientLine final : public DebugLine {
 public:
  // `call` is the EVAL being debugged, and its arguments must stay valid while the script is paused. If
  // `watch.pipe` is set, all client I/O uses that pipe.
  ClientLine(Call& call, ScriptWatch& watch) : call_(call), watch_(watch), source_(call.arg(1)) {}

  [[nodiscard]] std::string_view source() const override { return source_; }
  [[nodiscard]] std::optional<std::vector<std::string>> read() override;
  void answer(std::vector<std::string> lines, bool is_last) override;
  [[nodiscard]] bool has_run_long() override;
  // Ends the debugging session: sends the remaining debugger output and the EVAL's reply, after which the
  // client is disconnected.
  void end(std::string_view reply);

 private:
  void write(std::string_view bytes);
  [[nodiscard]] std::optional<std::vector<std::string>> read_in_place();

  Call& call_;
  ScriptWatch& watch_;
  std::string_view source_;
  std::vector<std::string> last_lines_;
  Ticks went_on_at_ = read_ticks();
};

}  // namespace skein
