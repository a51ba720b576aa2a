// Moves allocations out of sparsely used allocator slabs, so that those slabs can be returned to the kernel.
#pragma once

#include <cstddef>
#include <cstdint>

namespace skein {

class Relocator {
 public:
  // Returns whether the allocator reports the use of its slabs. jemalloc marks that interface as
  // experimental, so a later version may drop it.
  [[nodiscard]] static bool is_supported();

  // If moving the allocation reduces fragmentation, copies it bytewise, updates `memory` and returns true.
  // `size` is the size that the caller would pass to release(). Sanitizer builds move every small allocation,
  // so that stale pointers are detected.
  template <typename T>
  bool relocate(T*& memory, std::size_t size) {
    void* const moved = move_if_sparse(memory, size);
    ++(moved != nullptr ? hits : misses);
    if (moved != nullptr) memory = static_cast<T*>(moved);
    return moved != nullptr;
  }

  std::uint64_t hits = 0;    // Allocations that were moved.
  std::uint64_t misses = 0;  // Allocations that were examined and left in place.

 private:
  // Returns the new address, or null if the allocation stays.
  static void* move_if_sparse(void* memory, std::size_t size);
};

}  // namespace skein
