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
Entry* set_string(Database& db, const KeyRef& key, std::string_view value,
                  OldExpiry expiry = OldExpiry::kDrop, KeyEvent event = KeyEvent::kSet,
                  OwnedBytes&& own = {});
// The same with an expiry, in one go.
Entry* set_string_until(Database& db, const KeyRef& key, std::string_view value, UnixMillis expiry,
                        OwnedBytes&& own = {});
// Overwrites a live string's value with a number, or creates it; the expiry stays.
Entry* set_integer(Database& db, const KeyRef& key, std::int64_t value, KeyEvent event = KeyEvent::kIncrby);
// The same where the live entry is known and holds a number: no second search.
inline void set_integer(Database& db, const KeyRef& key, Entry& entry, std::int64_t value,
                        KeyEvent event = KeyEvent::kIncrby) {
  Entry::assign_integer(&entry, value, true);
  db.edited(key, entry, event);
}
// Overwrites a live string's value, or creates it, with text that stays text even where it reads as a
// number; the expiry stays.
void set_text(Database& db, const KeyRef& key, std::string_view text, KeyEvent event);
// Makes the value `size` raw bytes (old ones kept, new ones zero) and
// returns them for writing; the expiry stays. See Entry::resize for `written_from`.
char* resize_string(Database& db, const KeyRef& key, std::size_t size, KeyEvent event,
                    std::size_t written_from = SIZE_MAX);

}  // namespace skein
