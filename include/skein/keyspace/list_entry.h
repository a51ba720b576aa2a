// Reads and edits list values. A short list is one listpack, and a long one is a List (values/list.h). In
// Redis 7.0 mode, OBJECT ENCODING reports both as quicklist.
//
// The editor changes only the Entry. The caller stores it in the database and sends notifications (see
// Database::alter).
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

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
      : list_(static_cast<const List*>(entry.object())), packed_(packed_bytes(entry)) {}

  [[nodiscard]] std::size_t size() const { return list_ != nullptr ? list_->size() : packed_.count(); }
  // Requires index < size(). The result is valid until the list changes, and may point into `scratch`.
  [[nodiscard]] std::string_view at(std::size_t index, Scratch& scratch) const {
    return list_ != nullptr ? list_->at(index).bytes(scratch)
                            : packed_.at(packed_.seek(static_cast<std::int64_t>(index))).bytes(scratch);
  }

  // Calls `take` for up to `count` elements, starting at `index` and moving forwards or backwards. Stops
  // early if `take` returns false.
  template <typename Take>
  void walk(std::size_t index, std::size_t count, bool backwards, Take&& take) const {
    if (list_ != nullptr) return list_->walk(index, count, backwards, take);
    if (index >= size()) return;
    for (std::size_t at = packed_.seek(static_cast<std::int64_t>(index)); count > 0; --count) {
      if (!take(packed_.at(at)) || (backwards && at == packed_.begin())) return;
      at = backwards ? packed_.previous(at) : packed_.next(at);
      if (at == packed_.end()) return;
    }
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
  packed::Listpack packed_;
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
  void push(End end, std::string_view text);
  // Equivalent to calling push() for each string in order.
  void push_all(End end, std::span<const std::string_view> texts);
  // Appends all elements of a valid listpack to the tail.
  void append(std::string_view listpack);
  void set(std::size_t index, std::string_view text);
  // Inserts before the element at `index`, or appends if `index` equals size().
  void insert(std::size_t index, std::string_view text);
  void erase(std::size_t index, std::size_t count);

 private:
  [[nodiscard]] List* list() const { return static_cast<List*>(entry_->object()); }
  // Replaces `removed` (0 or 1) listpack elements at `index` with `text`. If `text` does not fit, converts
  // the listpack to a List instead. Returns false if the value is now a List, which the caller must then edit
  // itself.
  bool replace_packed_at(std::size_t index, std::size_t removed, std::string_view text);
  void unpack();

  std::string_view key_;
  const ValueRules& rules_;
  Entry* entry_;
  std::string packed_;  // A reusable buffer for encoding listpack elements.
};

}  // namespace skein
