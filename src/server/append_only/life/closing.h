// The append-only folder at the ordered end of a process: all data are on the disk when this returns, in the
// last increment or in a last base. The event loop may never run again, so every step is waited for.
#pragma once

#include <skein/base/result.h>

namespace skein {

class LiveFiles;
class Rewriting;
class Snapshots;

// `may_lack`: a disk that does not answer is hardly waited for.
[[nodiscard]] Result<void> close_files(LiveFiles& files, Rewriting& rewriting, Snapshots& snapshots,
                                       bool may_lack);

}  // namespace skein
