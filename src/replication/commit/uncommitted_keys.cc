#include <skein/replication/commit/uncommitted_keys.h>

namespace skein {

void UncommittedKeys::set_enabled(bool on) {
  if (on) return changed_at_.resize(kLibraries + 1);
  *this = {};
}

void UncommittedKeys::clear() {
  if (pending_.empty() && latest_ == ReplOffset{}) return;
  std::ranges::fill(changed_at_, ReplOffset{});
  pending_.clear();
  latest_ = {};
}

void UncommittedKeys::assign_offset(ReplOffset end) {
  for (const std::uint32_t bucket : pending_) changed_at_[bucket] = latest_ = end;
  pending_.clear();
}

}  // namespace skein
