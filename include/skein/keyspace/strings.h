// Strings in a database: how they are set, counted up and written in part.
//
// A string that reads as a whole number is kept as one. What keeps its expiry says so.
#pragma once

#include <string_view>

#include <skein/base/owned_bytes.h>
#include <skein/keyspace/database.h>

namespace skein {

// The expiry of a key that is overwritten is dropped or kept.
enum class OldExpiry : std::uint8_t { kDrop, kKeep };

// Creates or overwrites, whatever was there. `own`: see create_string.
void set_string(Database& db, const KeyRef& key, std::string_view value, OldExpiry expiry = OldExpiry::kDrop,
                KeyEvent event = KeyEvent::kSet, OwnedBytes&& own = {});
// The same with an expiry, in one go.
void set_string_until(Database& db, const KeyRef& key, std::string_view value, UnixMillis expiry,
                      OwnedBytes&& own = {});
// Sets the string that `change` guards to a number, or creates it. The key keeps its TTL.
inline void set_integer(Database::Change& change, std::string_view key, std::int64_t value) {
  Entry* const before = change.entry();
  change.set_entry(before != nullptr ? Entry::assign_integer(before, value, true)
                                     : Entry::create_integer(key, value, std::nullopt));
}
// The same as one whole change.
void set_integer(Database& db, const KeyRef& key, std::int64_t value, KeyEvent event = KeyEvent::kIncrby);
// Overwrites a live string's value, or creates it, with text that stays text even where it reads as a
// number; the expiry stays.
void set_text(Database& db, const KeyRef& key, std::string_view text, KeyEvent event);
// Writes `bytes` at `offset` of a string, which is created or padded with zeros as needed. The key keeps its
// TTL.
void write_into_string(Database& db, const KeyRef& key, std::size_t offset, std::string_view bytes,
                       KeyEvent event);

}  // namespace skein
