// Declarations that the files of the stream family share.
#pragma once

#include <skein/command/call.h>
#include <skein/command/table/grammar.h>
#include <skein/keyspace/stream_entry.h>

namespace skein {

[[nodiscard]] SpecList stream_change_commands();       // change.cc
[[nodiscard]] SpecList stream_range_commands();        // range.cc
[[nodiscard]] SpecList stream_read_commands();         // read.cc
[[nodiscard]] SpecList stream_claim_commands();        // claim.cc
[[nodiscard]] SpecList stream_group_commands();        // groups.cc
[[nodiscard]] SpecList stream_info_commands();         // info.cc
[[nodiscard]] SpecList stream_acknowledge_commands();  // acknowledge.cc
[[nodiscard]] SpecList stream_words_of_primaries();    // primary_words.cc

// An id with the fields and values of its entry. The caller adds `more` elements to the same array.
void reply_entry(ReplyWriter& reply, const Stream::Entry& entry, std::size_t more = 0);  // range.cc
// The entries between two ids, both included, but no more than `count`; 0 for any number.
void reply_range(Call& call, const Stream& stream, StreamId from, StreamId to, std::size_t count,
                 bool backwards = false);  // range.cc

// A group at a key: what every command about one looks up first.
struct GroupAt {
  const Entry* entry = nullptr;
  StreamGroup* group = nullptr;  // null: there is no such group, or no key

  [[nodiscard]] Stream& stream() const { return stream_of(*entry); }
};
// Nothing once the call was refused, because the key holds something else.
[[nodiscard]] std::optional<GroupAt> find_group(Call& call, std::size_t key, std::size_t group,
                                                Use use = Use::kRead);  // groups.cc
// As find_group, but a group that is not there is refused, too.
[[nodiscard]] std::optional<GroupAt> need_group(Call& call, std::size_t key, std::size_t group,
                                                Use use = Use::kRead);  // groups.cc

// The count stays at the maximum, to which XNACK FATAL sets it.
[[nodiscard]] inline std::uint64_t one_more_delivery(const PendingEntry& entry) {
  return entry.deliveries + (entry.deliveries == INT64_MAX ? 0 : 1);
}

// The group that XGROUP and XINFO name. Null once it was refused.
[[nodiscard]] StreamGroup* need_group_of(Call& call, const Entry& entry);  // groups.cc

// The consumer of this name, who asks for something now. It is made where there is none; `is_new` tells.
StreamConsumer& consumer_of(Call& call, std::string_view key, StreamGroup& group, std::string_view name,
                            bool& is_new);  // groups.cc

// Creates the consumer or updates its `seen` time for a command that has found nothing, if the selected Redis
// version does so.
void touch_idle_consumer(Call& call, std::string_view key, std::string_view group_name, StreamGroup& group,
                         std::string_view name);  // groups.cc

// The effects that tell replicas of a group, each in a form that redis has, too.
//
// Tells how far the group has got: its last id and the number of entries read.
void tell_progress(Call& call, std::string_view key, std::string_view group_name,
                   const StreamGroup& group);  // claim.cc
void tell_new_consumer(Call& call, std::string_view key, std::string_view group,
                       std::string_view consumer);  // claim.cc
// Entries that are a consumer's from now on. Entries with equal facts go together.
class ClaimPropagator {
 public:
  ClaimPropagator(Call& call, std::string_view key, std::string_view group_name, const StreamGroup& group)
      : call_(call), key_(key), group_name_(group_name), group_(group) {}
  void add(const PendingEntry& entry);
  // Once all are in.
  void finish();

 private:
  Call& call_;
  std::string_view key_;
  std::string_view group_name_;
  const StreamGroup& group_;
  PendingEntry like_;
  std::vector<StreamIdText> ids_;
};

inline constexpr ArgSpec kGroupArgs[] = {key_arg(), text_arg("groupname")};

}  // namespace skein
