#include <skein/command/audit.h>

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>

#include <skein/acl/user.h>
#include <skein/base/text.h>
#include <skein/command/call.h>
#include <skein/command/node_facts.h>
#include <skein/command/table/spec.h>
#include <skein/session/access.h>

namespace skein {

namespace {

constexpr std::size_t kMaxAuditedArguments = 64;  // The size of the mask of secrets.
constexpr std::size_t kMaxAuditedBytes = 128;

// This is read before the command runs, because the command can delete its own user or raise the log level.
struct AuditedCaller {
  std::string description;
  LogLevel log_level;
};

AuditedCaller read_audited_caller(const NodeView& node, const Session& session, bool is_in_script) {
  const std::string_view user = node.access.effective_user(session).name;
  return {fmt::format("user {} at {} (db {}{})", quote(user.substr(0, kMaxAuditedBytes)), session.address,
                      session.db, is_in_script ? ", in a script" : ""),
          node.settings.loglevel};
}

// Source code and serialized payloads can contain secrets. Both always have a control character.
std::string describe_audited_argument(std::string_view argument) {
  const auto is_control = [](unsigned char byte) { return byte < ' '; };
  if (argument.size() > kMaxAuditedBytes || std::ranges::any_of(argument, is_control))
    return fmt::format("({} bytes)", argument.size());
  return quote(argument);
}

void write_audit_line(const NodeView& node, const AuditedCaller& caller, const Command& command,
                      std::span<const std::string_view> arguments, std::uint64_t secrets) {
  // The line has the built-in name, because a name from rename-command is a secret.
  std::string name = to_upper(command.name);
  std::ranges::replace(name, '|', ' ');
  std::string line = fmt::format("Administrative command from {}: {}", caller.description, name);
  const std::size_t shown = std::min(arguments.size(), kMaxAuditedArguments);
  for (std::size_t i = command.container != nullptr ? 2 : 1; i < shown; ++i) {
    line += ' ';
    line += (secrets >> i & 1U) != 0 ? "(redacted)" : describe_audited_argument(arguments[i]);
  }
  if (shown < arguments.size()) line += fmt::format(" ({} more arguments)", arguments.size() - shown);
  node.facts.log_audited(name, line, std::min(caller.log_level, node.settings.loglevel));
}

bool wants_audit_line(const Call& call) {
  return call.origin != CallOrigin::kPrimary && !call.skips_audit && call.node.facts.log_audited != nullptr;
}

}  // namespace

void run_audited(Call& call) {
  const Handler handler = call.command.spec->handler;
  if (!wants_audit_line(call)) return handler(call);
  const AuditedCaller caller = read_audited_caller(call.node, call.session, call.is_of_script());
  const std::uint64_t errors_before = call.reply.errors();
  handler(call);
  // A mistyped command can have a password in any argument, so failed calls are never logged.
  if (!call.skips_audit && !call.suspended && call.reply.errors() == errors_before)
    write_audit_line(call.node, caller, call.command, call.arguments, call.secrets);
}

void audit_now(Call& call, std::uint64_t secrets) {
  if (!wants_audit_line(call)) return;
  call.skips_audit = true;
  write_audit_line(call.node, read_audited_caller(call.node, call.session, call.is_of_script()), call.command,
                   call.arguments, secrets);
}

std::uint64_t find_password_rules(std::span<const std::string_view> arguments) {
  std::uint64_t mask = 0;
  for (std::size_t i = 0; i < std::min(arguments.size(), kMaxAuditedArguments); ++i) {
    if (arguments[i].find_first_of("><#!") == 0) mask |= std::uint64_t{1} << i;
  }
  return mask;
}

void audit_concluded(const NodeView& node, const Session& session, const Command& command,
                     std::span<const std::string_view> arguments, std::uint64_t secrets) {
  if (command.is_audited() && node.facts.log_audited != nullptr)
    write_audit_line(node, read_audited_caller(node, session, false), command, arguments, secrets);
}

}  // namespace skein
