#include "roles.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/resp/missing_acl_rule.h>
#include <skein/sentinel/hello.h>

namespace skein::sentinel {

namespace {

// A rejected role change is retried only within this time, because the decision may be outdated afterwards.
constexpr seconds kRetryWindow{2};

// Returns the ACL rules that fix a NOPERM error. A channel error can only refer to the hello channel, on
// which a Skein server lets only users with SLAVEOF publish.
std::string missing_rule(std::string_view command, std::string_view error) {
  if (!error.contains("channel")) return missing_acl_rule(error);
  return fmt::format("&{}{}", kHelloChannel, command == "PUBLISH" ? " +slaveof" : "");
}

}  // namespace

void Roles::send(Instance& server, const Address* primary) {
  if (primary == nullptr) return order(server, {"SLAVEOF", "NO", "ONE"});
  order(server, {"SLAVEOF", state_.shown(*primary), fmt::format("{}", primary->port)});
}

void Roles::note_own_change(Instance& server) { order(server, {}); }

void Roles::order(Instance& server, std::vector<std::string> slaveof) {
  server.order = {.slaveof = std::move(slaveof), .sent = state_.now.mono};
  if (server.lacks_exec) return send_parts(server, ReplyUse::kNone);
  links_.ask(server, ReplyUse::kNone, {"MULTI"});
  send_parts(server, ReplyUse::kRole);
  links_.ask(server, ReplyUse::kExec, {"EXEC"});
}

void Roles::send_parts(Instance& server, ReplyUse of_slaveof) {
  if (!server.order.slaveof.empty()) links_.ask(server, of_slaveof, server.order.slaveof);
  links_.ask(server, ReplyUse::kNone, {"CONFIG", "REWRITE"});
  links_.ask(server, ReplyUse::kNone, {"CLIENT", "KILL", "TYPE", "normal"});
  links_.ask(server, ReplyUse::kNone, {"CLIENT", "KILL", "TYPE", "pubsub"});
}

// Records whether the server rejected the SLAVEOF inside MULTI. An OOM error does not count: at maxmemory,
// redis-server refuses to queue any command in MULTI, but accepts SLAVEOF on its own.
void Roles::on_role(Instance& server, const Reply& reply) {
  server.order.is_refused = reply.kind == Reply::Kind::kError && !reply.text.starts_with("OOM");
}

void Roles::on_exec(Instance& server, const Reply& reply) {
  if (reply.kind != Reply::Kind::kError) return;
  if (is_unknown_command(reply.text)) {
    // EXEC is unavailable. Reconnect, because after a successful MULTI the server would queue every later
    // command.
    server.lacks_exec = true;
    return links_.close(*server.link, Channel::kRequests);
  }
  const auto& pending = server.link->requests.pending;
  const bool is_last = std::none_of(pending.begin(), pending.end(),
                                    [](const PendingReply& one) { return one.use == ReplyUse::kExec; });
  if (reply.text.starts_with("EXECABORT") && is_last && !server.order.is_refused &&
      state_.since(server.order.sent) < kRetryWindow)
    send_parts(server, ReplyUse::kNone);
}

void Roles::note_refusal(const Instance& server, const PendingReply& pending, const Reply& reply) {
  Shard& shard = server.shard;
  // Identify the server by address, because a primary's instance name is the name of its shard.
  const auto endpoint = [&] { return fmt::format("{}:{}", server.address.host, server.address.port); };
  if (reply.kind != Reply::Kind::kError) {
    const auto known = shard.refusals.find(pending.command);
    if (known != shard.refusals.end() && known->second.server == endpoint()) shard.refusals.erase(known);
    return;
  }
  const bool is_unknown = server.is_server() && is_unknown_command(reply.text);
  if (!is_unknown && !reply.text.starts_with("NOPERM")) return;
  const Shard::Refusal refusal{endpoint(), shard.renamed(pending.command), is_unknown,
                               missing_rule(pending.command, reply.text), !server.is_server()};
  const auto [known, is_new] = shard.refusals.try_emplace(pending.command, refusal);
  if (!is_new && known->second.sent_as == refusal.sent_as &&
      known->second.right.starts_with('&') == refusal.right.starts_with('&'))
    return;
  known->second = refusal;
  state_.warn(fmt::format("{}: {}", describe_refusal(pending.command, refusal),
                          advice_for_refusal(shard, pending.command, refusal)));
}

std::string describe_refusal(const std::string& command, const Shard::Refusal& refusal) {
  return fmt::format("{} does not {} the command {}", refusal.server, refusal.is_unknown ? "know" : "allow",
                     command);
}

std::string advice_for_refusal(const Shard& shard, const std::string& command,
                               const Shard::Refusal& refusal) {
  if (!refusal.is_unknown) {
    return fmt::format("give the Sentinel's ACL user ({}) the permission {}",
                       refusal.is_of_sentinel ? "sentinel-user" : "auth-user",
                       refusal.right.empty() ? "to run it" : refusal.right);
  }
  return fmt::format(
      "if the server has renamed the command, run SENTINEL SET {0} rename-command {1} <its name>, or add 'sentinel rename-command {0} {1} <its name>' to the Sentinel's configuration",
      shard.name, command);
}

}  // namespace skein::sentinel
