// How much memory the process has allocated.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace skein {

// Bytes allocated minus bytes freed over all threads that called `count_this_thread`,
// in allocator size classes, all libraries included. Cheap enough for every turn: reads
// jemalloc's own counters, which cost nothing per allocation. Without jemalloc (sanitizer
// builds) the sanitizer's own count.
[[nodiscard]] std::size_t allocated_bytes();

// To be called once by every thread that allocates or frees, before it does.
void count_this_thread();

// Where the thread gets its memory from. What one thread allocates and another frees should come from one
// place, or the second cannot use it again.
[[nodiscard]] unsigned current_arena();
void use_arena(unsigned arena);

// Who allocates, with its version: "jemalloc-5.3.0"; "libc" in sanitizer builds.
[[nodiscard]] std::string allocator_name();

// The bytes an allocation of `size` really takes.
[[nodiscard]] std::size_t allocation_size(std::size_t size);
// Returns whether `size` bytes need a smaller size class than `capacity`. The first test usually saves the
// call.
[[nodiscard]] inline bool fits_smaller_allocation(std::size_t size, std::size_t capacity) {
  return size * 8 <= capacity * 7 && allocation_size(size) < capacity;
}

// malloc and sized free. `size` must be what was asked for, or allocation_size of it.
[[nodiscard]] void* allocate(std::size_t size);
// Like allocate(), for memory that is filled with zeros. It does not touch fresh pages.
[[nodiscard]] void* allocate_zeroed(std::size_t size);
void release(void* memory, std::size_t size);
// Tries to extend an allocation into the free pages after it, and returns whether it now has `size` bytes.
// `size` must be a result of allocation_size.
[[nodiscard]] bool grow_in_place(void* memory, std::size_t old_size, std::size_t size);

// The same for what must begin at a cache line; `size` is a multiple of one.
inline constexpr std::size_t kCacheLine = 64;
[[nodiscard]] void* allocate_lines(std::size_t size);
void release_lines(void* memory, std::size_t size);

// While an object of this class exists, the thread's operator new and operator delete bypass jemalloc's
// thread cache. Objects must not be nested.
class UncachedAllocations {
 public:
  UncachedAllocations();
  UncachedAllocations(const UncachedAllocations&) = delete;
  UncachedAllocations& operator=(const UncachedAllocations&) = delete;
  ~UncachedAllocations();
};

// Whether so much can be had now in one piece, with something left for others. What is small is taken for
// granted.
[[nodiscard]] bool can_allocate(std::size_t size);

// What to do when memory cannot be had, by whichever way it was asked for: it must not return, and not
// allocate. Without it the process ends by abort.
using OutOfMemory = void (*)(std::size_t size);
void on_out_of_memory(OutOfMemory act);

struct AllocatorFigures {
  std::uint64_t allocated = 0;
  std::uint64_t active = 0;
  std::uint64_t resident = 0;
  std::uint64_t muzzy = 0;  // Unused pages that the kernel may reclaim.
  std::uint64_t dirty = 0;  // Unused pages that have not been returned to the kernel.
};
// jemalloc's own statistics, refreshed; zeros in sanitizer builds. Microseconds of work.
[[nodiscard]] AllocatorFigures read_allocator_figures();
// All it has to say for people.
[[nodiscard]] std::string allocator_report();
// What was freed and is kept for later goes back to the system.
void give_back_unused_memory();
// A thread of the allocator's own does that little by little, and nobody else has to: jemalloc-bg-thread.
void give_back_in_background(bool on);

}  // namespace skein
