#include <skein/base/relocator.h>

#include <array>
#include <cstring>

#include <skein/base/memory.h>

#ifndef SKEIN_SANITIZED
#include <jemalloc/jemalloc.h>
#endif

namespace skein {

namespace {

// Allocations of at least this size are never moved. With 4 KiB pages, they do not share slabs. With larger
// pages they do, but copying them would take too long.
constexpr std::size_t kLargeAllocation = 16 * 1024;

}  // namespace

void Relocator::relocate(std::string& text) {
  if (text.capacity() > std::string().capacity())
    relocate_with(text.data(), text.capacity() + 1, [&] { std::string(text).swap(text); });
}

#ifdef SKEIN_SANITIZED

bool Relocator::is_supported() { return true; }

bool Relocator::should_move(const void*, std::size_t size) { return size < kLargeAllocation; }

void* Relocator::move(void* memory, std::size_t size) {
  void* const moved = size != 0 && size % kCacheLine == 0 ? allocate_lines(size) : allocate(size);
  std::memcpy(moved, memory, size);
  release(memory, size);
  return moved;
}

#else

namespace {

// The result of jemalloc's experimental.utilization.query. A bin is all slabs of one size class in one arena.
struct SlabUse {
  const char* current_slab;  // The slab from which the bin allocates next.
  std::size_t free_regions;
  std::size_t regions;
  std::size_t slab_bytes;
  std::size_t bin_free_regions;
  std::size_t bin_regions;
};

class SlabQuery {
 public:
  SlabQuery() : is_known_(mallctlnametomib("experimental.utilization.query", mib_.data(), &mib_size_) == 0) {}

  bool run(const void* memory, SlabUse& use) const {
    std::size_t size = sizeof use;
    return is_known_ &&
           mallctlbymib(mib_.data(), mib_size_, &use, &size, static_cast<void*>(&memory), sizeof memory) == 0;
  }

 private:
  std::array<std::size_t, 3> mib_{};
  std::size_t mib_size_ = mib_.size();
  bool is_known_;
};

const SlabQuery& slab_query() {
  static const SlabQuery kQuery;
  return kQuery;
}

// Returns whether `memory` should move out of its slab. A slab counts as sparse if it is at most an eighth
// fuller than the average of its size class. Without that margin, nothing would move when all slabs are about
// equally sparse.
bool is_sparse(const void* memory, const SlabUse& use) {
  const auto offset =
      reinterpret_cast<std::uintptr_t>(memory) - reinterpret_cast<std::uintptr_t>(use.current_slab);
  if (use.free_regions == 0 || offset < use.slab_bytes) return false;
  const std::size_t used = use.regions - use.free_regions;
  const std::size_t bin_used = use.bin_regions - use.bin_free_regions;
  return 8 * used * use.bin_regions <= 9 * bin_used * use.regions;
}

}  // namespace

bool Relocator::is_supported() {
  constexpr std::size_t kProbe = 64;
  void* const probe = allocate(kProbe);
  SlabUse use{};
  const bool works = slab_query().run(probe, use) && use.regions * kProbe == use.slab_bytes &&
                     use.regions > use.free_regions && use.bin_regions >= use.regions;
  release(probe, kProbe);
  return works;
}

bool Relocator::should_move(const void* memory, std::size_t size) {
  SlabUse use{};
  return size != 0 && size < kLargeAllocation && slab_query().run(memory, use) && is_sparse(memory, use);
}

// The thread cache is bypassed, because it would hand out the regions that were just vacated. Cache line
// alignment is kept, because jemalloc aligns every size class that is a multiple of a line.
void* Relocator::move(void* memory, std::size_t size) {
  void* const moved = mallocx(size, MALLOCX_TCACHE_NONE);
  if (moved == nullptr) return memory;
  std::memcpy(moved, memory, size);
  sdallocx(memory, size, MALLOCX_TCACHE_NONE);
  return moved;
}

#endif

}  // namespace skein
