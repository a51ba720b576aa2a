// Random sampling of collection elements for HRANDFIELD, SRANDMEMBER, SPOP and ZRANDMEMBER.
//
// A View gives read access to a collection. It must provide `size()`, `each(visit)`, `pick(random, visit)`
// and `is_packed()`, which is true for compact encodings that are cheap to iterate.
#pragma once

#include <algorithm>
#include <cstddef>
#include <unordered_set>

#include <skein/base/random.h>
#include <skein/base/text.h>
#include <skein/command/handling/typed_key.h>

namespace skein {

// Calls `take` with `count` random elements, which may repeat. Stops early if the client exceeds its output
// buffer limit.
template <typename View, typename Take>
void sample_any(const Call& call, const View& view, std::size_t count, Take&& take) {
  if (call.reply.muted()) return;
  Random& random = call.keyspace.context().random;
  for (; count > 0 && !call.session.output().has_passed_bound(); --count) view.pick(random, take);
}

// Calls `take` with `count` distinct random elements, or with all elements if there are too few. An element
// may become invalid when `take` returns.
template <typename View, typename Take>
void sample_distinct(const View& view, std::size_t count, Random& random, Take&& take) {
  std::size_t left = view.size();
  if (count >= left) {
    view.each(take);
    return;
  }
  if (count == 1) return view.pick(random, take);
  // For a small sample of a large collection, retrying on duplicates is cheaper than a full scan.
  if (!view.is_packed() && count < left / 3) {
    std::unordered_set<const char*> taken;
    while (taken.size() < count) {
      view.pick(random, [&](std::string_view name, const auto&... rest) {
        if (taken.insert(name.data()).second) take(name, rest...);
      });
    }
    return;
  }
  if constexpr (requires { view.intset(); }) {
    if (const auto numbers = view.intset(); numbers && count < left / 3) {
      std::unordered_set<std::size_t> taken;
      while (taken.size() < count) {
        const std::size_t index = random.below(left);
        if (taken.insert(index).second) take(Digits(numbers->at(index)));
      }
      return;
    }
  }
  // Selection sampling: take each element with probability count / left, so all subsets are equally likely.
  view.each([&](const auto&... parts) {
    if (count > 0 && random.below(left) < count) {
      take(parts...);
      --count;
    }
    --left;
  });
}

// Implements HRANDFIELD, SRANDMEMBER and ZRANDMEMBER, whose syntax is `key [count [option]]`. With `option`
// (WITHVALUES or WITHSCORES), `reply_value(ReplyWriter&, value)` writes each element's value. In RESP3, each
// pair is a nested array.
template <typename View, typename... ReplyValue>
void reply_random(Call& call, ValueType type, std::string_view option, const ReplyValue&... reply_value) {
  Random& random = call.keyspace.context().random;
  if (call.size() == 2) {
    const Entry* entry = read_typed(call, call.key(1), type, [&] { call.reply.null(); });
    if (entry != nullptr)
      view_of<View>(call, *entry).pick(random, [&](std::string_view name, const auto&...) {
        call.reply.bulk(name);
      });
    return;
  }
  if (option.empty() && call.size() > 3) return call.reply.error(errors::kSyntax);
  const auto count = read_signed_count(call, 2);
  if (!count) return;
  const bool with_values = call.size() > 3;
  if (call.size() > 4 || (with_values && !call.is_word(3, option))) return call.reply.error(errors::kSyntax);
  if (with_values && (*count < -INT64_MAX / 2 || *count > INT64_MAX / 2))
    return call.reply.error(errors::kValueOutOfRange);
  const Entry* entry = read_typed(call, call.key(1), type, [&] { call.reply.array(0); });
  if (entry == nullptr) return;
  const View view = view_of<View>(call, *entry);
  const bool may_repeat = *count < 0;
  const auto asked = static_cast<std::size_t>(may_repeat ? -*count : *count);
  const std::size_t returned = may_repeat ? asked : std::min(asked, view.size());
  const bool is_flat = call.reply.protocol() == 2;
  call.reply.array(with_values && is_flat ? 2 * returned : returned);
  const auto reply = [&](std::string_view name, const auto&... values) {
    if (with_values && !is_flat) call.reply.array(2);
    call.reply.bulk(name);
    if (with_values) (reply_value(call.reply, values), ...);
  };
  may_repeat ? sample_any(call, view, returned, reply) : sample_distinct(view, returned, random, reply);
}

}  // namespace skein
