#include <skein/base/memory_growth.h>

#ifdef SKEIN_SANITIZED

namespace skein {
void enable_heap_prefaulting() {}
void request_huge_pages() {}
}  // namespace skein

#else

#include <sys/mman.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <string>

#include <jemalloc/jemalloc.h>

#include <skein/base/memory.h>

namespace skein {

namespace {

// The bytes to prefault at a time, which takes about 20 microseconds. Larger allocations are not prefaulted,
// because they may be mostly spare capacity.
constexpr std::size_t kPrefaultBytes = 128UL * 1024;
// Above this size, size classes are several pages apart, so the last fifth of an allocation may stay unused.
constexpr std::size_t kFullyUsedBytes = 32UL * 1024;

// jemalloc maps memory in regions, and allocates from the start of each. These variables hold the end of the
// newest region and how far it has been prefaulted. A race between threads is harmless: a few pages are
// prefaulted twice or not at all.
std::atomic<std::uintptr_t> region_end{0};
std::atomic<std::uintptr_t> prefaulted_end{0};
std::atomic<bool> can_prefault{true};
std::atomic<bool> wants_huge_pages{false};

extent_hooks_t* original = nullptr;
extent_hooks_t hooks;

void* alloc_extent(extent_hooks_t* /*own*/, void* at, std::size_t size, std::size_t alignment, bool* zero,
                   bool* commit, unsigned arena) {
  void* const region = original->alloc(original, at, size, alignment, zero, commit, arena);
  if (region != nullptr) {
    if (wants_huge_pages) ::madvise(region, size, MADV_HUGEPAGE);
    const auto begin = reinterpret_cast<std::uintptr_t>(region);
    region_end = 0;
    prefaulted_end = begin;
    region_end = begin + size;
  }
  return region;
}

void prefault(std::uintptr_t begin, std::size_t size) {
  const std::uintptr_t end = begin + size;
  // Read this before `region_end`, so that the compare-exchange below fails if a new region starts in
  // between.
  std::uintptr_t prefaulted = prefaulted_end;
  const std::uintptr_t region = region_end;
  if (end <= prefaulted || end > region) return;
  const std::uintptr_t next = size > kFullyUsedBytes ? end : std::min(region, end + kPrefaultBytes);
  if (!prefaulted_end.compare_exchange_strong(prefaulted, next) || size > kPrefaultBytes) return;
  const std::uintptr_t from = std::max(prefaulted, begin);
  const std::uintptr_t to = size > kFullyUsedBytes ? end - size / 5 : next;
  const int error = errno;  // A successful allocation must not change errno.
  if (from < to && ::madvise(reinterpret_cast<void*>(from), to - from, MADV_POPULATE_WRITE) != 0 &&
      errno == EINVAL)
    can_prefault = false;
  errno = error;
}

bool split_extent(extent_hooks_t* /*own*/, void* at, std::size_t size, std::size_t front, std::size_t rest,
                  bool committed, unsigned arena) {
  if (can_prefault.load(std::memory_order_relaxed)) prefault(reinterpret_cast<std::uintptr_t>(at), front);
  return original->split(original, at, size, front, rest, committed, arena);
}

}  // namespace

void enable_heap_prefaulting() {
  if (original != nullptr) return;
  const std::string name = "arena." + std::to_string(current_arena()) + ".extent_hooks";
  std::size_t size = sizeof original;
  if (mallctl(name.c_str(), static_cast<void*>(&original), &size, nullptr, 0) != 0) return;
  hooks = *original;
  hooks.alloc = alloc_extent;
  hooks.split = split_extent;
  extent_hooks_t* own = &hooks;
  mallctl(name.c_str(), nullptr, nullptr, static_cast<void*>(&own), sizeof own);
}

void request_huge_pages() { wants_huge_pages = true; }

}  // namespace skein

#endif
