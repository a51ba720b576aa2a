#include "shared_requests.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/command/audit.h>
#include <skein/config/config.h>
#include <skein/dispatch/dispatcher.h>
#include <skein/server/log/log.h>
#include <skein/session/access.h>

#include "shared_edit.h"

namespace skein {

namespace {

// Arguments of this size cannot fit into the document, so they are refused before they are copied or
// compiled.
constexpr std::size_t kMaxSharedRequestBytes = std::size_t{1} << 20;

std::string describe_settings_caller(const Session& client) {
  return fmt::format("user {} at {}", quote(client.user->name.substr(0, 64)), client.address);
}

bool is_on_other_host(const SettingsRecord::NodeStatus& node) {
  // The address begins with a colon for ::1, and while the IP address is unknown.
  return !node.address.starts_with("127.") && !node.address.starts_with(':') &&
         !node.address.starts_with("[::1]");
}

}  // namespace

void SharedRequests::change(Call& call, SharedChange change) {
  if (call.origin != CallOrigin::kClient)
    return call.reply.error(
        "ERR A change of the shared settings waits for other nodes, and cannot be part of a transaction or script");
  Session& client = call.session;
  Request request{std::move(change), &call.command, &call.node, call.secrets};
  if (const auto allowed = authorize(client, request); !allowed)
    return call.reply.error(allowed.error().message());
  std::size_t bytes = 0;
  for (const std::string_view argument : call.arguments) bytes += argument.size() + 1;
  if (bytes > kMaxSharedRequestBytes)
    return call.reply.error("ERR The command is too large, because the shared settings are limited to 1 MiB");
  call.suspend(SuspendReason::kSettings);
  const auto done = [this, &client](const Result<SettingsRecord::Confirmation>& outcome) {
    finish(client, outcome);
  };
  if (request.change.kind == SharedChange::Kind::kTakeOver) {
    parts_.log.warning("CLUSTER SETTINGS TAKEOVER requested by " + describe_settings_caller(client));
    request.id = parts_.record.take_over(done);
  } else {
    request.id =
        parts_.record.propose([this, &client](std::string_view current) { return edit(client, current); },
                              done);
  }
  requests_.emplace(&client, std::move(request));
}

void SharedRequests::on_closed(const Session& client) {
  if (const auto request = requests_.extract(&client)) parts_.record.cancel(request.mapped().id);
}

// None of these subcommands has keys or channels, so their arguments do not matter.
Result<void> SharedRequests::authorize(const Session& client, const Request& request) {
  std::vector<const Command*> commands = request.change.needs;
  commands.push_back(request.command);
  for (const Command* command : commands) {
    if (command->container->called.empty())
      return Error(fmt::format("ERR This change needs {}, which rename-command has disabled",
                               to_upper(command->container->name)));
    const std::string_view arguments[] = {command->container->name, command->called};
    const Verdict verdict = check_permissions(*client.user, *command, arguments);
    if (verdict.allows()) continue;
    parts_.access.note(client, {verdict, *command, arguments}, parts_.facts.now);
    return Error(describe_denial(parts_.config->compat().denial_for_client, verdict, *client.user, *command,
                                 arguments));
  }
  if (const auto why = parts_.access.check_right(&client, ClusterRight::kChangeShared); !why.empty())
    return Error(
        fmt::format("NOPERM A change of the shared settings needs a verified login, because {}", why));
  return {};
}

Result<std::string> SharedRequests::edit(const Session& client, std::string_view current) {
  if (client.suspended == nullptr) return Error("ERR The client has disconnected");
  Request& request = requests_.at(&client);
  // A change that was chosen meanwhile may have revoked the caller's permissions.
  if (const auto allowed = authorize(client, request); !allowed) return allowed.error();
  request.was_open = parts_.access.is_open() && nodes().size() > 1;
  const Ticks began = read_ticks();
  auto document = decode_shared_document(current);
  if (!document) return Error("ERR This node cannot make the change: " + document.error().message());
  document->caller = describe_settings_caller(client);
  const std::vector<std::string>& kept = client.suspended->call.arguments;
  const std::vector<std::string_view> arguments(kept.begin(), kept.end());
  const auto next = edit_shared_document(
      std::move(*document), request.change.kind, std::span(arguments).subspan(request.change.first_argument),
      {.config = parts_.config,
       .users = parts_.access.users(),
       .libraries = parts_.keyspace.libraries(),
       .commands = parts_.commands,
       .caller = client.user->name,
       .oldest_peer = std::max(parts_.config->oldest_peer(), parts_.facts.oldest_replica),
       .has_remote_logins = !client.local || std::ranges::any_of(nodes(), is_on_other_host)});
  request.work += read_ticks() - began;
  if (!next) return next.error();
  // From here on, the change can take effect even if the client disconnects or gets UNCERTAIN.
  audit_once(client, request);
  return encode_shared_document(*next);
}

void SharedRequests::audit_once(const Session& client, Request& request) {
  if (std::exchange(request.is_audited, true)) return;
  const std::vector<std::string>& kept = client.suspended->call.arguments;
  const std::vector<std::string_view> arguments(kept.begin(), kept.end());
  std::uint64_t secrets = request.secrets;
  if (request.change.kind == SharedChange::Kind::kSetUser) {
    // SLOWLOG hides all rules. These are valid, so the log can show all but the passwords.
    secrets &= (std::uint64_t{1} << request.change.first_argument) - 1;
    secrets |= find_password_rules(arguments);
  }
  audit_concluded(*request.node, client, *request.command, arguments, secrets);
}

void SharedRequests::finish(Session& client, const Result<SettingsRecord::Confirmation>& outcome) {
  const auto request = requests_.extract(&client);
  if (request.empty() || client.suspended == nullptr) return;
  if (outcome) audit_once(client, request.mapped());  // A takeover has no edit that logs it.
  // The client that has set the first password on all nodes can go on without logging in.
  if (outcome && request.mapped().was_open && !parts_.access.is_open()) Access::verify_login(client);
  const std::string_view error = outcome ? std::string_view() : outcome.error().message();
  const auto call = client.answer_suspended([&](ReplyWriter& reply) {
    if (!outcome) return reply.error(error);
    reply.map(2);
    reply.bulk("version");
    reply.integer(static_cast<std::int64_t>(outcome->version));
    reply.bulk("pending");
    reply.array(outcome->pending.size());
    for (const std::string& address : outcome->pending) reply.bulk(address);
  });
  const std::vector<std::string_view> arguments(call->call.arguments.begin(), call->call.arguments.end());
  parts_.dispatcher.conclude({.command = *request.mapped().command,
                              .arguments = arguments,
                              .secrets = request.mapped().secrets,
                              .began = read_ticks() - request.mapped().work,
                              .session = &client,
                              .error_code = error.substr(0, error.find(' '))});
  client.peer()->wake();
}

}  // namespace skein
