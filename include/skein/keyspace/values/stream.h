// A stream: entries of fields and values in the order of their ids.
//
// Entries lie in listpacks of a few kilobytes, with the bytes that RDB files have (a first entry with counts
// and usual field names, then each entry by its distance from the first id). The groups that read them
// are stream_groups.h's.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <skein/keyspace/packed/listpack.h>
#include <skein/keyspace/values/stream_groups.h>
#include <skein/keyspace/values/stream_id.h>
#include <skein/keyspace/values/stream_node.h>
#include <skein/keyspace/values/value_object.h>

namespace skein {

class Stream final : public ValueObject {
 public:
  // A listpack with more than one entry is no larger (stream-node-max-*); 0 for no limit.
  struct Limits {
    std::size_t bytes = 4096;
    std::size_t entries = 100;
  };

  // Of one entry; good until the stream changes.
  class Entry {
   public:
    [[nodiscard]] StreamId id() const { return id_; }
    [[nodiscard]] std::size_t pairs() const { return pairs_; }
    // Hands out each field with its value.
    template <typename Take>
    void each(Take&& take) const {
      std::size_t field = field_;
      std::size_t value = value_;
      for (std::size_t i = 0; i < pairs_; ++i) {
        if (field_ == value_) value = list_.next(field);
        take(list_.at(field), list_.at(value));
        // Names that are the first entry's lie there, values side by side; else they take turns.
        field = field_ == value_ ? list_.next(value) : list_.next(field);
        value = list_.next(value);
      }
    }

   private:
    friend class Stream;
    packed::Listpack list_{{}};
    StreamId id_;
    std::size_t pairs_ = 0;
    std::size_t field_ = 0;  // the first
    std::size_t value_ = 0;  // the first, or the first field where each stands before its value
  };

  [[nodiscard]] std::size_t size() const { return size_; }
  // The greatest there ever was: the next one is greater.
  [[nodiscard]] StreamId last_id() const { return last_id_; }
  void set_last_id(StreamId id) { last_id_ = id; }
  // By `erase`; what is trimmed does not count.
  [[nodiscard]] StreamId max_deleted_id() const { return max_deleted_id_; }
  void set_max_deleted_id(StreamId id) { max_deleted_id_ = id; }
  [[nodiscard]] std::uint64_t entries_added() const { return entries_added_; }
  void set_entries_added(std::uint64_t count) { entries_added_ = count; }
  // Of those that are there; 0-0 in an empty stream.
  [[nodiscard]] StreamId first_id() const;
  // Of those that are there; the last that was added may be gone.
  [[nodiscard]] StreamId newest_id() const;
  [[nodiscard]] bool has(StreamId id) const;

  [[nodiscard]] StreamGroups& groups() { return groups_; }
  [[nodiscard]] const StreamGroups& groups() const { return groups_; }
  // Whether an entry was erased at this id or behind it, with others in front that are there: how many lie
  // between two ids is not known then.
  [[nodiscard]] bool has_gap_from(StreamId id) const {
    return size_ != 0 && id <= max_deleted_id_ && max_deleted_id_ != StreamId{} &&
           first_id() <= max_deleted_id_;
  }
  // How many entries there ever were up to this id, or nothing where that is not known.
  [[nodiscard]] std::optional<std::uint64_t> count_up_to(StreamId id) const;
  // The group has got an entry more, behind all that it had.
  // With `recounts`, its count of entries read is recomputed if entries since its last ID have been removed.
  void advance(StreamGroup& group, StreamId id, bool recounts = false) const;
  // How many entries the group has still to get. Counts the listpacks between it and the nearer end.
  [[nodiscard]] std::size_t lag_of(const StreamGroup& group) const;

  // `id` is greater than the last one. Fields and values in turn.
  void append(StreamId id, std::span<const std::string_view> pairs, const Limits& limits);
  // False when it was not there.
  bool erase(StreamId id);
  struct Trim {
    std::size_t length = SIZE_MAX;  // no more than so many stay
    StreamId before{};              // nor one below this
    bool whole_nodes = false;       // only listpacks that can go entirely (`~`)
    std::size_t most = 0;           // entries that may go; 0 for any number
  };
  // How many went.
  std::size_t trim(const Trim& trim);

  // Hands out the entries from `from` to `to`, both included, or from `to` down, as long as `take` says true.
  template <typename Take>
  void walk(StreamId from, StreamId to, Take&& take) const {
    for (std::size_t node = node_of(from); node < nodes_.size() && nodes_[node].first <= to; ++node) {
      Cursor cursor(nodes_[node]);
      while (cursor.next()) {
        if (cursor.is_deleted() || cursor.entry().id() < from) continue;
        if (cursor.entry().id() > to || !take(cursor.entry())) return;
      }
    }
  }
  template <typename Take>
  void walk_back(StreamId from, StreamId to, Take&& take) const {
    if (nodes_.empty()) return;
    for (std::size_t node = node_of(to) + 1; node-- > 0;) {
      Cursor cursor(nodes_[node]);
      cursor.to_end();
      while (cursor.previous()) {
        if (cursor.is_deleted() || cursor.entry().id() > to) continue;
        if (cursor.entry().id() < from || !take(cursor.entry())) return;
      }
    }
  }

  // The listpacks in order, for who writes them to a file.
  template <typename Take>
  void each_node(Take&& take) const {
    for (const Node& node : nodes_) take(node.first, node.bytes());
  }
  struct NodeSummary {
    StreamId last;  // The last entry, which may be deleted.
    std::size_t live = 0;
  };
  [[nodiscard]] NodeSummary summarize_node(std::size_t node) const;
  [[nodiscard]] std::size_t nodes() const { return nodes_.size(); }
  // One from a file, behind those there are. Null, or what is wrong with it.
  [[nodiscard]] const char* add_node(StreamId first, std::string_view bytes);

  [[nodiscard]] std::unique_ptr<ValueObject> copy() const override;
  [[nodiscard]] std::size_t memory() const override;
  [[nodiscard]] std::size_t allocations() const override;

 private:
  using Node = StreamNode;
  // Goes through the entries of a listpack, deleted ones too.
  class Cursor {
   public:
    explicit Cursor(const Node& node);
    bool next();
    void to_end() { next_ = list_.end(); }
    bool previous();
    [[nodiscard]] const Entry& entry() const { return entry_; }
    [[nodiscard]] bool is_deleted() const;
    [[nodiscard]] std::size_t place() const { return at_; }  // of its flags

   private:
    void read(std::size_t at);
    packed::Listpack list_;
    StreamId first_;
    std::size_t usual_pairs_;
    std::size_t usual_;  // place of the first of the usual fields
    std::size_t begin_;  // of the first entry
    std::size_t at_ = 0;
    std::size_t next_;
    Entry entry_;
  };

  // The node that has this id, if any has: the last that begins at or before it.
  [[nodiscard]] std::size_t node_of(StreamId id) const;
  // Marks the entry whose flags are at `place`; an empty node goes. True when it went.
  bool mark_deleted(std::size_t node, std::size_t place);
  void drop(std::size_t node);
  // Of `live` entries that are in it.
  std::size_t trim_first_node(const Trim& trim, std::size_t live);

  std::deque<Node> nodes_;  // each has an entry that is not deleted
  std::size_t size_ = 0;
  mutable StreamId first_id_;  // 0-0 until somebody asks
  StreamId last_id_;
  StreamId max_deleted_id_;
  std::uint64_t entries_added_ = 0;
  StreamGroups groups_;
};

}  // namespace skein
