// Memory that is new comes with its pages, some at a time.
#include <skein/base/memory_growth.h>

#include <gtest/gtest.h>

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <vector>

#include <skein/base/memory.h>

namespace skein {
namespace {

constexpr std::size_t kPiece = 64;
constexpr std::size_t kPiecesPerRound = (32UL << 20) / kPiece;
const auto kPage = static_cast<std::uintptr_t>(::sysconf(_SC_PAGESIZE));
const std::uintptr_t kLookahead = std::max<std::uintptr_t>(32UL * 1024, kPage);

bool has_page(std::uintptr_t address) {
  unsigned char here = 0;
  return ::mincore(reinterpret_cast<void*>(address & ~(kPage - 1)), kPage, &here) == 0 && (here & 1) != 0;
}

// Linux before 5.14 and qemu-user do not implement MADV_POPULATE_WRITE.
bool can_prefault_pages() {
  void* const page = ::mmap(nullptr, kPage, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  const bool resident =
      ::madvise(page, kPage, MADV_POPULATE_WRITE) == 0 && has_page(reinterpret_cast<std::uintptr_t>(page));
  ::munmap(page, kPage);
  return resident;
}

// Writes to new memory in small allocations, and returns how often the page kLookahead bytes further on was
// already resident, in percent.
std::size_t pages_ahead(std::vector<void*>& pieces) {
  const std::size_t first = pieces.size();
  std::size_t asked = 0;
  std::size_t there = 0;
  while (pieces.size() < first + kPiecesPerRound) {
    pieces.push_back(allocate(kPiece));
    const auto at = reinterpret_cast<std::uintptr_t>(pieces.back());
    if (at % kPage < kPiece) {
      ++asked;
      there += has_page(at + kLookahead) ? 1 : 0;
    }
    std::memset(pieces.back(), 1, kPiece);
  }
  return 100 * there / asked;
}

TEST(MemoryGrowth, PagesAreThereBeforeTheyAreWrittenTo) {
  if (allocator_name() == "libc") GTEST_SKIP() << "nothing is done there";
  if (!can_prefault_pages()) GTEST_SKIP() << "the kernel does not support MADV_POPULATE_WRITE";
  std::vector<void*> pieces;
  pieces.reserve(3 * kPiecesPerRound);  // A growing vector would free memory, which the pieces would reuse.
  EXPECT_LT(pages_ahead(pieces), 20U);
  enable_heap_prefaulting();
  pages_ahead(pieces);  // This round uses up the memory that jemalloc mapped earlier.
  EXPECT_GT(pages_ahead(pieces), 60U);
  for (void* piece : pieces) release(piece, kPiece);
}

}  // namespace
}  // namespace skein
