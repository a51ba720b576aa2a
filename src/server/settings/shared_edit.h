// Validates a CLUSTER APPLY or CLUSTER SETTINGS RELEASE and computes the next shared document. It works on
// copies, so the node does not change.
#pragma once

#include <span>
#include <string_view>

#include <skein/base/redis_version.h>
#include <skein/config/shared_document.h>
#include <skein/services/shared_settings_actions.h>

namespace skein {

class CommandTable;
class Config;
class LibraryCodes;
class Users;

// The receiving node, which supplies the value of every name that is not shared yet.
struct SharedEditBase {
  const Config& config;
  const Users& users;
  const LibraryCodes& libraries;
  const CommandTable& commands;
  std::string_view caller;  // The name of the caller's user.
  PeerAge oldest_peer = PeerAge::kCurrent;
  bool has_remote_logins = false;  // The caller or another node does not connect over the loopback interface.
};

// `arguments` follow the name of the inner command or RELEASE. An error is a whole reply without any secret.
[[nodiscard]] Result<SharedDocument> edit_shared_document(SharedDocument document, SharedChange::Kind kind,
                                                          std::span<const std::string_view> arguments,
                                                          const SharedEditBase& base);

}  // namespace skein
