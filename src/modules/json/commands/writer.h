// Applies the edits of one command to a document, and propagates each of them with a literal path. A replica
// therefore never evaluates a query or repeats arithmetic, in which another server might differ.
#pragma once

#include <functional>

#include <skein/command/call.h>
#include <skein/modules/json/document.h>

#include "query.h"

namespace skein::json {

class Writer {
 public:
  // Calls `edit` for the existing document at an argument position, and sends `event` if it made a change.
  static void run(Call& call, std::size_t position, KeyEvent event, const std::function<void(Writer&)>& edit);

  // The address must exist.
  [[nodiscard]] Value at(Address address) const { return *editor_.find(address); }

  // These are the edits of Editor.
  void set(Address address, const Value& value);
  void merge(Address address, const Value& patch);
  void append(Address string, const Value& suffix);
  // If this empties the root, the key is deleted.
  void erase(Address address);

  void insert(Address array, std::size_t position, const Value& elements);
  void pop(Address array, std::size_t position);
  // Keeps the elements from `begin` to before `end`.
  void trim(Address array, std::size_t begin, std::size_t end);

 private:
  Writer(Call& call, std::string_view key, Entry* entry);

  [[nodiscard]] bool is_recording() const { return call_.effects != nullptr && !sends_document_; }
  // Counts a change, and records `command key path numbers... values...`.
  void record(std::string_view command, Address address, std::initializer_list<std::size_t> numbers,
              std::span<const Value> values = {});
  void record_set(Address address, const Value& value);
  void propagate();

  Call& call_;
  std::string_view key_;
  Editor editor_;
  std::size_t changes_ = 0;
  bool has_emptied_root_ = false;
  bool sends_document_ = false;
  Builder effects_;  // An array of strings for each effect, without the key.
  std::size_t effect_bytes_ = 0;
};

// Replaces or creates the whole document at an argument position, and propagates that. `text` is its JSON
// text.
void write_document(Call& call, std::size_t position, KeyEvent event, Input& document, std::string_view text);
void delete_document(Call& call, std::size_t position, KeyEvent event);

}  // namespace skein::json
