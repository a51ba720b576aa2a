// Closes the AOF during a graceful shutdown. On success, all data is fsynced, either in the last incremental
// file or in a new base file. Every step blocks, because the event loop may never run again.
#pragma once

#include <skein/base/result.h>

namespace skein {

class AofFiles;
class RewriteRunner;
class Snapshots;

// Writes and fsyncs all remaining AOF data. If `allow_loss` is set, gives up sooner on an unresponsive disk.
[[nodiscard]] Result<void> close_files(AofFiles& files, RewriteRunner& rewriting, Snapshots& snapshots,
                                       bool allow_loss);

}  // namespace skein
