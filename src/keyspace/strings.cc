#include <skein/keyspace/string_entry.h>
#include <skein/keyspace/strings.h>

#include <utility>

namespace skein {

Entry* set_string(Database& db, const KeyRef& key, std::string_view value, OldExpiry expiry, KeyEvent event,
                  OwnedBytes&& own) {
  return db.overwrite(key, event, [&](Entry* before) {
    if (before == nullptr) return create_string(key.bytes, value, std::nullopt, std::move(own));
    // If `before` has expired, this is a replay of a write that found it alive, so its TTL is kept too.
    return assign_string(before, value, expiry == OldExpiry::kKeep, std::move(own));
  });
}

Entry* set_string_until(Database& db, const KeyRef& key, std::string_view value, UnixMillis expiry,
                        OwnedBytes&& own) {
  Entry* const entry = db.overwrite(key, KeyEvent::kSet, [&](Entry* before) {
    if (before == nullptr) return create_string(key.bytes, value, expiry, std::move(own));
    return Entry::set_expiry(assign_string(before, value, true, std::move(own)), expiry);
  });
  db.tell(key, KeyEvent::kExpire);
  return entry;
}

Entry* set_integer(Database& db, const KeyRef& key, std::int64_t value, KeyEvent event) {
  return db.edit(key, event, [&](Entry* before) {
    return before == nullptr ? Entry::create_integer(key.bytes, value, std::nullopt)
                             : Entry::assign_integer(before, value, true);
  });
}

void set_text(Database& db, const KeyRef& key, std::string_view text, KeyEvent event) {
  db.edit(key, event, [&](Entry* before) {
    if (before == nullptr) return Entry::create(key.bytes, encoding_of_text(text.size()), text, std::nullopt);
    return assign_text(before, text);
  });
}

char* resize_string(Database& db, const KeyRef& key, std::size_t size, KeyEvent event,
                    std::size_t written_from) {
  Entry* entry = db.edit(key, event, [&](Entry* before) {
    if (before == nullptr) before = Entry::create(key.bytes, Encoding::kRaw, {}, std::nullopt);
    return Entry::resize(before, Encoding::kRaw, size, Entry::Room::kAhead, written_from);
  });
  return entry->mutable_bytes();
}

}  // namespace skein
