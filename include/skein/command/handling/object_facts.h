// The encoding and reference count of a value, as OBJECT and DEBUG OBJECT report them.
#pragma once

#include <cstdint>

#include <skein/config/settings.h>
#include <skein/keyspace/entry.h>
#include <skein/keyspace/list_entry.h>

namespace skein {

// Returns whether Redis 7.2 would keep this list in a single listpack.
[[nodiscard]] inline bool fits_one_listpack(const Entry& entry, const ValueRules& rules) {
  if (ListView(entry).size() > rules.list_elements) return false;
  const auto* list = static_cast<const List*>(entry.object());
  if (list == nullptr) return true;
  // A short list can span several buffers that are partly full.
  constexpr std::size_t kMaxBuffers = 4;
  if (list->pieces() > kMaxBuffers) return false;
  std::size_t bytes = packed::empty_listpack().size();
  list->each_piece([&](const List::Piece& piece) { bytes += piece.elements.size(); });
  return bytes <= rules.list_bytes;
}

[[nodiscard]] inline std::string_view encoding_name(const Entry& entry, const ValueRules& rules,
                                                    const Compat& compat) {
  const bool is_listpack = compat.shows_listpack_lists_and_sets &&
                           (entry.encoding() == Encoding::kPackedSet ||
                            (entry.type() == ValueType::kList && fits_one_listpack(entry, rules)));
  return name_of(is_listpack ? Encoding::kPackedHash : entry.encoding());
}

// Redis keeps one object for each of the first numbers and says so by an endless count. It
// shares none with policies for which each value needs its own clock.
[[nodiscard]] inline std::int64_t reference_count(const Entry& entry, const Settings& settings) {
  constexpr std::int64_t kSharedNumbers = 10000;
  const bool own_clock =
      settings.maxmemory != 0 && (settings.maxmemory_policy == MaxmemoryPolicy::kVolatileLru ||
                                  settings.maxmemory_policy == MaxmemoryPolicy::kAllkeysLru ||
                                  counts_frequency(settings.maxmemory_policy));
  const bool shared = !own_clock && entry.type() == ValueType::kString && entry.is_integer() &&
                      !entry.is_copied_integer() && entry.integer() >= 0 && entry.integer() < kSharedNumbers;
  return shared ? INT32_MAX : 1;
}

}  // namespace skein
