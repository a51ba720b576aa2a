// Requests that are prepared together and run one after the other, so that memory is fetched for one while
// others run.
//
// Parsing fills it: each request's command is found, its key hashed, and the key's place begins to come.
// `start` fetches the entries and what is looked for in large collections, `fetch_ahead` long values. All of
// that is a hint: whether a request runs, and what follows from it, is decided by whoever owns the batch,
// when its turn comes.
#pragma once

#include <array>
#include <cstddef>
#include <vector>

#include <skein/dispatch/dispatcher.h>
#include <skein/resp/request_parser.h>

namespace skein {

class RequestBatch {
 public:
  static constexpr std::size_t kSize = 16;

  struct Item {
    Session* session;
    std::size_t first_argument;
    std::size_t argument_count;
    std::size_t end;  // of the input it came from, where this request ends
    Prepared request;
  };

  // Both must outlive it.
  RequestBatch(Keyspace& keyspace, const NodeFacts& facts) : keyspace_(keyspace), facts_(facts) {
    items_.reserve(kSize);
  }

  [[nodiscard]] bool empty() const { return items_.empty(); }
  [[nodiscard]] bool is_full() const { return items_.size() == kSize; }
  [[nodiscard]] std::size_t size() const { return items_.size(); }
  [[nodiscard]] Item& operator[](std::size_t i) { return items_[i]; }
  [[nodiscard]] auto begin() { return items_.begin(); }
  [[nodiscard]] auto end() { return items_.end(); }
  [[nodiscard]] const Item& back() const { return items_.back(); }

  // Where the parser adds a request's arguments.
  [[nodiscard]] Arguments& arguments() { return arguments_; }
  // The arguments from `first` on are a request, still to be prepared.
  Item& add(Session& session, std::size_t first, std::size_t end) {
    Item& item = items_.emplace_back();
    item.session = &session;
    item.first_argument = first;
    item.argument_count = arguments_.size() - first;
    item.end = end;
    item.request.arguments = {arguments_.data() + first, item.argument_count};
    return item;
  }
  void drop_last() { items_.pop_back(); }

  // Nothing is added from here on, and the first request is about to run.
  [[gnu::always_inline]] void start() {
    // The vector of arguments may have moved while it grew.
    for (Item& item : items_)
      item.request.arguments = {arguments_.data() + item.first_argument, item.argument_count};
    if (items_.size() > 1) fetch_entries();
    if (has_objects_ && items_.size() > 1) fetch_parts();
  }
  // Before request `i` runs.
  void fetch_ahead(std::size_t i) const {
    if (!has_long_values_ || i + kValuesAhead >= items_.size()) return;
    if (const Entry* entry = entry_of(items_[i + kValuesAhead]); entry != nullptr) entry->prefetch_value();
  }
  // All have had their turn.
  [[gnu::always_inline]] void finish() {
    if (items_.size() == 1) return;
    const Entry* last = entry_of(items_.back());
    has_objects_ = last != nullptr && last->object() != nullptr;
    has_long_values_ = last != nullptr && !has_objects_ && last->has_long_value();
  }
  void clear() {
    items_.clear();
    arguments_.clear();
    if (arguments_.capacity() > kKeptArguments) [[unlikely]]
      Arguments().swap(arguments_);
  }

 private:
  // How many requests before its own a value is fetched: its entry has come by then, and a core has
  // room for only some ten lines on their way.
  static constexpr std::size_t kValuesAhead = 3;
  // A request of millions of arguments leaves no memory taken.
  static constexpr std::size_t kKeptArguments = 64 * 1024;

  [[nodiscard]] Database& db_of(const Item& item) const { return keyspace_.db(item.session->db); }
  [[nodiscard]] static KeyRef place_of(const Item& item) {
    return {{}, item.request.hash, item.request.slot};
  }

  // Each step's memory is on its way while the step is taken for the requests behind it.
  void fetch_entries() const {
    if (facts_.served_slots != nullptr) {
      for (const Item& item : items_) {
        if (item.request.hinted) db_of(item).prefetch_bucket(place_of(item));
      }
    }
    for (const Item& item : items_) {
      if (item.request.hinted) db_of(item).prefetch_entry(place_of(item));
    }
  }
  // A large collection, and in it what each request looks for.
  void fetch_parts() const {
    std::array<const ValueObject*, kSize> objects;
    for (std::size_t i = 0; i < items_.size(); ++i) {
      const Entry* entry = entry_of(items_[i]);
      objects[i] = entry != nullptr ? entry->object() : nullptr;
      __builtin_prefetch(objects[i]);
      if (items_[i].argument_count < 3) objects[i] = nullptr;  // it names no part
    }
    bool has_more = true;
    for (int step = 0; has_more; ++step) {
      has_more = false;
      for (std::size_t i = 0; i < items_.size(); ++i) {
        if (objects[i] == nullptr) continue;
        if (objects[i]->fetch_part(items_[i].request.arguments.subspan(2), step)) {
          has_more = true;
        } else {
          objects[i] = nullptr;
        }
      }
    }
  }
  // Probably its key's.
  [[nodiscard]] [[gnu::always_inline]] const Entry* entry_of(const Item& item) const {
    return item.request.hinted ? db_of(item).guess(place_of(item)) : nullptr;
  }

  Keyspace& keyspace_;
  const NodeFacts& facts_;
  std::vector<Item> items_;
  Arguments arguments_;
  // In the last batch: looking at short values costs more than it saves.
  bool has_long_values_ = false;
  bool has_objects_ = false;
};

}  // namespace skein
