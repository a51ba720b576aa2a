// Helpers shared by the stream commands.
#pragma once

#include <skein/command/call.h>
#include <skein/command/table/grammar.h>
#include <skein/keyspace/stream_entry.h>

namespace skein {

[[nodiscard]] SpecList stream_change_commands();
[[nodiscard]] SpecList stream_range_commands();
[[nodiscard]] SpecList stream_read_commands();
[[nodiscard]] SpecList stream_claim_commands();
[[nodiscard]] SpecList stream_group_commands();
[[nodiscard]] SpecList stream_info_commands();
[[nodiscard]] SpecList stream_acknowledge_commands();
[[nodiscard]] SpecList stream_replication_commands();

// Writes a stream entry as an array of its ID and its fields. The caller must append `more` elements to that
// array.
void reply_entry(ReplyWriter& reply, const Stream::Entry& entry, std::size_t more = 0);
// Replies with up to `count` entries in the inclusive ID range. A count of 0 means no limit.
void reply_range(Call& call, const Stream& stream, StreamId from, StreamId to, std::size_t count,
                 bool backwards = false);

// The result of looking up a stream and one of its consumer groups.
struct GroupLookup {
  const Entry* entry = nullptr;
  const StreamGroup* group = nullptr;  // Null if the key or the group does not exist.

  [[nodiscard]] const Stream& stream() const { return stream_of(*entry); }
};

// A Database::Change for one consumer group, which must exist in the stream `found`. `key` and `name` must
// outlive it.
class GroupChange {
 public:
  GroupChange(Call& call, const KeyRef& key, const Entry& found, std::string_view name);
  GroupChange(const GroupChange&) = delete;
  GroupChange& operator=(const GroupChange&) = delete;
  ~GroupChange();

  [[nodiscard]] std::string_view key() const { return key_.bytes; }
  [[nodiscard]] std::string_view name() const { return name_; }
  [[nodiscard]] const Stream& stream() const { return change_.as<Stream>(); }
  [[nodiscard]] StreamGroup& group() const { return group_; }
  void count(std::size_t changes, KeyEvent event = KeyEvent::kGroupChanged) { change_.count(changes, event); }

  // Finds or creates the named consumer and updates its seen-time. Sets `is_new` if it was created.
  StreamConsumer& touch_consumer(std::string_view consumer_name, bool& is_new);
  // Call this when a read or claim returns no entries. Some Redis versions still create the consumer or
  // update its seen-time in that case. This function does so if `redis-compat-version` selects such a
  // version.
  void touch_idle_consumer(std::string_view consumer_name);

 private:
  Call& call_;
  KeyRef key_;
  std::string_view name_;
  Database::Change change_;
  StreamGroup& group_;
};

// Looks up the stream and the consumer group at the given argument indexes. Replies with WRONGTYPE and
// returns nullopt if the key is not a stream.
[[nodiscard]] std::optional<GroupLookup> find_group(Call& call, std::size_t key, std::size_t group,
                                                    Use use = Use::kRead);
// Like find_group(), but also fails with NOGROUP if the key or the group does not exist.
[[nodiscard]] std::optional<GroupLookup> require_group(Call& call, std::size_t key, std::size_t group,
                                                       Use use = Use::kRead);

// Returns the entry's delivery count plus one. If the count is INT64_MAX, as after XNACK FATAL, returns it
// unchanged.
[[nodiscard]] inline std::uint64_t one_more_delivery(const PendingEntry& entry) {
  return entry.deliveries + (entry.deliveries == INT64_MAX ? 0 : 1);
}

// Looks up the consumer group of an XGROUP or XINFO command. Replies with NOGROUP and returns null if it does
// not exist.
[[nodiscard]] const StreamGroup* require_group_of(Call& call, const Entry& entry);

// Propagates the group's last delivered ID and entries-read counter as XGROUP SETID.
void propagate_group_position(Call& call, std::string_view key, std::string_view group_name,
                              const StreamGroup& group);
void propagate_new_consumer(Call& call, std::string_view key, std::string_view group,
                            std::string_view consumer);
// Propagates PEL changes as XCLAIM commands. Consecutive entries with the same consumer, delivery time and
// delivery count are batched into one command.
class ClaimPropagator {
 public:
  ClaimPropagator(Call& call, const GroupChange& change)
      : call_(call), key_(change.key()), group_name_(change.name()), group_(change.group()) {}
  void add(const PendingEntry& entry);
  // Propagates the current batch. It must be called after the last add().
  void finish();

 private:
  Call& call_;
  std::string_view key_;
  std::string_view group_name_;
  const StreamGroup& group_;
  PendingEntry batch_first_;
  std::vector<StreamIdText> ids_;
};

inline constexpr ArgSpec kGroupArgs[] = {key_arg(), text_arg("groupname")};

}  // namespace skein
