// Reads and edits list values. A short list is one listpack, and a long one is a List (values/list.h). In
// Redis 7.0 mode, OBJECT ENCODING reports both as quicklist.
//
// The editor changes only the Entry. The caller stores it in the database and sends notifications (see
// Database::alter).
#pragma once

#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

#include <skein/keyspace/entry.h>
#include <skein/keyspace/packed_entry.h>
#include <skein/keyspace/value_rules.h>
#include <skein/keyspace/values/list.h>

namespace skein {

// Read-only access to a list in either encoding.
class ListView {
 public:
  using Scratch = packed::Element::Scratch;

  explicit ListView(const Entry& entry)
      : list_(static_cast<const List*>(entry.object())),
        packed_(list_ == nullptr ? ListPiece::of(packed_bytes(entry)) : ListPiece{}) {}

  [[nodiscard]] std::size_t size() const { return list_ != nullptr ? list_->size() : packed_.count; }
  // Returns whether an element may be in a temporary buffer, which the next read overwrites.
  [[nodiscard]] bool is_compressed() const { return list_ != nullptr && list_->compressed_pieces() > 0; }
  // Requires index < size(). The result is valid until the list changes, and may point into `scratch`.
  [[nodiscard]] std::string_view at(std::size_t index, Scratch& scratch) const {
    return (list_ != nullptr ? list_->at(index) : packed::read_element(packed_.seek(index))).bytes(scratch);
  }
  // Returns the indexes of the elements that equal `text`, in the order of the search.
  [[nodiscard]] std::vector<std::size_t> find(std::string_view text,
                                              const ListSearch::Options& options) const;

  // Calls `take` for up to `count` elements, starting at `index` and moving forwards or backwards. Stops
  // early if `take` returns false.
  template <typename Take>
  void walk(std::size_t index, std::size_t count, bool backwards, Take&& take) const {
    if (list_ != nullptr) return list_->walk(index, count, backwards, take);
    if (index < size()) packed_.walk(index, count, backwards, take);
  }
  template <typename Visit>
  void each(Visit&& visit) const {
    Scratch scratch;
    walk(0, size(), false, [&](const packed::Element& element) {
      visit(element.bytes(scratch));
      return true;
    });
  }

 private:
  const List* list_;  // Null if the list is a single listpack.
  ListPiece packed_;
};

// Modifies a list. If `entry` is null, the first insertion creates it.
class ListEditor {
 public:
  using End = List::End;

  ListEditor(std::string_view key, Entry* entry, const ValueRules& rules)
      : key_(key), rules_(rules), entry_(entry) {}

  // Returns the current entry, which an edit may have created or reallocated.
  [[nodiscard]] Entry* entry() const { return entry_; }
  [[nodiscard]] std::size_t size() const { return entry_ != nullptr ? ListView(*entry_).size() : 0; }
  [[nodiscard]] bool empty() const { return size() == 0; }

  // Strings passed to these methods must not point into the list.
  void push(End end, std::string_view text) { push_all(end, {&text, 1}); }
  // Equivalent to calling push() for each string in order.
  void push_all(End end, std::span<const std::string_view> texts);
  // Appends all elements of a valid listpack to the tail.
  void append(std::string_view listpack);
  void set(std::size_t index, std::string_view text);
  // Inserts before the element at `index`, or appends if `index` equals size().
  void insert(std::size_t index, std::string_view text);
  void erase(std::size_t index, std::size_t count);
  // `indexes` must be ascending and not empty.
  void erase_all(std::span<const std::size_t> indexes);

 private:
  [[nodiscard]] List* list() const {
    return entry_ != nullptr ? static_cast<List*>(entry_->object()) : nullptr;
  }
  // Returns how many more bytes the list can take while it stays a single listpack.
  [[nodiscard]] std::size_t packed_space() const;
  // Replaces `removed` listpack elements at `index` with `texts`, reversed if `reverses` is set. If they do
  // not fit, converts the listpack to a List instead. Returns false if the value is now a List, which the
  // caller must then edit itself.
  bool try_packed(std::size_t index, std::size_t removed, std::span<const std::string_view> texts,
                  bool reverses = false);
  // Replaces up to `removed` listpack elements at `index`. An index past the end appends.
  void replace_packed(std::size_t index, std::size_t removed, const ListPiece& inserted);
  void unpack();
  void pack_if_short();

  std::string_view key_;
  const ValueRules& rules_;
  Entry* entry_;
};

}  // namespace skein
