// Implements HGET, HMGET, HEXISTS, HSTRLEN and HLEN.
#include "family.h"

#include <skein/command/table/grammar.h>

namespace skein {

namespace {

void hget(Call& call) {
  const Entry* entry = read_hash(call, [&] { call.reply.null(); });
  if (entry == nullptr) return;
  HashView::Scratch scratch;
  if (const auto value = view_of<HashView>(call, *entry).find(call.arg(2), scratch)) {
    call.reply.stored_bulk(*value);
  } else {
    call.reply.null();
  }
}

constexpr ArgSpec kHgetArgs[] = {key_arg(), text_arg("field")};
constexpr CommandSpec kHget{
    .name = "HGET",
    .summary = "Returns the value of a hash's field.",
    .complexity = "O(1)",
    .since = "2.0.0",
    .group = Group::kHash,
    .arity = exactly(3),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kHash,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kHgetArgs,
    .handler = hget,
};

void hmget(Call& call) {
  const std::size_t count = call.size() - 2;
  const Entry* entry = read_hash(call, [&] {
    call.reply.array(count);
    for (std::size_t i = 0; i < count; ++i) call.reply.null();
  });
  if (entry == nullptr) return;
  const auto hash = view_of<HashView>(call, *entry);
  call.reply.array(count);
  hash.find_all(call.arguments.subspan(2), [&](const std::optional<std::string_view>& value) {
    value ? call.reply.bulk(*value) : call.reply.null();
  });
}

constexpr ArgSpec kHmgetArgs[] = {key_arg(), multiple(text_arg("field"))};
constexpr CommandSpec kHmget{
    .name = "HMGET",
    .summary = "Returns the values of several fields of a hash.",
    .complexity = "O(N), N being the number of fields given",
    .since = "2.0.0",
    .group = Group::kHash,
    .arity = at_least(3),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kHash,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kHmgetArgs,
    .handler = hmget,
};

// Replies with the integer `count(hash)`, or with 0 if the key does not exist.
template <typename Count>
void reply_count(Call& call, Count&& count) {
  const Entry* entry = read_hash(call, [&] { call.reply.integer(0); });
  if (entry != nullptr) call.reply.integer(static_cast<std::int64_t>(count(view_of<HashView>(call, *entry))));
}

void hexists(Call& call) {
  reply_count(call, [&](const HashView& hash) {
    HashView::Scratch scratch;
    return hash.find(call.arg(2), scratch) ? 1 : 0;
  });
}

constexpr CommandSpec kHexists{
    .name = "HEXISTS",
    .summary = "Checks whether a hash has a field.",
    .complexity = "O(1)",
    .since = "2.0.0",
    .group = Group::kHash,
    .arity = exactly(3),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kHash,
    .keys = {key_at(1, key_use::kReadOnly)},
    .args = kHgetArgs,
    .handler = hexists,
};

void hstrlen(Call& call) {
  reply_count(call, [&](const HashView& hash) {
    HashView::Scratch scratch;
    return hash.find(call.arg(2), scratch).value_or("").size();
  });
}

constexpr CommandSpec kHstrlen = kHexists.variant({
    .name = "HSTRLEN",
    .summary = "Returns how long the value of a hash's field is.",
    .since = "3.2.0",
    .handler = hstrlen,
});

void hlen(Call& call) {
  reply_count(call, [](const HashView& hash) { return hash.size(); });
}

constexpr CommandSpec kHlen{
    .name = "HLEN",
    .summary = "Returns how many fields a hash has.",
    .complexity = "O(1)",
    .since = "2.0.0",
    .group = Group::kHash,
    .arity = exactly(2),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kHash,
    .keys = {key_at(1, key_use::kReadOnly)},
    .args = kKeyOnly,
    .handler = hlen,
};

}  // namespace

SpecList hash_get_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kHget, &kHmget, &kHexists, &kHstrlen, &kHlen};
  return kSpecs;
}

}  // namespace skein
