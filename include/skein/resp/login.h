// Builds the AUTH command for logging in to another server, and interprets that server's errors. This code
// does no I/O, so RespClient can share it with the replication and Sentinel state machines.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <skein/resp/missing_acl_rule.h>
#include <skein/resp/reply_errors.h>

namespace skein {

// The prefix of the message for a failed login. The other server's error follows it.
inline constexpr std::string_view kAuthFailed = "AUTH failed with ";
// Limits how much of another server's error is copied into a message.
inline constexpr std::size_t kMaxPeerError = 512;

[[nodiscard]] inline std::vector<std::string> auth_command(const std::string& user,
                                                           const std::string& password) {
  if (user.empty()) return {"AUTH", password};
  return {"AUTH", user, password};
}

// Returns whether AUTH failed only because the server has no password, in which case it still executes
// commands. Redis before version 6 says "no password is set".
[[nodiscard]] inline bool says_no_password_needed(std::string_view error) {
  return error.find("without any password configured") != std::string_view::npos ||
         error.find("no password is set") != std::string_view::npos;
}

// Formats an error reply or a RespClient failure from a connection that logs in as masteruser. If the cause
// is the password or a missing ACL permission, appends advice on how to fix it.
[[nodiscard]] inline std::string explain_peer_error(std::string_view error) {
  const std::string text(errors::shown(error, kMaxPeerError));
  if (error.starts_with(kAuthFailed)) error.remove_prefix(kAuthFailed.size());
  if (error.starts_with("NOAUTH") || error.starts_with("WRONGPASS"))
    return text + " Set masterauth, and masteruser if needed, on this node";
  const std::string right = missing_acl_rule(error);
  return right.empty() ? text : text + ". Grant masteruser " + right + " there";
}

}  // namespace skein
