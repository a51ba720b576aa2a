// The stream data type.
//
// Entries are stored in listpack nodes of a few kilobytes, in Redis's format: a master entry with counts and
// shared field names, followed by entries whose IDs are deltas from the node's first ID. Consumer groups are
// in stream_groups.h.
#pragma once

#include <algorithm>
#include <cstdint>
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
  // The values of stream-node-max-bytes and stream-node-max-entries; 0 means no limit. A single entry may
  // exceed the byte limit.
  struct Limits {
    std::size_t bytes = 4096;
    std::size_t entries = 100;
  };

  // A view of one stream entry, valid until the stream changes.
  class Entry {
   public:
    [[nodiscard]] StreamId id() const { return id_; }
    [[nodiscard]] std::size_t pairs() const { return pairs_; }
    // Calls `take(field, value)` for each field.
    template <typename Take>
    void each(Take&& take) const {
      std::size_t field = field_;
      std::size_t value = value_;
      for (std::size_t i = 0; i < pairs_; ++i) {
        if (field_ == value_) value = list_.next(field);
        take(list_.at(field), list_.at(value));
        // An entry that shares the master entry's field names stores only values. Otherwise fields and values
        // alternate.
        field = field_ == value_ ? list_.next(value) : list_.next(field);
        value = list_.next(value);
      }
    }

   private:
    friend class Stream;
    packed::Listpack list_{{}};
    StreamId id_;
    std::size_t pairs_ = 0;
    std::size_t field_ = 0;  // The listpack offset of the first field name.
    // The listpack offset of the first value. It equals `field_` if the entry stores its own field names.
    std::size_t value_ = 0;
  };

  // The position at which a search ended. Passing it to the next search saves reading a node from its start
  // when IDs ascend. It stays usable when entries are erased, but not after append().
  class Hint {
    friend class Stream;
    StreamId node_;  // The node's first ID.
    StreamId id_ = kLastStreamId;
    std::size_t position_ = 0;
  };

  [[nodiscard]] std::size_t size() const { return size_; }
  // Returns the last generated ID, even if that entry was deleted. New IDs must be greater.
  [[nodiscard]] StreamId last_id() const { return last_id_; }
  void set_last_id(StreamId id) { last_id_ = id; }
  // Returns the highest ID deleted by erase(). Trimming does not update it.
  [[nodiscard]] StreamId max_deleted_id() const { return max_deleted_id_; }
  void set_max_deleted_id(StreamId id) { max_deleted_id_ = id; }
  [[nodiscard]] std::uint64_t entries_added() const { return entries_added_; }
  void set_entries_added(std::uint64_t count) { entries_added_ = count; }
  // Returns the ID of the oldest existing entry, or 0-0 if the stream is empty.
  [[nodiscard]] StreamId first_id() const { return first_id_; }
  // Returns the ID of the newest existing entry, which can be lower than last_id() after a deletion.
  [[nodiscard]] StreamId newest_id() const;
  [[nodiscard]] std::optional<Entry> find(StreamId id, Hint* hint = nullptr) const;
  [[nodiscard]] bool has(StreamId id) const { return find(id).has_value(); }

  [[nodiscard]] StreamGroups& groups() { return groups_; }
  [[nodiscard]] const StreamGroups& groups() const { return groups_; }
  // Returns whether XDEL has left a gap inside the stream at or after `id`. If so, entry counts cannot be
  // derived from the stream's counters.
  [[nodiscard]] bool has_gap_from(StreamId id) const {
    return size_ != 0 && id <= max_deleted_id_ && max_deleted_id_ != StreamId{} &&
           first_id() <= max_deleted_id_;
  }
  // Returns how many entries were ever added up to and including `id`. Returns nullopt if that cannot be
  // derived from entries_added() and size().
  [[nodiscard]] std::optional<std::uint64_t> count_up_to(StreamId id) const;
  // Updates the group's last ID and `entries_read` after the new entry `id` was delivered to it. With
  // `recounts`, `entries_read` is recomputed if entries since the group's last ID have been removed.
  void advance(StreamGroup& group, StreamId id, bool recounts = false) const;
  // Returns the number of entries not yet delivered to the group. If such entries were erased, the cost is
  // linear in the number of nodes between the group's last ID and the nearer end of the stream.
  [[nodiscard]] std::size_t lag_of(const StreamGroup& group) const;

  // Requires id > last_id(). `pairs` holds alternating fields and values.
  void append(StreamId id, std::span<const std::string_view> pairs, const Limits& limits);
  // Returns false if the entry did not exist.
  bool erase(StreamId id, Hint* hint = nullptr);
  struct Trim {
    std::size_t length = SIZE_MAX;  // MAXLEN: the maximum number of entries to keep.
    StreamId before{};              // MINID: entries with lower IDs are removed.
    bool whole_nodes = false;       // The `~` option: only whole nodes are removed.
    std::size_t limit = 0;          // LIMIT: the maximum number of entries to remove, or 0 for no limit.
  };
  // Returns the number of entries removed.
  std::size_t trim(const Trim& trim);

  // Calls `take` for the entries with IDs in [from, to], until it returns false. walk_back does the same in
  // descending order.
  template <typename Take>
  void walk(StreamId from, StreamId to, Take&& take) const {
    for (std::size_t node = node_of(from); node < nodes_.size() && nodes_[node].first <= to; ++node) {
      Cursor cursor = seek(node, from);
      while (cursor.next()) {
        if (cursor.is_deleted()) continue;
        if (cursor.entry().id() > to || !take(cursor.entry())) return;
      }
    }
  }
  template <typename Take>
  void walk_back(StreamId from, StreamId to, Take&& take) const {
    if (nodes_.empty()) return;
    for (std::size_t node = node_of(to) + 1; node-- > 0;) {
      Cursor cursor = seek(node, to);
      cursor.next();
      while (cursor.previous()) {
        if (cursor.is_deleted() || cursor.entry().id() > to) continue;
        if (cursor.entry().id() < from || !take(cursor.entry())) return;
      }
    }
  }

  // Calls `take(first_id, listpack)` for each node in order, for serialization.
  template <typename Take>
  void each_node(Take&& take) const {
    for (const Node& node : nodes_.items()) take(node.first, node.bytes());
  }
  // Calls `take` for the entries of a node that each_node() or a ValuePart has given.
  template <typename Take>
  static void each_entry_in(StreamId first_id, std::string_view listpack, Take&& take) {
    for (Cursor cursor(first_id, listpack); cursor.next();) {
      if (!cursor.is_deleted()) take(cursor.entry());
    }
  }
  struct NodeSummary {
    StreamId last;  // The last entry, which may be deleted.
    std::size_t live = 0;
  };
  [[nodiscard]] NodeSummary summarize_node(std::size_t node) const;
  [[nodiscard]] std::size_t nodes() const { return nodes_.size(); }
  // Validates and appends a node loaded from RDB data. Returns an error message, or null on success.
  [[nodiscard]] const char* add_node(StreamId first, std::string_view bytes);

  [[nodiscard]] std::unique_ptr<ValueObject> copy() const override;
  [[nodiscard]] std::size_t memory() const override;
  [[nodiscard]] std::size_t allocations() const override;
  void visit_parts(VisitPart visit) const override;
  [[nodiscard]] std::unique_ptr<FrozenValue> freeze(std::size_t& memory) override;
  bool defragment_step(DefragCursor& cursor, Relocator& relocator) override;
  [[nodiscard]] ValueObject* relocate(Relocator& relocator) override;
  // A stream cannot be moved bytewise, and Relocator::relocate_with needs the global operators.
  static void* operator new(std::size_t size) { return ::operator new(size); }
  static void operator delete(void* memory) { ::operator delete(memory); }

 private:
  using Node = StreamNode;
  class Frozen;
  // Must exist while a node is modified. It saves the node for a snapshot, and updates `node_memory_`.
  class NodeEdit {
   public:
    NodeEdit(Stream& stream, const Node& node) : total_(stream.node_memory_), node_(node) {
      if (stream.frozen() != nullptr) [[unlikely]]
        stream.save_for_snapshot(node);
      total_ -= node_.memory();
    }
    NodeEdit(const NodeEdit&) = delete;
    NodeEdit& operator=(const NodeEdit&) = delete;
    ~NodeEdit() { total_ += node_.memory(); }

   private:
    std::size_t& total_;
    const Node& node_;
  };
  // Iterates over the entries of a node, including those marked as deleted.
  class Cursor {
   public:
    Cursor(StreamId first, std::string_view listpack);
    explicit Cursor(const Node& node) : Cursor(node.first, node.bytes()) {}
    bool next();
    void to_end() { next_ = list_.end(); }
    bool previous();
    [[nodiscard]] const Entry& entry() const { return entry_; }
    [[nodiscard]] bool is_deleted() const;
    // Returns the listpack offset of the current entry's flags.
    [[nodiscard]] std::size_t offset() const { return at_; }
    // A position lies between two entries. Unlike an offset, it does not change with the master entry's
    // counts.
    [[nodiscard]] std::size_t position() const { return next_ - begin_; }
    void move_to(std::size_t position) { next_ = begin_ + position; }

   private:
    void read(std::size_t at);
    packed::Listpack list_;
    StreamId first_;
    std::size_t master_pairs_;
    std::size_t master_fields_;  // The offset of the master entry's first field name.
    std::size_t begin_;          // The offset of the first entry after the master entry.
    std::size_t at_ = 0;
    std::size_t next_;
    Entry entry_;
  };

  // Returns the index of the only node that can contain `id`: the last that starts at or before it, or else
  // 0.
  [[nodiscard]] std::size_t node_of(StreamId id) const;
  // Returns a cursor that is after the node's live entries with lower IDs than `id`, and before all others.
  [[nodiscard]] Cursor seek(std::size_t node, StreamId id, Hint* hint = nullptr) const;
  // Marks the entry at `offset` as deleted. If it was the node's last live entry, removes the node.
  void mark_deleted(std::size_t node, std::size_t offset);
  void push_node(StreamId first, std::string bytes);
  void drop(std::size_t node);
  // Copies the node to the stream's reader, if that has not read it yet.
  void save_for_snapshot(const Node& node);
  void update_first_id();
  // Trims within the first node, and may leave it without live entries. Returns the number of entries
  // removed.
  std::size_t trim_first_node(const Trim& trim);

  Ring<Node> nodes_;  // Every node has at least one entry that is not deleted.
  std::size_t node_memory_ = 0;
  std::uint64_t erased_rank_ =
      0;  // The highest rank of a later node than the first that erase() has changed.
  std::size_t size_ = 0;
  StreamId first_id_;
  std::size_t first_position_ = 0;  // The Cursor position of that entry, after any deleted ones.
  StreamId last_id_;
  StreamId max_deleted_id_;
  std::uint64_t entries_added_ = 0;
  StreamGroups groups_;
};

}  // namespace skein
