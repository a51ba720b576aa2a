// The permissions of the files that Skein creates or replaces, which can contain data and passwords.
//
// The process's umask is left alone, because logs, pid files and sockets are meant for other users.
#pragma once

#include <sys/types.h>

#include <string>

namespace skein {

inline constexpr mode_t kFileMode = 0640;
inline constexpr mode_t kPrivateFileMode = 0600;

// Returns the widest mode for a file that succeeds the one at `predecessor`, which need not exist. The owner
// can always read and write, because the predecessor may belong to another user.
[[nodiscard]] mode_t successor_mode(const std::string& predecessor);

// Removes the permissions that `limit` lacks from a regular file, if this user owns it. Errors are ignored,
// because some file systems have no modes.
void limit_mode(int descriptor, mode_t limit = kFileMode);
void limit_mode(const std::string& path, mode_t limit = kFileMode);

}  // namespace skein
