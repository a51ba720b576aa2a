// Reads and edits the JSON document in an entry, and converts it between the packed and the tree form.
#pragma once

#include <span>
#include <vector>

#include <skein/keyspace/entry.h>
#include <skein/modules/json/builder.h>
#include <skein/modules/json/value.h>

namespace skein::json {

inline constexpr ValueType kJsonType = module_value_type("json");
inline constexpr Encoding kPackedJson = encoding_in(kJsonType, 0);
inline constexpr Encoding kJsonTree = encoding_in(kJsonType, 1);

// A container becomes a node when it exceeds its limit, and is packed again at half of it.
struct Layout {
  std::uint64_t hash_seed = 0;
  std::size_t packed_bytes = 8192;  // The limit of the root.
  std::size_t run_bytes = 2048;     // The limit of a run, and of the other containers in a tree.
};

// Selects a member by its name, or an element by its index.
struct Step {
  static constexpr std::size_t kMember = SIZE_MAX;

  std::string_view name{};
  std::size_t index = kMember;

  [[nodiscard]] bool is_member() const { return index == kMember; }
};
// The steps from the root to one value.
using Address = std::span<const Step>;

[[nodiscard]] inline Address parent_of(Address address) { return address.first(address.size() - 1); }

[[nodiscard]] Value root_of(const Entry& entry);
// Returns the size of the document's text. For a tree, only the first call has to measure it.
[[nodiscard]] std::size_t text_size(const Entry& entry);
// Stores the builder's only value in `entry`, which keeps its TTL, or in a new entry if that is null. Returns
// the entry to use from now on.
[[nodiscard]] Entry* store_document(std::string_view key, Entry* entry, const Builder& document,
                                    const Layout& layout);

// No edit can fail, so the caller checks the limits first. The arguments must not point into the document.
class Editor {
 public:
  Editor(Entry* entry, const Layout& layout) : entry_(entry), layout_(layout) {}

  // An edit may reallocate the entry.
  [[nodiscard]] Entry* entry() const { return entry_; }
  [[nodiscard]] Value root() const { return root_of(*entry_); }
  [[nodiscard]] std::optional<Value> find(Address address) const;

  // Replaces a value, or adds a member to an existing object. Returns false if the address allows neither.
  bool set(Address address, const Value& value);
  // Removes a value other than the root, if it exists. The last member of an object takes a removed one's
  // position.
  void erase(Address address);

  // The remaining functions require that the address exists, and that its value has the right kind.
  // Replaces `removed` elements from `position` on with those of the array `added`.
  void splice(Address array, std::size_t position, std::size_t removed, const Value& added);
  void append(Address string, const Value& suffix);
  // Applies a merge patch as defined by RFC 7396.
  void merge(Address address, const Value& patch);

 private:
  bool descend(Address address);
  [[nodiscard]] std::size_t* tracked_text_size() const;
  void track_splice(std::size_t position, std::size_t removed, const Value& added);
  bool overwrite(const Child& child, const Value& value);
  [[nodiscard]] char* writable_bytes(const Child& child);
  void splice_children(std::size_t position, std::size_t removed, const Value& added);
  void replace_packed(std::initializer_list<Value> parts);
  void replace_at(std::size_t level, const Value& value);
  void pack_small_nodes(Address address);
  void merge_at(std::vector<Step>& address, const Value& patch);

  Entry* entry_;
  Layout layout_;
  std::vector<Child> trail_;  // The values from the root to the address that was last passed to descend().
};

}  // namespace skein::json
