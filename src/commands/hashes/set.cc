// Implements HSET, HMSET, HSETNX and HDEL.
#include "family.h"

#include <skein/command/table/grammar.h>

namespace skein {

namespace {

// Sets the fields and returns how many of them are new. Returns nullopt after replying with an error.
std::optional<std::int64_t> set_fields(Call& call) {
  if (call.size() % 2 != 0) {
    call.reply.error(errors::wrong_arity(call.command.name));
    return std::nullopt;
  }
  std::int64_t added = 0;
  const bool done = edit_fields(call, KeyEvent::kHset, call.arguments.subspan(2), 2, [&](HashEditor& hash) {
    added = static_cast<std::int64_t>(hash.put_all(call.arguments.subspan(2)));
    return (call.size() - 2) / 2;
  });
  return done ? std::optional(added) : std::nullopt;
}

void hset(Call& call) {
  if (const auto added = set_fields(call)) call.reply.integer(*added);
}

void hmset(Call& call) {
  if (set_fields(call)) call.reply.ok();
}

constexpr ArgSpec kHsetFieldValue[] = {text_arg("field"), text_arg("value")};
constexpr ArgSpec kHsetArgs[] = {key_arg(), multiple(block_arg("field_value", kHsetFieldValue))};
constexpr HistoryEntry kHsetHistory[] = {{"4.0.0", "Takes several fields with their values."}};
constexpr CommandSpec kHset{
    .name = "HSET",
    .summary = "Sets fields of a hash.",
    .complexity = "O(N), N being the number of fields given",
    .since = "2.0.0",
    .group = Group::kHash,
    .arity = at_least(4),
    .flags = flag::kWrite | flag::kDenyOom | flag::kFast,
    .acl_also = category::kHash,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kUpdate)},
    .args = kHsetArgs,
    .history = kHsetHistory,
    .handler = hset,
};

constexpr CommandSpec kHmset = kHset.variant({
    .name = "HMSET",
    .summary = "Sets fields of a hash.",
    .doc_flags = doc_flag::kDeprecated,
    .deprecated_since = "4.0.0",
    .replaced_by = "`HSET` with several fields",
    .handler = hmset,
});

void hsetnx(Call& call) {
  bool is_new = false;
  const bool done =
      edit_fields(call, KeyEvent::kHset, call.arguments.subspan(2), 2, [&](HashEditor& hash) -> std::size_t {
        HashView::Scratch scratch;
        is_new = !hash.find(call.arg(2), scratch);
        if (is_new) hash.put(call.arg(2), call.arg(3));
        return is_new ? 1 : 0;
      });
  if (done) call.reply.integer(is_new ? 1 : 0);
}

constexpr ArgSpec kHsetnxArgs[] = {key_arg(), text_arg("field"), text_arg("value")};
constexpr CommandSpec kHsetnx{
    .name = "HSETNX",
    .summary = "Sets a field of a hash unless it already exists.",
    .complexity = "O(1)",
    .since = "2.0.0",
    .group = Group::kHash,
    .arity = exactly(4),
    .flags = flag::kWrite | flag::kDenyOom | flag::kFast,
    .acl_also = category::kHash,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kInsert)},
    .args = kHsetnxArgs,
    .handler = hsetnx,
};

void hdel(Call& call) {
  std::size_t removed = 0;
  const bool done = edit_fields(call, KeyEvent::kHdel, call.arguments.subspan(2), 1, [&](HashEditor& hash) {
    removed = hash.erase_all(call.arguments.subspan(2));
    return removed;
  });
  if (done) call.reply.integer(static_cast<std::int64_t>(removed));
}

constexpr ArgSpec kHdelArgs[] = {key_arg(), multiple(text_arg("field"))};
constexpr HistoryEntry kHdelHistory[] = {{"2.4.0", "Takes several fields."}};
constexpr CommandSpec kHdel{
    .name = "HDEL",
    .summary = "Removes fields from a hash, deleting the key if it becomes empty.",
    .complexity = "O(N), N being the number of fields given",
    .since = "2.0.0",
    .group = Group::kHash,
    .arity = at_least(3),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kHash,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kDelete)},
    .args = kHdelArgs,
    .history = kHdelHistory,
    .handler = hdel,
};

}  // namespace

SpecList hash_set_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kHset, &kHmset, &kHsetnx, &kHdel};
  return kSpecs;
}

}  // namespace skein
