// CLIENT KILL: which connections are meant, and ending them.
#include "client_specs.h"

#include <skein/base/text.h>
#include <skein/resp/reply_errors.h>
#include <skein/services/client_actions.h>
#include <skein/services/services.h>
#include <skein/session/session_registry.h>

#include "client_filter.h"

namespace skein {

namespace {

void client_kill(Call& call) {
  const bool by_address = call.size() == 3;
  const auto filter = by_address ? std::nullopt : ClientFilter::parse(call, true);
  if (!by_address && !filter) return;
  std::int64_t killed = 0;
  bool own = false;
  for (Session* session : services_of(call).sessions.all()) {
    if (session->is_gone() || !(by_address ? session->address == call.arg(2) : filter->matches(*session)))
      continue;
    if (session == &call.session) {
      own = true;
    } else {
      services_of(call).clients.close_session(*session, false);
    }
    ++killed;
  }
  if (!by_address) {
    call.reply.integer(killed);
  } else if (killed == 0) {
    call.reply.error("ERR No such client");
  } else {
    call.reply.ok();
  }
  // Oneself only after the answer.
  if (own) services_of(call).clients.close_session(call.session, true);
}

}  // namespace

constexpr ArgSpec kClientKillArgsFilterNewFormatNormalMasterSlavePubsub[] = {
    {.name = "normal", .type = ArgType::kPureToken, .token = "NORMAL"},
    {.name = "master", .type = ArgType::kPureToken, .token = "MASTER", .since = "3.2.0"},
    {.name = "slave", .type = ArgType::kPureToken, .token = "SLAVE"},
    {.name = "replica", .type = ArgType::kPureToken, .token = "REPLICA", .since = "5.0.0"},
    {.name = "pubsub", .type = ArgType::kPureToken, .token = "PUBSUB"},
};
constexpr ArgSpec kClientKillArgsFilterNewFormat[] = {
    {.name = "client-id",
     .type = ArgType::kInteger,
     .token = "ID",
     .flags = arg_flag::kOptional,
     .since = "2.8.12"},
    {.name = "normal_master_slave_pubsub",
     .type = ArgType::kOneOf,
     .token = "TYPE",
     .flags = arg_flag::kOptional,
     .since = "2.8.12",
     .arguments = kClientKillArgsFilterNewFormatNormalMasterSlavePubsub},
    {.name = "username", .token = "USER", .flags = arg_flag::kOptional},
    {.name = "ip:port", .token = "ADDR", .flags = arg_flag::kOptional},
    {.name = "ip:port", .token = "LADDR", .flags = arg_flag::kOptional, .since = "6.2.0"},
    {.name = "yes/no", .token = "SKIPME", .flags = arg_flag::kOptional},
};
constexpr ArgSpec kClientKillArgsFilter[] = {
    {.name = "ip:port", .deprecated_since = "2.8.12"},
    {.name = "new-format",
     .type = ArgType::kOneOf,
     .flags = arg_flag::kMultiple,
     .arguments = kClientKillArgsFilterNewFormat},
};
constexpr ArgSpec kClientKillArgs[] = {
    {.name = "filter", .type = ArgType::kOneOf, .arguments = kClientKillArgsFilter}, kNewerClientFiltersArg};
constexpr HistoryEntry kClientKillHistory[] = {
    {"2.8.12", "Filters."},          {"2.8.12", "The filter ID."},
    {"3.2.0", "TYPE takes master."}, {"5.0.0", "TYPE takes replica for slave, which still works."},
    {"6.2.0", "The filter LADDR."},
};
constexpr CommandSpec kClientKill{
    .name = "KILL",
    .summary = "Closes connections that match an address or other filters.",
    .complexity = "O(N), N being the connections",
    .since = "2.4.0",
    .group = Group::kConnection,
    .arity = at_least(3),
    .flags = flag::kAdmin | flag::kNoScript | flag::kLoading | flag::kStale,
    .acl_also = category::kConnection,
    .args = kClientKillArgs,
    .history = kClientKillHistory,
    .handler = client_kill,
};

}  // namespace skein
