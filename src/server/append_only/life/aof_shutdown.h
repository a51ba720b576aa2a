// Closes the AOF during a graceful shutdown. On success, all data is fsynced, either in the last incremental
// file or in a new base file. Every step blocks, because the event loop may never run again.
#pragma once

#include <skein/base/result.h>

namespace skein {

class AofFiles;
class RewriteRunner;
class Snapshots;

// With `allow_loss`, the timeout for an unresponsive disk is shorter.
[[nodiscard]] Result<void> close_files(AofFiles& files, RewriteRunner& rewriting, Snapshots& snapshots,
                                       bool allow_loss);

}  // namespace skein
