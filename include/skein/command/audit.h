// Logs who ran each administrative command that changes something.
//
// The command table replaces the handlers of those commands with run_audited, so other commands pay nothing.
// Commands from a primary or an AOF are not logged, because they have no user.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace skein {

class NodeView;
class Session;
struct Call;
struct Command;

// Runs the handler of the command's spec, and logs the call unless it has failed, is suspended or has set
// Call::skips_audit. A suspended call is logged when it runs again, or through audit_concluded.
void run_audited(Call& call);

// Logs the call at once, and not again. A handler uses this if its change stays although it replies with an
// error, or if the process is about to exit. `secrets` is a mask like Call::secrets.
void audit_now(Call& call, std::uint64_t secrets = 0);

// Returns a mask of the arguments of a valid ACL SETUSER that add or remove a password or its hash.
std::uint64_t find_password_rules(std::span<const std::string_view> arguments);

// Logs a suspended call that makes its change without running again, if its command is audited.
void audit_concluded(const NodeView& node, const Session& session, const Command& command,
                     std::span<const std::string_view> arguments, std::uint64_t secrets);

}  // namespace skein
