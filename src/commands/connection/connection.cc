// The connection family: PING, ECHO, SELECT, QUIT, RESET here; logging in is in
// auth.cc, CLIENT in client*.cc.
#include <climits>

#include <skein/base/text.h>
#include <skein/commands/connection/specs.h>
#include <skein/pubsub/channels.h>
#include <skein/pubsub/monitors.h>
#include <skein/pubsub/tracking.h>
#include <skein/services/client_actions.h>
#include <skein/services/services.h>
#include <skein/session/access.h>
#include <skein/session/watch.h>

#include "family.h"
#include "http_words.h"

namespace skein {

namespace {

void ping(Call& call) {
  if (call.size() > 2) {
    call.reply.error(errors::wrong_arity("ping"));
  } else if (call.session.subscriptions != nullptr && call.session.protocol() == 2) {
    // In the shape of a message, which is all that such a client expects.
    call.reply.array(2);
    call.reply.bulk("pong");
    call.reply.bulk(call.size() == 1 ? std::string_view() : call.arg(1));
  } else if (call.size() == 1) {
    call.reply.status("PONG");
  } else {
    call.reply.bulk(call.arg(1));
  }
}

constexpr ArgSpec kPingArgs[] = {{.name = "message", .flags = arg_flag::kOptional}};
constexpr CommandSpec kPing{
    .name = "PING",
    .summary = "Checks that the server responds.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kConnection,
    .arity = at_least(1),
    .flags = flag::kFast,
    .traits = {.is_for_replicas = true,
               .tells_disk_trouble = true,
               .runs_while_subscribed = true,
               .in_sentinel = true},
    .acl_also = category::kConnection,
    .args = kPingArgs,
    .tips = {"request_policy:all_shards", "response_policy:all_succeeded"},
    .handler = ping,
};

void echo(Call& call) { call.reply.bulk(call.arg(1)); }

constexpr ArgSpec kEchoArgs[] = {{.name = "message"}};
constexpr CommandSpec kEcho{
    .name = "ECHO",
    .summary = "Returns its argument.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kConnection,
    .arity = exactly(2),
    .flags = flag::kLoading | flag::kStale | flag::kFast,
    .acl_also = category::kConnection,
    .args = kEchoArgs,
    .handler = echo,
};

void select(Call& call) {
  const auto index = call.integer(1);
  if (!index) return;
  if (*index < INT_MIN || *index > INT_MAX) {
    call.reply.error(
        fmt::format("ERR value is out of range, value must between {} and {}", INT_MIN, INT_MAX));
  } else if (call.keyspace.context().rules.cluster_mode && *index != 0) {
    call.reply.error("ERR SELECT is not allowed in cluster mode");
  } else if (*index < 0 || *index >= call.keyspace.count()) {
    call.reply.error(errors::kDbOutOfRange);
  } else {
    call.session.db = static_cast<int>(*index);
    call.reply.ok();
  }
}

constexpr ArgSpec kSelectArgs[] = {{.name = "index", .type = ArgType::kInteger}};
constexpr CommandSpec kSelect{
    .name = "SELECT",
    .summary = "Chooses the database the connection works on.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kConnection,
    .arity = exactly(2),
    .flags = flag::kLoading | flag::kStale | flag::kFast,
    .traits = {.changes_connection = true},
    .acl_also = category::kConnection,
    .args = kSelectArgs,
    .handler = select,
};

void quit(Call& call) {
  call.reply.ok();
  services_of(call).clients.close_session(call.session, true);
}

constexpr CommandSpec kQuit{
    .name = "QUIT",
    .summary = "Closes the connection.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kConnection,
    .arity = at_least(1),
    .flags = flag::kNoScript | flag::kLoading | flag::kStale | flag::kFast | flag::kNoAuth | flag::kAllowBusy,
    .traits = {.changes_connection = true,
               .runs_in_multi = true,
               .never_paused = true,
               .runs_while_subscribed = true,
               .in_sentinel = true},
    .acl_also = category::kConnection,
    .handler = quit,
};

// RESET gives the session the state of a new connection, but for CLIENT NO-EVICT, as in redis.
void reset(Call& call) {
  Session& session = call.session;
  session.end_transaction();
  call.node.watch.unwatch_all(session);
  services_of(call).channels.forget(session);
  services_of(call).tracking.stop(session);
  services_of(call).monitors.forget(session);
  session.db = 0;
  session.writer().set_protocol(2);
  call.node.access.admit(session);
  session.name.clear();
  session.no_touch = false;
  if (call.compat().reset_clears_no_evict) session.no_evict = false;
  session.asking = false;
  session.shut(gate::kOneShot, false);
  session.readonly = false;
  session.set_reply_mode(ReplyMode::kOn);
  call.reply.status("RESET");
}

constexpr CommandSpec kReset{
    .name = "RESET",
    .summary = "Restores the connection's initial state.",
    .complexity = "O(1)",
    .since = "6.2.0",
    .group = Group::kConnection,
    .arity = exactly(1),
    .flags = flag::kNoScript | flag::kLoading | flag::kStale | flag::kFast | flag::kNoAuth | flag::kAllowBusy,
    .traits = {.changes_connection = true, .runs_in_multi = true, .runs_while_subscribed = true},
    .acl_also = category::kConnection,
    .handler = reset,
};

}  // namespace

SpecList connection_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kAuth, &kClient, &kEcho,   &kHello,    &kPing,
                                                  &kQuit, &kReset,  &kSelect, &kPostWord, &kHostWord};
  return kSpecs;
}

}  // namespace skein
