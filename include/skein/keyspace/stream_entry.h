// Accesses and creates stream values. A stream is always a separate Stream object, even when it is empty.
//
// The editor changes only the Entry. The caller stores it in the database and sends notifications (see
// Database::alter).
#pragma once

#include <memory>
#include <string_view>

#include <skein/keyspace/entry.h>
#include <skein/keyspace/value_rules.h>
#include <skein/keyspace/values/stream.h>

namespace skein {

// The entry must hold a stream.
[[nodiscard]] inline const Stream& stream_of(const Entry& entry) {
  return static_cast<const Stream&>(*entry.object());
}
[[nodiscard]] inline Stream& stream_of(Entry& entry) { return static_cast<Stream&>(*entry.object()); }

// Modifies a stream. `entry` is null if the key does not exist yet.
class StreamEditor {
 public:
  StreamEditor(std::string_view key, Entry* entry, const ValueRules& rules)
      : key_(key), rules_(rules), entry_(entry) {}

  // Returns the current entry, which make() may have created.
  [[nodiscard]] Entry* entry() const { return entry_; }
  // Tells the caller whether to delete the key. It is always false, because a stream without entries still
  // exists.
  [[nodiscard]] static constexpr bool empty() { return false; }

  // Returns null if the stream does not exist.
  [[nodiscard]] Stream* stream() const { return entry_ != nullptr ? &stream_of(*entry_) : nullptr; }
  // Returns the stream, creating it if needed.
  Stream& make() {
    if (entry_ == nullptr)
      entry_ = Entry::create_object(key_, Encoding::kStream, std::make_unique<Stream>(), std::nullopt);
    return *stream();
  }
  [[nodiscard]] Stream::Limits limits() const {
    return {.bytes = rules_.stream_bytes, .entries = rules_.stream_entries};
  }

 private:
  std::string_view key_;
  const ValueRules& rules_;
  Entry* entry_;
};

}  // namespace skein
