// --copy: copies a running server, group or cluster into another one, follows its changes, and cuts over.
// src/tools/README.md#live-copy explains why the target then equals the source.
#pragma once

#include <skein/config/command_line.h>

#include "backup/completeness.h"
#include "blocking_client.h"

namespace skein {

// Succeeds only if the target has equalled the source at the cutover, and has been saved. A dry run
// succeeds if nothing blocks the copy. Handles SIGUSR1 and
// the termination signals, and leaves them blocked. `completeness` decides whether keys may lose details.
Result<void> copy_live(const Login& source, const Login& target, const CopyOptions& options,
                       seconds stall_timeout, Completeness& completeness);

}  // namespace skein
