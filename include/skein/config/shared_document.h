// The document of the settings record: the value of every name that CLUSTER APPLY has shared. The encoding is
// described in src/cluster/settings/README.md#the-shared-document.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <skein/base/result.h>
#include <skein/config/shared_names.h>

namespace skein {

struct SharedEntry {
  // A directive's value, a user's rules on one line each, or a library's code. Nullopt means deleted.
  std::optional<std::string> value;
  std::string later_fields = {};  // Bytes that a later release has added. They are passed on unchanged.

  friend bool operator==(const SharedEntry&, const SharedEntry&) = default;
};

struct SharedDocument {
  // The encoded caller always has this size, so that a long name cannot push a revocation over the size
  // limit.
  static constexpr std::size_t kCallerBytes = 160;

  std::uint64_t version = 0;  // The version of the record that held it. It is not encoded.
  std::string caller;         // The user and address that made the last change, in printable ASCII.
  std::map<std::string, SharedEntry, std::less<>> entries;

  [[nodiscard]] const SharedEntry* find(std::string_view name) const;
};

[[nodiscard]] std::string encode_shared_document(const SharedDocument& document);
// Empty input is the empty document. An error never quotes the input.
[[nodiscard]] Result<SharedDocument> decode_shared_document(std::string_view bytes);

// Returns the entry that this node must follow, or null if the name is not shared or is ignored here.
[[nodiscard]] const SharedEntry* enforced_entry(const Settings& settings, std::string_view name);

// Explains why a plain command cannot change `name`.
[[nodiscard]] std::string describe_shared_name(std::string_view name);

}  // namespace skein
