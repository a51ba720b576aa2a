#include <skein/keyspace/string_entry.h>
#include <skein/keyspace/strings.h>

#include <algorithm>
#include <utility>

namespace skein {

void set_string(Database& db, const KeyRef& key, std::string_view value, OldExpiry expiry, KeyEvent event,
                OwnedBytes&& own) {
  db.overwrite(key, event, [&](Entry* before) {
    if (before == nullptr) return create_string(key.bytes, value, std::nullopt, std::move(own));
    // If `before` has expired, this is a replay of a write that found it alive, so its TTL is kept too.
    return assign_string(before, value, expiry == OldExpiry::kKeep, std::move(own));
  });
}

void set_string_until(Database& db, const KeyRef& key, std::string_view value, UnixMillis expiry,
                      OwnedBytes&& own) {
  db.overwrite(key, KeyEvent::kSet, [&](Entry* before) {
    if (before == nullptr) return create_string(key.bytes, value, expiry, std::move(own));
    return Entry::set_expiry(assign_string(before, value, true, std::move(own)), expiry);
  });
  db.tell(key, KeyEvent::kExpire);
}

void set_integer(Database& db, const KeyRef& key, std::int64_t value, KeyEvent event) {
  auto change = db.before_change(key);
  set_integer(change, key.bytes, value);
  change.count(1, event);
}

void set_text(Database& db, const KeyRef& key, std::string_view text, KeyEvent event) {
  db.edit(key, event, [&](Entry* before) {
    if (before == nullptr) return Entry::create(key.bytes, encoding_of_text(text.size()), text, std::nullopt);
    return assign_text(before, text);
  });
}

void write_into_string(Database& db, const KeyRef& key, std::size_t offset, std::string_view bytes,
                       KeyEvent event) {
  db.edit(key, event, [&](Entry* entry) {
    if (entry == nullptr) entry = Entry::create(key.bytes, Encoding::kRaw, {}, std::nullopt);
    const std::size_t size = std::max(entry->size(), offset + bytes.size());
    entry = Entry::resize(entry, Encoding::kRaw, size, Entry::Room::kAhead, offset);
    bytes.copy(entry->mutable_bytes(offset, bytes.size()) + offset, bytes.size());
    return entry;
  });
}

}  // namespace skein
