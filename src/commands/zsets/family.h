// Declarations that the files of the sorted-set family share.
#pragma once

#include <skein/command/handling/odd_numbers.h>
#include <skein/command/handling/typed_key.h>
#include <skein/command/table/grammar.h>
#include <skein/keyspace/zset_entry.h>

namespace skein {

[[nodiscard]] SpecList zset_change_commands();   // change.cc
[[nodiscard]] SpecList zset_read_commands();     // read.cc
[[nodiscard]] SpecList zset_range_commands();    // range.cc
[[nodiscard]] SpecList zset_remove_commands();   // remove.cc
[[nodiscard]] SpecList zset_pop_commands();      // pop.cc
[[nodiscard]] SpecList zset_algebra_commands();  // algebra.cc

// The sorted set to read, or null once the call has been answered: by `missing` where there is none, or
// refused.
template <typename Missing>
[[nodiscard]] const Entry* read_zset(Call& call, const KeyRef& key, Missing&& missing) {
  return read_typed(call, key, ValueType::kZset, std::forward<Missing>(missing));
}

// `change(ZsetEditor&)` returns how many changes it made. False when the key holds something else, which has
// been said.
template <typename Change>
bool edit_zset(Call& call, const KeyRef& key, KeyEvent event, Change&& change) {
  return edit_typed<ZsetEditor>(call, key, ValueType::kZset, event, std::forward<Change>(change));
}

// In RESP3 a member with its score is an array of its own.
inline void reply_member(Call& call, bool with_score, std::string_view member, double score) {
  if (with_score && call.reply.protocol() > 2) call.reply.array(2);
  call.reply.bulk(member);
  if (with_score) call.reply_double(score);
}
// The head of so many.
inline void reply_members(Call& call, bool with_scores, std::size_t count) {
  call.reply.array(with_scores && call.reply.protocol() == 2 ? count * 2 : count);
}

inline constexpr ArgSpec kMembersArgs[] = {key_arg(), multiple(text_arg("member"))};

inline constexpr ArgSpec kScoreRangeArgs[] = {key_arg(), ArgSpec{.name = "min", .type = ArgType::kDouble},
                                              ArgSpec{.name = "max", .type = ArgType::kDouble}};

inline constexpr ArgSpec kLexRangeArgs[] = {key_arg(), text_arg("min"), text_arg("max")};

}  // namespace skein
