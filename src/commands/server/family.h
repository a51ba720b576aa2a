// The specs of the server family that stand in files of their own.
#pragma once

#include <skein/command/table/spec.h>

namespace skein {

extern const CommandSpec kAcl;
extern const CommandSpec kAclDeluser;
extern const CommandSpec kAclLoad;
extern const CommandSpec kAclSave;
extern const CommandSpec kAclSetuser;
extern const CommandSpec kConfig;
extern const CommandSpec kLolwut;
extern const CommandSpec kModuleCommand;
extern const CommandSpec kMonitor;
extern const CommandSpec kShutdown;

// After a change of users, and behind the call's reply: sessions get their new rights, or are closed.
void disconnect_revoked_clients(Call& call);
// Replies with an error and returns false if the caller lacks ClusterRight::kSaveUsers.
[[nodiscard]] bool may_save_users(Call& call);

}  // namespace skein
