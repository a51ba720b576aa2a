#include <skein/replication/commit/uncommitted_keys.h>

namespace skein {

void UncommittedKeys::set_enabled(bool on) {
  if (!on) *this = {};
  changed_at_.resize(on ? kLibraries + 1 : 0);
  tags_.resize(on ? kBuckets : 0);
}

void UncommittedKeys::clear() {
  if (pending_.empty() && latest_ == ReplOffset{}) return;
  std::ranges::fill(changed_at_, ReplOffset{});
  pending_.clear();
  latest_ = {};
}

void UncommittedKeys::add(std::uint64_t hash) {
  const std::uint32_t bucket = hash % kBuckets;
  const bool is_shared =
      changed_at_[bucket] > std::max(committed_, ReplOffset{}) && tags_[bucket] != tag_of(hash);
  tags_[bucket] = is_shared ? kAnyTag : tag_of(hash);
  mark(bucket);
}

void UncommittedKeys::assign_offset(ReplOffset end) {
  for (const std::uint32_t bucket : pending_) changed_at_[bucket] = latest_ = end;
  changes_ += pending_.size();
  pending_.clear();
}

}  // namespace skein
