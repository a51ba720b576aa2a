// CLIENT: a connection looks at itself and at others, names, pauses and mutes. Ending
// others is in client_kill.cc.
#include "client_specs.h"

#include <skein/base/text.h>
#include <skein/command/handling/blocking.h>
#include <skein/command/handling/help.h>
#include <skein/resp/reply_errors.h>
#include <skein/services/client_actions.h>
#include <skein/services/services.h>
#include <skein/session/session_line.h>
#include <skein/session/session_registry.h>
#include <skein/session/waiting_room.h>
#include <skein/stats/command_stats.h>

#include "client_filter.h"
#include "client_names.h"
#include "family.h"

namespace skein {

namespace {

void client_id(Call& call) { call.reply.integer(static_cast<std::int64_t>(call.session.id())); }

constexpr CommandSpec kClientId{
    .name = "ID",
    .summary = "Returns this connection's ID.",
    .complexity = "O(1)",
    .since = "5.0.0",
    .group = Group::kConnection,
    .arity = exactly(2),
    .flags = flag::kNoScript | flag::kLoading | flag::kStale,
    .acl_also = category::kConnection,
    .handler = client_id,
};

void client_getname(Call& call) {
  if (call.session.name.empty()) {
    call.reply.null();
  } else {
    call.reply.bulk(call.session.name);
  }
}

constexpr CommandSpec kClientGetname = kClientId.variant({
    .name = "GETNAME",
    .summary = "Returns the name of this connection.",
    .since = "2.6.9",
    .handler = client_getname,
});

void client_setname(Call& call) {
  if (!is_client_name(call.arg(2))) {
    call.reply.error(kBadClientName);
    return;
  }
  call.session.name = call.arg(2);
  call.reply.ok();
}

constexpr ArgSpec kClientSetnameArgs[] = {{.name = "connection-name"}};
constexpr CommandSpec kClientSetname{
    .name = "SETNAME",
    .summary = "Names this connection.",
    .complexity = "O(1)",
    .since = "2.6.9",
    .group = Group::kConnection,
    .arity = exactly(3),
    .flags = flag::kNoScript | flag::kLoading | flag::kStale,
    .acl_also = category::kConnection,
    .args = kClientSetnameArgs,
    .handler = client_setname,
};

// Names with all their wrappers have some dozens of bytes.
constexpr std::size_t kLongestLibraryText = 256;

void client_setinfo(Call& call) {
  const std::string_view attribute = errors::shown(call.arg(2));
  const std::string_view text = call.arg(3);
  const bool is_name = call.is_word(2, "lib-name");
  if (!is_name && !call.is_word(2, "lib-ver"))
    return call.reply.error(fmt::format("ERR Unrecognized option '{}'", attribute));
  if (!is_client_name(text))
    return call.reply.error(
        fmt::format("ERR {} cannot contain spaces, newlines or special characters.", attribute));
  if (text.size() > kLongestLibraryText)
    return call.reply.error(
        fmt::format("ERR {} cannot be longer than {} bytes.", attribute, kLongestLibraryText));
  auto& library = call.session.library;
  if (library == nullptr) library = std::make_unique<ClientLibrary>();
  (is_name ? library->name : library->version) = text;
  call.reply.ok();
}

constexpr ArgSpec kClientSetinfoAttributes[] = {{.name = "libname", .token = "LIB-NAME"},
                                                {.name = "libver", .token = "LIB-VER"}};
constexpr ArgSpec kClientSetinfoArgs[] = {
    {.name = "attr", .type = ArgType::kOneOf, .arguments = kClientSetinfoAttributes}};
constexpr CommandSpec kClientSetinfo{
    .name = "SETINFO",
    .summary = "Records this connection's client library name or version.",
    .complexity = "O(1)",
    .since = "7.2.0",
    .group = Group::kConnection,
    .arity = exactly(4),
    .flags = flag::kNoScript | flag::kLoading | flag::kStale,
    .acl_also = category::kConnection,
    .args = kClientSetinfoArgs,
    .tips = {"request_policy:all_nodes", "response_policy:all_succeeded"},
    .handler = client_setinfo,
};

std::string line_of(const Call& call, const Session& session) {
  std::size_t bytes = 0;
  if (&session == &call.session) {
    for (const std::string_view argument : call.arguments) bytes += argument.size();
  }
  return describe_session(session, call.now.mono, bytes, call.compat());
}

void client_info(Call& call) { call.reply.verbatim("txt", line_of(call, call.session)); }

constexpr CommandSpec kClientInfo{
    .name = "INFO",
    .summary = "Describes this connection.",
    .complexity = "O(1)",
    .since = "6.2.0",
    .group = Group::kConnection,
    .arity = exactly(2),
    .flags = flag::kNoScript | flag::kLoading | flag::kStale,
    .acl_also = category::kConnection,
    .tips = {"nondeterministic_output"},
    .handler = client_info,
};

std::optional<std::string> lines_by_id(Call& call) {
  std::string lines;
  for (std::size_t i = 3; i < call.size(); ++i) {
    const auto id = call.integer(i, "ERR Invalid client ID");
    if (!id) return std::nullopt;
    if (const Session* session = services_of(call).sessions.find_present(*id))
      lines += line_of(call, *session);
  }
  return lines;
}

void client_list(Call& call) {
  // IDs without other filters are listed in the order in which they are given.
  if (call.size() > 3 && call.is_word(2, "id") &&
      std::ranges::none_of(call.arguments.subspan(4), ClientFilter::is_filter_name)) {
    if (const auto lines = lines_by_id(call)) call.reply.verbatim("txt", *lines);
    return;
  }
  const auto filter = ClientFilter::parse(call, false);
  if (!filter) return;
  std::string lines;
  for (const Session* session : services_of(call).sessions.all()) {
    if (!session->is_gone() && filter->matches(*session)) lines += line_of(call, *session);
  }
  call.reply.verbatim("txt", lines);
}

constexpr ArgSpec kClientListArgsNormalMasterReplicaPubsub[] = {
    {.name = "normal", .type = ArgType::kPureToken, .token = "NORMAL"},
    {.name = "master", .type = ArgType::kPureToken, .token = "MASTER"},
    {.name = "replica", .type = ArgType::kPureToken, .token = "REPLICA"},
    {.name = "pubsub", .type = ArgType::kPureToken, .token = "PUBSUB"},
};
constexpr ArgSpec kClientListArgsId[] = {
    {.name = "client-id", .type = ArgType::kInteger, .flags = arg_flag::kMultiple},
};
constexpr ArgSpec kClientListArgs[] = {
    {.name = "normal_master_replica_pubsub",
     .type = ArgType::kOneOf,
     .token = "TYPE",
     .flags = arg_flag::kOptional,
     .since = "5.0.0",
     .arguments = kClientListArgsNormalMasterReplicaPubsub},
    {.name = "id",
     .type = ArgType::kBlock,
     .token = "ID",
     .flags = arg_flag::kOptional,
     .since = "6.2.0",
     .arguments = kClientListArgsId},
    optional(since("8.1.0", text_arg("username", "USER"))),
    optional(since("8.1.0", text_arg("addr", "ADDR"))),
    optional(since("8.1.0", text_arg("laddr", "LADDR"))),
    optional(since("8.1.0", text_arg("yes/no", "SKIPME"))),
    kNewerClientFiltersArg,
};
constexpr HistoryEntry kClientListHistory[] = {
    {"2.8.12", "The field id."},
    {"5.0.0", "The filter TYPE."},
    {"6.0.0", "The field user."},
    {"6.2.0", "The fields argv-mem, tot-mem, laddr and redir; the filter ID."},
    {"7.0.0", "The fields resp, multi-mem, rbs and rbp."},
    {"7.0.3", "The field ssub."},
};
constexpr CommandSpec kClientList{
    .name = "LIST",
    .summary = "Describes connections, one per line.",
    .complexity = "O(N), N being the connections",
    .since = "2.4.0",
    .group = Group::kConnection,
    .arity = at_least(2),
    .flags = flag::kAdmin | flag::kNoScript | flag::kLoading | flag::kStale,
    .traits = {.skips_audit = true},
    .acl_also = category::kConnection,
    .args = kClientListArgs,
    .tips = {"nondeterministic_output"},
    .history = kClientListHistory,
    .handler = client_list,
};

// Unknown capabilities are ignored, so that a client can name all that it has.
void client_capa(Call& call) {
  for (std::size_t i = 2; i < call.size(); ++i) {
    if (call.is_word(i, "redirect")) call.session.shut(gate::kRedirect, true);
  }
  call.reply.ok();
}

constexpr ArgSpec kClientCapaArgs[] = {multiple(text_arg("capability"))};
constexpr CommandSpec kClientCapa{
    .name = "CAPA",
    .summary = "With `redirect`, makes a standalone replica send this connection's commands to its primary.",
    .complexity = "O(1)",
    .since = "8.0.0",
    .group = Group::kConnection,
    .arity = at_least(3),
    .flags = flag::kNoScript | flag::kLoading | flag::kStale | flag::kAllowBusy,
    .acl_also = category::kConnection,
    .args = kClientCapaArgs,
    .handler = client_capa,
};

// ON or OFF.
void switch_client(Call& call, bool Session::*setting) {
  if (!call.is_word(2, "on") && !call.is_word(2, "off")) {
    call.reply.error(errors::kSyntax);
    return;
  }
  call.session.*setting = call.is_word(2, "on");
  call.reply.ok();
}

void client_no_evict(Call& call) { switch_client(call, &Session::no_evict); }
void client_no_touch(Call& call) { switch_client(call, &Session::no_touch); }

constexpr ArgSpec kClientSwitchArgsEnabled[] = {
    {.name = "on", .type = ArgType::kPureToken, .token = "ON"},
    {.name = "off", .type = ArgType::kPureToken, .token = "OFF"},
};
constexpr ArgSpec kClientSwitchArgs[] = {
    {.name = "enabled", .type = ArgType::kOneOf, .arguments = kClientSwitchArgsEnabled},
};
constexpr CommandSpec kClientNoEvict{
    .name = "NO-EVICT",
    .summary = "Sets whether this connection is exempt from client eviction.",
    .complexity = "O(1)",
    .since = "7.0.0",
    .group = Group::kConnection,
    .arity = exactly(3),
    .flags = flag::kAdmin | flag::kNoScript | flag::kLoading | flag::kStale,
    .traits = {.skips_audit = true},
    .acl_also = category::kConnection,
    .args = kClientSwitchArgs,
    .handler = client_no_evict,
};

constexpr CommandSpec kClientNoTouch{
    .name = "NO-TOUCH",
    .summary = "Sets whether this connection leaves the LRU/LFU data of keys unchanged.",
    .complexity = "O(1)",
    .since = "7.2.0",
    .group = Group::kConnection,
    .arity = exactly(3),
    .flags = flag::kNoScript | flag::kLoading | flag::kStale,
    .acl_also = category::kConnection,
    .args = kClientSwitchArgs,
    .handler = client_no_touch,
};

void client_pause(Call& call) {
  if (call.size() > 4) {
    refuse_subcommand(call);
    return;
  }
  PauseKind kind = PauseKind::kAll;
  if (call.size() == 4) {
    if (call.is_word(3, "write")) {
      kind = PauseKind::kWrite;
    } else if (!call.is_word(3, "all")) {
      call.reply.error("ERR CLIENT PAUSE mode must be WRITE or ALL");
      return;
    }
  }
  const auto until = read_timeout_millis(call, 2);
  if (!until) return;
  services_of(call).clients.pause_clients(kind, std::max(*until, call.now.mono));
  call.reply.ok();
}

constexpr ArgSpec kClientPauseArgsMode[] = {
    {.name = "write", .type = ArgType::kPureToken, .token = "WRITE"},
    {.name = "all", .type = ArgType::kPureToken, .token = "ALL"},
};
constexpr ArgSpec kClientPauseArgs[] = {
    {.name = "timeout", .type = ArgType::kInteger},
    {.name = "mode",
     .type = ArgType::kOneOf,
     .flags = arg_flag::kOptional,
     .since = "6.2.0",
     .arguments = kClientPauseArgsMode},
};
constexpr HistoryEntry kClientPauseHistory[] = {
    {"6.2.0", "The mode WRITE, and a way to name the mode."},
};
constexpr CommandSpec kClientPause{
    .name = "PAUSE",
    .summary = "Pauses all client commands, or only writes, until a timeout.",
    .complexity = "O(1)",
    .since = "2.9.50",
    .group = Group::kConnection,
    .arity = at_least(3),
    .flags = flag::kAdmin | flag::kNoScript | flag::kLoading | flag::kStale,
    .acl_also = category::kConnection,
    .args = kClientPauseArgs,
    .history = kClientPauseHistory,
    .handler = client_pause,
};

void client_unpause(Call& call) {
  services_of(call).clients.pause_clients(PauseKind::kNone, {});
  call.reply.ok();
}

constexpr CommandSpec kClientUnpause{
    .name = "UNPAUSE",
    .summary = "Ends a pause of clients.",
    .complexity = "O(N), N being the paused clients",
    .since = "6.2.0",
    .group = Group::kConnection,
    .arity = exactly(2),
    .flags = flag::kAdmin | flag::kNoScript | flag::kLoading | flag::kStale,
    .acl_also = category::kConnection,
    .handler = client_unpause,
};

void client_reply(Call& call) {
  Session& session = call.session;
  if (call.is_word(2, "on")) {
    session.set_reply_mode(ReplyMode::kOn);
    call.reply.ok();
  } else if (call.is_word(2, "off")) {
    session.set_reply_mode(ReplyMode::kOff);
  } else if (call.is_word(2, "skip")) {
    if (session.reply_mode != ReplyMode::kOff) session.set_reply_mode(ReplyMode::kSkipNext);
  } else {
    call.reply.error(errors::kSyntax);
  }
}

constexpr ArgSpec kClientReplyArgsOnOffSkip[] = {
    {.name = "on", .type = ArgType::kPureToken, .token = "ON"},
    {.name = "off", .type = ArgType::kPureToken, .token = "OFF"},
    {.name = "skip", .type = ArgType::kPureToken, .token = "SKIP"},
};
constexpr ArgSpec kClientReplyArgs[] = {
    {.name = "on_off_skip", .type = ArgType::kOneOf, .arguments = kClientReplyArgsOnOffSkip},
};
constexpr CommandSpec kClientReply{
    .name = "REPLY",
    .summary = "Switches the replies to this connection off and on.",
    .complexity = "O(1)",
    .since = "3.2.0",
    .group = Group::kConnection,
    .arity = exactly(3),
    .flags = flag::kNoScript | flag::kLoading | flag::kStale,
    .traits = {.changes_connection = true},
    .acl_also = category::kConnection,
    .args = kClientReplyArgs,
    .handler = client_reply,
};

// A paused client goes on when the pause ends: only a call that waits for an event is ended from outside.
void client_unblock(Call& call) {
  if (call.size() > 4) {
    refuse_subcommand(call);
    return;
  }
  if (call.size() == 4 && !call.is_word(3, "timeout") && !call.is_word(3, "error")) {
    call.reply.error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
    return;
  }
  const auto id = call.integer(2);
  if (!id) return;
  Session* target = services_of(call).sessions.find_present(*id);
  const bool waits =
      target != nullptr && !target->closing && target->suspended != nullptr && target->suspended->late_reply;
  if (waits && call.size() == 4 && call.is_word(3, "error")) {
    CommandStats& stats = services_of(call).stats;
    stats.fail(target->suspended->call.command->index);
    stats.count_error("UNBLOCKED");
    WaitingRoom::answer(*target->suspended, [](ReplyWriter& reply) {
      reply.error("UNBLOCKED client unblocked via CLIENT UNBLOCK");
    });
  } else if (waits) {
    WaitingRoom::give_up(*target->suspended);
  }
  call.reply.integer(waits ? 1 : 0);
}

constexpr ArgSpec kClientUnblockArgsTimeoutError[] = {
    {.name = "timeout", .type = ArgType::kPureToken, .token = "TIMEOUT"},
    {.name = "error", .type = ArgType::kPureToken, .token = "ERROR"},
};
constexpr ArgSpec kClientUnblockArgs[] = {
    {.name = "client-id", .type = ArgType::kInteger},
    {.name = "timeout_error",
     .type = ArgType::kOneOf,
     .flags = arg_flag::kOptional,
     .arguments = kClientUnblockArgsTimeoutError},
};
constexpr CommandSpec kClientUnblock{
    .name = "UNBLOCK",
    .summary = "Wakes a client that is waiting in a blocking command.",
    .complexity = "O(log N), N being the connections",
    .since = "5.0.0",
    .group = Group::kConnection,
    .arity = at_least(3),
    .flags = flag::kAdmin | flag::kNoScript | flag::kLoading | flag::kStale,
    .acl_also = category::kConnection,
    .args = kClientUnblockArgs,
    .handler = client_unblock,
};

constexpr CommandSpec kClientHelp = help_spec("5.0.0", Group::kConnection, category::kConnection);

constexpr const CommandSpec* kSubcommands[] = {
    &kClientCaching,  &kClientCapa,         &kClientGetname, &kClientGetredir, &kClientHelp,
    &kClientId,       &kClientInfo,         &kClientKill,    &kClientList,     &kClientNoEvict,
    &kClientNoTouch,  &kClientPause,        &kClientReply,   &kClientSetinfo,  &kClientSetname,
    &kClientTracking, &kClientTrackinginfo, &kClientUnblock, &kClientUnpause,
};

}  // namespace

constexpr CommandSpec kClient{
    .name = "CLIENT",
    .summary = "Inspects and manages client connections.",
    .complexity = "Depends on the subcommand.",
    .since = "2.4.0",
    .group = Group::kConnection,
    .arity = at_least(2),
    .traits = {.in_sentinel = true},
    .subcommands = kSubcommands,
};

}  // namespace skein
