// Helpers shared by the sorted set commands.
#pragma once

#include <skein/command/handling/nonstandard_floats.h>
#include <skein/command/handling/typed_key.h>
#include <skein/command/table/grammar.h>
#include <skein/keyspace/zset_entry.h>

namespace skein {

[[nodiscard]] SpecList zset_change_commands();
[[nodiscard]] SpecList zset_read_commands();
[[nodiscard]] SpecList zset_range_commands();
[[nodiscard]] SpecList zset_remove_commands();
[[nodiscard]] SpecList zset_pop_commands();
[[nodiscard]] SpecList zset_algebra_commands();

// Looks up the sorted set for reading. If the key does not exist, calls `missing` to write the reply. If the
// key has another type, replies with WRONGTYPE. Returns null in both cases.
template <typename Missing>
[[nodiscard]] const Entry* read_zset(Call& call, const KeyRef& key, Missing&& missing) {
  return read_typed(call, key, ValueType::kZset, std::forward<Missing>(missing));
}

// Modifies the sorted set through `change(ZsetEditor&)`, which returns the number of changes it made. If the
// key has another type, replies with WRONGTYPE and returns false.
template <typename Change>
bool edit_zset(Call& call, const KeyRef& key, KeyEvent event, Change&& change) {
  return edit_typed<ZsetEditor>(call, key, ValueType::kZset, event, std::forward<Change>(change));
}

// Writes a member and optionally its score. In RESP3, the pair is a nested array.
inline void reply_member(Call& call, bool with_score, std::string_view member, double score) {
  if (with_score && call.reply.protocol() > 2) call.reply.array(2);
  call.reply.bulk(member);
  if (with_score) call.reply_double(score);
}
// Writes the array header for `count` members. In RESP2, members and scores share one flat array.
inline void reply_members_header(Call& call, bool with_scores, std::size_t count) {
  call.reply.array(with_scores && call.reply.protocol() == 2 ? count * 2 : count);
}

inline constexpr ArgSpec kZsetMembersArgs[] = {key_arg(), multiple(text_arg("member"))};

inline constexpr ArgSpec kScoreRangeArgs[] = {key_arg(), double_arg("min"), double_arg("max")};

inline constexpr ArgSpec kLexRangeArgs[] = {key_arg(), text_arg("min"), text_arg("max")};

}  // namespace skein
