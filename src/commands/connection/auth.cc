// AUTH and HELLO: who a connection is and how it speaks.
#include <skein/base/successor_check.h>
#include <skein/base/text.h>
#include <skein/base/wire_words.h>
#include <skein/command/handling/module_list.h>
#include <skein/command/node_facts.h>
#include <skein/resp/reply_errors.h>
#include <skein/services/replication_actions.h>
#include <skein/services/services.h>
#include <skein/session/access.h>

#include "client_names.h"
#include "family.h"

namespace skein {

namespace {

constexpr std::string_view kNoPasswordSet =
    "ERR AUTH <password> called without any password configured for the default user. Are you sure your "
    "configuration is correct?";
constexpr std::string_view kHelloNeedsAuth =
    "NOAUTH HELLO must be called with the client already authenticated, otherwise the {} <user> "
    "<pass> option can be used to authenticate the client and "
    "select the RESP protocol version at the same time";

bool log_in(Call& call, std::string_view user, std::string_view password) {
  if (call.node.access.log_in(call.session, user, password, call.now)) return true;
  call.reply.error(errors::kWrongPass);
  return false;
}

void auth(Call& call) {
  for (std::size_t i = 1; i < call.size(); ++i) call.keep_secret(i);
  if (call.size() > 3) {
    call.reply.error(errors::kSyntax);
  } else if (call.size() == 2 && !call.node.access.asks_for_password(call.session)) {
    call.reply.error(kNoPasswordSet);
  } else if (call.size() == 2 ? log_in(call, kDefaultUserName, call.arg(1))
                              : log_in(call, call.arg(1), call.arg(2))) {
    call.reply.ok();
  }
}

}  // namespace

constexpr ArgSpec kAuthArgs[] = {
    {.name = "username", .flags = arg_flag::kOptional, .since = "6.0.0"},
    {.name = "password"},
};
constexpr HistoryEntry kAuthHistory[] = {
    {"6.0.0", "A user name may be given."},
};
constexpr CommandSpec kAuth{
    .name = "AUTH",
    .summary = "Logs the connection in.",
    .complexity = "O(N), N being the user's passwords",
    .since = "1.0.0",
    .group = Group::kConnection,
    .arity = at_least(2),
    .flags = flag::kNoScript | flag::kLoading | flag::kStale | flag::kFast | flag::kNoAuth | flag::kAllowBusy,
    .traits = {.changes_connection = true, .in_sentinel = true},
    .acl_also = category::kConnection,
    .args = kAuthArgs,
    .history = kAuthHistory,
    .handler = auth,
};

namespace {

// Before anything is refused.
void keep_secrets(Call& call) {
  for (std::size_t i = 1; i < call.size(); ++i) {
    if (call.is_word(i, "setname")) {
      ++i;
    } else if (call.is_word(i, "auth")) {
      for (const std::size_t secret : {i + 1, i + 2}) call.keep_secret(secret);
      i += 2;
    }
  }
}

// The positions of the last user name and client name among HELLO's options, or 0.
struct HelloOptions {
  std::size_t user_at = 0;
  std::size_t name_at = 0;
};

// Applies the options that have been found, and clears them.
bool apply_hello_options(Call& call, HelloOptions& options) {
  const auto [user_at, name_at] = std::exchange(options, {});
  if (user_at != 0 && !log_in(call, call.arg(user_at), call.arg(user_at + 1))) return false;
  if (name_at != 0 && (call.session.authenticated() || !call.compat().hello_is_atomic))
    call.session.name = call.arg(name_at);
  return true;
}

// Unless HELLO is atomic, the options act in their order, also when a later one is refused.
bool take_hello_options(Call& call) {
  HelloOptions options;
  for (std::size_t i = 2; i < call.size(); ++i) {
    const std::size_t more = call.size() - 1 - i;
    if (call.is_word(i, "auth") && more >= 2) {
      options.user_at = i + 1;
      i += 2;
    } else if (call.is_word(i, "setname") && more >= 1) {
      if (!is_client_name(call.arg(i + 1))) {
        call.reply.error(kBadClientName);
        return false;
      }
      options.name_at = ++i;
    } else {
      call.reply.error(fmt::format("ERR Syntax error in HELLO option '{}'", errors::shown(call.arg(i))));
      return false;
    }
    if (!call.compat().hello_is_atomic && !apply_hello_options(call, options)) return false;
  }
  return apply_hello_options(call, options);
}

void describe_server(Call& call) {
  ReplyWriter& reply = call.reply;
  const std::string_view mode = mode_of(call);
  const bool has_role = mode != "sentinel";
  const std::string& zone = call.node.settings.availability_zone;
  reply.map((has_role ? 7U : 6U) + (zone.empty() ? 0U : 1U));
  reply.bulk("server");
  reply.bulk("redis");
  reply.bulk("version");
  reply.bulk(call.compat().version);
  reply.bulk("proto");
  reply.integer(call.session.protocol());
  reply.bulk("id");
  reply.integer(static_cast<std::int64_t>(call.session.id()));
  reply.bulk("mode");
  reply.bulk(mode);
  if (has_role) {
    reply.bulk("role");
    reply.bulk(is_group_witness(services_of(call)) ? kWitnessRole
               : services_of(call).replication.follows_primary() ||
                       call.node.facts.group_role == ServingRole::kWaiting
                   ? wire_words::kNewReplica
                   : wire_words::kPrimary);
  }
  reply.bulk("modules");
  has_role ? reply_module_list(call) : reply.array(0);
  if (zone.empty()) return;
  reply.bulk("availability_zone");
  reply.bulk(zone);
}

void hello(Call& call) {
  keep_secrets(call);
  if (call.size() == 4 && call.is_word(2, wire_words::kListenerProof)) {
    if (const std::string_view key = services_of(call).replication.listener_key(); !key.empty())
      return call.reply.bulk(prove_listener(key, call.arg(3).substr(0, kListenerKeyDigits)));
  }
  std::int64_t version = 0;
  if (call.size() > 1) {
    const auto wanted = call.integer(1, "ERR Protocol version is not an integer or out of range");
    if (!wanted) return;
    if (*wanted < 2 || *wanted > 3) {
      call.reply.error(errors::kNoProto);
      return;
    }
    version = *wanted;
  }
  if (!take_hello_options(call)) return;
  if (!call.session.authenticated())
    return call.reply.error(fmt::format(kHelloNeedsAuth, call.compat().hello_with_auth));
  if (version != 0) call.reply.set_protocol(static_cast<int>(version));
  describe_server(call);
}

}  // namespace

constexpr ArgSpec kHelloArgsArgumentsUsernamePassword[] = {{.name = "username"}, {.name = "password"}};
constexpr ArgSpec kHelloArgsArguments[] = {
    {.name = "protover", .type = ArgType::kInteger},
    {.name = "username_password",
     .type = ArgType::kBlock,
     .token = "AUTH",
     .flags = arg_flag::kOptional,
     .arguments = kHelloArgsArgumentsUsernamePassword},
    {.name = "clientname", .token = "SETNAME", .flags = arg_flag::kOptional},
};
constexpr ArgSpec kHelloArgs[] = {
    {.name = "arguments",
     .type = ArgType::kBlock,
     .flags = arg_flag::kOptional,
     .arguments = kHelloArgsArguments},
};
constexpr HistoryEntry kHelloHistory[] = {
    {"6.2.0", "May be called without a version, to ask only."},
};
constexpr CommandSpec kHello{
    .name = "HELLO",
    .summary = "Selects the protocol, optionally logs in and sets a name, and returns server details.",
    .complexity = "O(1)",
    .since = "6.0.0",
    .group = Group::kConnection,
    .arity = at_least(1),
    .flags = flag::kNoScript | flag::kLoading | flag::kStale | flag::kFast | flag::kNoAuth | flag::kAllowBusy,
    .traits = {.changes_connection = true, .in_sentinel = true},
    .acl_also = category::kConnection,
    .args = kHelloArgs,
    .history = kHelloHistory,
    .handler = hello,
};

}  // namespace skein
