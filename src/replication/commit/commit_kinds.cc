#include <skein/replication/commit/commit_kinds.h>

namespace skein {

ReplOffset CommitProgress::needed_for(ReplOffset seen, ReplOffset written) const {
  return std::max(std::min(seen, end), is_uncommitted(written) ? written : kBeforeAllOffsets);
}

}  // namespace skein
