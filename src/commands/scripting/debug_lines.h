// The debugger's line to its client (SCRIPT DEBUG): through the node's own connection, or from a copy of the
// node.
#pragma once

#include <string>

#include <skein/scripting/engine/debug_line.h>

#include "script_watch.h"

namespace skein {

class ClientLine final : public DebugLine {
 public:
  // The script is the call's first argument, which outlasts pauses. With a pipe in `watch`, that is the way
  // to the client.
  ClientLine(Call& call, ScriptWatch& watch) : call_(call), watch_(watch), source_(call.arg(1)) {}

  [[nodiscard]] std::string_view source() const override { return source_; }
  [[nodiscard]] std::optional<std::vector<std::string>> read() override;
  void answer(std::vector<std::string> lines, bool is_last) override;
  [[nodiscard]] bool has_run_long() override;
  // The session's last lines and the call's reply; the client is closed behind them.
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
