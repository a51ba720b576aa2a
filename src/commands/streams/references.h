// KEEPREF, DELREF and ACKED: what happens to the groups' pending entries when an entry leaves the stream.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include <skein/command/call.h>
#include <skein/command/table/grammar.h>
#include <skein/keyspace/values/stream.h>

namespace skein {

enum class References : std::uint8_t {
  kKeep,   // The entry stays pending, as in Redis 7.0.
  kDrop,   // The entry is removed from every group's PEL.
  kAcked,  // The entry is deleted only if every group has received and acknowledged it.
};

inline constexpr ArgSpec kReferencesTokens[] = {word_arg("keepref", "KEEPREF"), word_arg("delref", "DELREF"),
                                                word_arg("acked", "ACKED")};
inline constexpr ArgSpec kReferencesArg = optional(since("8.2.0", one_of("condition", kReferencesTokens)));

// Parses KEEPREF, DELREF or ACKED, and returns nullopt for any other argument.
[[nodiscard]] std::optional<References> references_at(const Call& call, std::size_t position);

// Deletes and acknowledges entries of the stream at the call's first key, as KEEPREF, DELREF or ACKED
// requires. Redis 7.0 lacks those options, so propagate() sends the changes as XACK, XTRIM and XDEL.
class EntryRemoval {
 public:
  EntryRemoval(Call& call, Stream& stream, References references)
      : call_(call), stream_(stream), references_(references) {}

  // The result of deleting one entry. XDELEX and XACKDEL reply with these numbers.
  enum class Outcome : std::int8_t { kMissing = -1, kDeleted = 1, kStillReferenced = 2 };
  Outcome erase(StreamId id);
  // Removes the entry from the group's PEL, and returns false if it was not pending. `name` is the group's
  // name, and must stay valid until propagate() is called.
  bool acknowledge(std::string_view name, StreamGroup& group, StreamId id);
  void trim(const Stream::Trim& trim);

  [[nodiscard]] std::size_t removed() const { return trimmed_ + deleted_.size(); }
  [[nodiscard]] std::size_t acknowledgements() const { return acknowledgements_; }
  void propagate();

 private:
  [[nodiscard]] bool is_referenced(StreamId id);
  void drop_references(StreamId id);

  Call& call_;
  Stream& stream_;
  Stream::Hint hint_;
  References references_;
  // The acknowledged IDs, by consumer group name.
  std::map<std::string_view, std::vector<StreamId>> acknowledged_;
  std::size_t acknowledgements_ = 0;
  std::size_t trimmed_ = 0;  // The number of entries removed from the head of the stream.
  std::vector<StreamId> deleted_;
};

}  // namespace skein
