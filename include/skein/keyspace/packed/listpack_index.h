// A temporary hash index over a listpack, for commands that look up many elements. It is built in one pass,
// whereas each Listpack::find is a linear scan.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include <skein/keyspace/packed/listpack.h>

namespace skein::packed {

class ListpackIndex {
 public:
  // Indexes every `step`th element, so a step of 2 skips the values of a hash. The listpack must not change
  // while the index is in use. field_names.h describes coded listpacks.
  ListpackIndex(const Listpack& list, std::size_t step, bool is_coded = false);

  // Returns the element's offset, or the listpack's end() if it is not found.
  [[nodiscard]] std::size_t find(std::string_view text) const;

 private:
  struct Slot {
    std::uint32_t at = 0;  // The element's offset in the listpack, or 0 for a free slot.
    std::uint32_t hash = 0;
  };

  Listpack list_;
  bool is_coded_;
  std::vector<Slot> slots_;  // The size is a power of two, and at least half of the slots are free.
};

}  // namespace skein::packed
