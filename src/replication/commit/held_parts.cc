#include <skein/replication/commit/held_parts.h>

#include <algorithm>

#include <skein/base/assert.h>

namespace skein {

void HeldParts::add(Commit commit, ReplOffset offset, MonoTime now) {
  if (covers(commit, offset)) return;
  parts_.push_back({checked_, commit, offset, now});
}

void HeldParts::release(Commit commit, ReplOffset committed) {
  std::erase_if(parts_, [&](const Part& part) { return part.commit == commit && part.offset <= committed; });
  constexpr std::size_t kKeptCapacity = 4;
  if (parts_.empty() && parts_.capacity() > kKeptCapacity) parts_.shrink_to_fit();
}

void HeldParts::on_sent(std::size_t bytes) {
  SKEIN_ASSERT(bytes <= parts_.front().begin);
  for (Part& part : parts_) part.begin -= bytes;
  checked_ -= bytes;
}

std::size_t HeldParts::committed_size() const { return parts_.front().begin; }

bool HeldParts::covers(Commit commit, ReplOffset offset) const {
  const Part* const newest = last(commit);
  return newest != nullptr && newest->offset >= offset;
}

const HeldParts::Part* HeldParts::first(Commit commit) const {
  const auto found = std::ranges::find(parts_, commit, &Part::commit);
  return found == parts_.end() ? nullptr : &*found;
}

const HeldParts::Part* HeldParts::last(Commit commit) const {
  const auto found = std::ranges::find(parts_.rbegin(), parts_.rend(), commit, &Part::commit);
  return found == parts_.rend() ? nullptr : &*found;
}

bool HeldParts::is_full() const {
  return !parts_.empty() &&
         (parts_.size() >= kMaxParts || parts_.back().offset - parts_.front().offset >= kMaxBytesAhead);
}

}  // namespace skein
