// Moves allocations out of sparsely used allocator slabs, so that those slabs can be returned to the kernel.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <skein/base/memory.h>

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
    if (!examine(memory, size)) return false;
    memory = static_cast<T*>(move(memory, size));
    return true;
  }

  // Relocates memory that came from operator new. If the allocation that contains `memory` should move, calls
  // `reallocate`, which must allocate a replacement before it frees the original, and returns true.
  template <typename Reallocate>
  bool relocate_with(const void* memory, std::size_t size, Reallocate&& reallocate) {
    if (!examine(memory, size)) return false;
    const UncachedAllocations uncached;
    reallocate();
    return true;
  }
  template <typename T>
  bool relocate(std::unique_ptr<T>& object) {
    return object != nullptr &&
           relocate_with(object.get(), sizeof(T), [&] { object = std::make_unique<T>(std::move(*object)); });
  }
  // These two also free the spare capacity of what they move.
  template <typename T>
  void relocate(std::vector<T>& items) {
    if (items.capacity() == 0) return;
    relocate_with(items.data(), items.capacity() * sizeof(T), [&] {
      items = std::vector<T>(std::make_move_iterator(items.begin()), std::make_move_iterator(items.end()));
    });
  }
  void relocate(std::string& text);
  // Relocates the node at `at` of a std::map or std::set, and updates `at`. The key is copied, so a long
  // string key moves too. A mapped value is moved.
  template <typename Tree>
  bool relocate_node(Tree& tree, typename Tree::iterator& at) {
    return relocate_with(&*at, sizeof *at, [&] {
      const auto old_node = tree.extract(at++);
      if constexpr (requires { old_node.mapped(); }) {
        at = tree.emplace_hint(at, old_node.key(), std::move(old_node.mapped()));
      } else {
        at = tree.emplace_hint(at, old_node.value());
      }
    });
  }

  std::uint64_t hits = 0;    // Allocations that were moved.
  std::uint64_t misses = 0;  // Allocations that were examined and left in place.

 private:
  bool examine(const void* memory, std::size_t size) {
    const bool moves = should_move(memory, size);
    ++(moves ? hits : misses);
    return moves;
  }
  [[nodiscard]] static bool should_move(const void* memory, std::size_t size);
  // Returns the new address, or the old one if memory has run out.
  static void* move(void* memory, std::size_t size);
};

}  // namespace skein
