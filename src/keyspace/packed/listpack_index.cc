#include <skein/keyspace/packed/listpack_index.h>

#include <bit>

#include <skein/base/hash.h>
#include <skein/keyspace/packed/field_names.h>

namespace skein::packed {

namespace {

// No seed is needed: listpacks are short, and crafted collisions only make a lookup as slow as a linear scan.
std::uint32_t hash_of(std::string_view text) { return static_cast<std::uint32_t>(hash_key(text, 0)); }

}  // namespace

ListpackIndex::ListpackIndex(const Listpack& list, std::size_t step, bool is_coded)
    : list_(list), is_coded_(is_coded), slots_(std::bit_ceil(3 * (list.count() / step) + 1)) {
  Element::Scratch scratch;
  for (std::size_t at = list.begin(); at != list.end();) {
    const std::uint32_t hash = hash_of(name_at(list, at, is_coded, scratch));
    std::size_t slot = hash & (slots_.size() - 1);
    while (slots_[slot].at != 0) slot = (slot + 1) & (slots_.size() - 1);
    slots_[slot] = {static_cast<std::uint32_t>(at), hash};
    for (std::size_t i = 0; i < step && at != list.end(); ++i) at = list.next(at);
  }
}

std::size_t ListpackIndex::find(std::string_view text) const {
  const std::uint32_t hash = hash_of(text);
  Element::Scratch scratch;
  for (std::size_t slot = hash & (slots_.size() - 1); slots_[slot].at != 0;
       slot = (slot + 1) & (slots_.size() - 1)) {
    if (slots_[slot].hash == hash && name_at(list_, slots_[slot].at, is_coded_, scratch) == text)
      return slots_[slot].at;
  }
  return list_.end();
}

}  // namespace skein::packed
