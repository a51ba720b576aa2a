#include <skein/base/memory_growth.h>

#ifdef SKEIN_SANITIZED

namespace skein {
void make_new_pages_ahead() {}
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
constexpr std::size_t kAhead = 128UL * 1024;

// jemalloc maps memory in regions, and allocates from the start of each. These variables hold the end of the
// newest region and how far it has been prefaulted. A race between threads is harmless: a few pages are
// prefaulted twice or not at all.
std::atomic<std::uintptr_t> region_end{0};
std::atomic<std::uintptr_t> made_to{0};
std::atomic<bool> is_known_here{true};

extent_hooks_t* original = nullptr;
extent_hooks_t hooks;

void* grow(extent_hooks_t* /*own*/, void* at, std::size_t size, std::size_t alignment, bool* zero,
           bool* commit, unsigned arena) {
  void* const region = original->alloc(original, at, size, alignment, zero, commit, arena);
  if (region != nullptr) {
    const auto begin = reinterpret_cast<std::uintptr_t>(region);
    region_end = 0;
    made_to = begin;
    region_end = begin + size;
  }
  return region;
}

void make_pages(std::uintptr_t begin, std::size_t size) {
  const std::uintptr_t end = begin + size;
  // Read this before `region_end`, so that the compare-exchange below fails if a new region starts in
  // between.
  std::uintptr_t made = made_to;
  const std::uintptr_t region = region_end;
  if (end <= made || end > region) return;
  const std::uintptr_t next = size > kAhead ? end : std::min(region, end + kAhead);
  if (!made_to.compare_exchange_strong(made, next) || size > kAhead) return;
  const int error = errno;  // A successful allocation must not change errno.
  made = std::max(made, begin);
  if (::madvise(reinterpret_cast<void*>(made), next - made, MADV_POPULATE_WRITE) != 0 && errno == EINVAL)
    is_known_here = false;
  errno = error;
}

bool cut(extent_hooks_t* /*own*/, void* at, std::size_t size, std::size_t front, std::size_t rest,
         bool committed, unsigned arena) {
  if (is_known_here.load(std::memory_order_relaxed)) make_pages(reinterpret_cast<std::uintptr_t>(at), front);
  return original->split(original, at, size, front, rest, committed, arena);
}

}  // namespace

void make_new_pages_ahead() {
  if (original != nullptr) return;
  const std::string name = "arena." + std::to_string(current_arena()) + ".extent_hooks";
  std::size_t size = sizeof original;
  if (mallctl(name.c_str(), static_cast<void*>(&original), &size, nullptr, 0) != 0) return;
  hooks = *original;
  hooks.alloc = grow;
  hooks.split = cut;
  extent_hooks_t* own = &hooks;
  mallctl(name.c_str(), nullptr, nullptr, static_cast<void*>(&own), sizeof own);
}

}  // namespace skein

#endif
