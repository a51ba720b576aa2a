// Changes a server's role with one transaction: SLAVEOF, CONFIG REWRITE, and CLIENT KILL so that clients look
// up the primary again. If the server rejects the transaction because a command is renamed or denied by an
// ACL, the commands are sent again separately.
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

  // Makes `server` a replica of `primary`, or promotes it if `primary` is null.
  void send(Instance& server, const Address* primary);
  // Sends only CONFIG REWRITE and CLIENT KILL, to a server that has already changed its role through
  // FAILOVER.
  void note_own_change(Instance& server);

  void on_role(Instance& server, const Reply& reply);
  void on_exec(Instance& server, const Reply& reply);
  // Called for each reply. Records unknown-command and NOPERM errors for the log and SENTINEL DOCTOR.
  void note_refusal(const Instance& server, const PendingReply& pending, const Reply& reply);

 private:
  void order(Instance& server, std::vector<std::string> slaveof);
  void send_parts(Instance& server, ReplyUse of_slaveof);

  State& state_;
  Links& links_;
};

[[nodiscard]] inline bool is_unknown_command(std::string_view error) {
  return error.starts_with("ERR unknown command");
}
[[nodiscard]] std::string describe_refusal(const std::string& command, const Shard::Refusal& refusal);
[[nodiscard]] std::string advice_for_refusal(const Shard& shard, const std::string& command,
                                             const Shard::Refusal& refusal);

}  // namespace skein::sentinel
