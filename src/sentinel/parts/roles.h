// Telling a server its role, with what goes with that: it writes its file, and its clients ask anew where to
// go.
//
// All of it is one transaction. A server refuses that as a whole where one command is renamed or not allowed;
// then it is sent the commands one by one, and takes those it can.
#pragma once

#include <string>
#include <string_view>

#include <skein/resp/reply.h>

#include "links.h"
#include "state.h"

namespace skein::sentinel {

class Roles {
 public:
  Roles(State& state, Links& links) : state_(state), links_(links) {}

  // Without an address the server becomes a primary.
  void send(Instance& server, const Address* primary);
  // The server has changed its role itself.
  void note_own_change(Instance& server);

  void on_role(Instance& server, const Reply& reply);
  void on_exec(Instance& server, const Reply& reply);
  // Of each answer of a server: for the log and the doctor.
  void note_refusal(const Instance& server, const Awaited& awaited, const Reply& reply);

 private:
  void order(Instance& server, std::vector<std::string> slaveof);
  void send_parts(Instance& server, AnswerUse of_slaveof);

  State& state_;
  Links& links_;
};

[[nodiscard]] inline bool is_unknown_command(std::string_view error) {
  return error.starts_with("ERR unknown command");
}
[[nodiscard]] std::string describe_refusal(const std::string& command, const Shard::Refusal& refusal);
[[nodiscard]] std::string cure_refusal(const Shard& shard, const std::string& command,
                                       const Shard::Refusal& refusal);

}  // namespace skein::sentinel
