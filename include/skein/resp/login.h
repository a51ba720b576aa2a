// The part of logging in to another server that needs no socket. RespClient uses it, and so do the
// replication and Sentinel state machines, in which AUTH is one step of a longer handshake.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <skein/resp/missing_acl_rule.h>
#include <skein/resp/reply_errors.h>

namespace skein {

// The description of a failed login consists of this and the server's error.
inline constexpr std::string_view kAuthFailed = "AUTH failed with ";
// Limits how much of another server's error is copied into a message.
inline constexpr std::size_t kMaxPeerError = 512;

[[nodiscard]] inline std::vector<std::string> auth_command(const std::string& user,
                                                           const std::string& password) {
  if (user.empty()) return {"AUTH", password};
  return {"AUTH", user, password};
}

// A server without a password rejects AUTH but still executes commands. The second text is from before
// Redis 6.
[[nodiscard]] inline bool says_no_password_needed(std::string_view error) {
  return error.find("without any password configured") != std::string_view::npos ||
         error.find("no password is set") != std::string_view::npos;
}

// Takes an error reply or a RespClient failure from a connection that logs in as masteruser. Appends the fix
// if the cause is a wrong or missing password or a missing permission.
[[nodiscard]] inline std::string explain_peer_error(std::string_view error) {
  const std::string text(errors::shown(error, kMaxPeerError));
  if (error.starts_with(kAuthFailed)) error.remove_prefix(kAuthFailed.size());
  if (error.starts_with("NOAUTH") || error.starts_with("WRONGPASS"))
    return text + " Set masterauth, and masteruser if needed, on this node";
  const std::string right = missing_acl_rule(error);
  return right.empty() ? text : text + ". Grant masteruser " + right + " there";
}

}  // namespace skein
