// Random sampling of collection elements for HRANDFIELD, SRANDMEMBER, SPOP and ZRANDMEMBER.
//
// A View gives read access to a collection. It must provide `size()`, `each(visit)`, `pick(random, visit)`
// and `is_packed()`, which is true for compact encodings that are cheap to iterate.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <vector>

#include <skein/base/random.h>
#include <skein/base/text.h>
#include <skein/command/handling/reply_elements.h>
#include <skein/command/handling/typed_key.h>

namespace skein {

// A hash set for up to `count` nonzero numbers that identify the elements of a sample.
class SampledIds {
 public:
  explicit SampledIds(std::size_t count) : slots_(std::bit_ceil(2 * count)) {}

  // Returns false if the ID was added before.
  bool add(std::uint64_t id) {
    for (std::uint64_t i = (id * 0x9e3779b97f4a7c15) >> 32;; ++i) {
      std::uint64_t& slot = slots_[i & (slots_.size() - 1)];
      if (slot == id) return false;
      if (slot != 0) continue;
      slot = id;
      ++size_;
      return true;
    }
  }
  [[nodiscard]] std::size_t size() const { return size_; }

 private:
  std::vector<std::uint64_t> slots_;
  std::size_t size_ = 0;
};

// Calls `take` with `count` random elements, which may repeat. Stops early if the client exceeds its output
// buffer limit.
template <typename View, typename Take>
void sample_any(const Call& call, const View& view, std::size_t count, Take&& take) {
  if (call.reply.muted()) return;
  Random& random = call.keyspace.context().random;
  bool is_listpack = view.is_packed();
  if constexpr (requires { view.intset(); }) is_listpack = is_listpack && !view.intset();
  // A pick takes linear time in a listpack, and several tries in a table, so many picks are cheaper from an
  // array.
  constexpr std::size_t kMaxArray = 65536;
  if (count < 16 || (!is_listpack && (count < view.size() / 2 || view.size() > kMaxArray))) {
    for (; count > 0 && !call.session.output().has_passed_bound(); --count) view.pick(random, take);
    return;
  }
  ReplyElements<View> all(view, view.size());
  view.each([&](const auto&... parts) { all.add(parts...); });
  for (; count > 0 && !call.session.output().has_passed_bound(); --count)
    all.visit_at(random.below(all.size()), take);
}

// Calls `take` with `count` distinct random elements, or with all elements if there are too few. An element
// may become invalid when `take` returns.
template <typename View, typename Take>
void sample_distinct(const View& view, std::size_t count, Random& random, Take&& take) {
  const std::size_t size = view.size();
  if (count >= size) {
    view.each(take);
    return;
  }
  if (count == 1) return view.pick(random, take);
  // For a small sample of a large collection, retrying on duplicates is cheaper than a full scan.
  if (!view.is_packed() && count < size / 3) {
    SampledIds taken(count);
    while (taken.size() < count) {
      view.pick(random, [&](std::string_view name, const auto&... rest) {
        if (taken.add(reinterpret_cast<std::uintptr_t>(name.data()))) take(name, rest...);
      });
    }
    return;
  }
  if constexpr (requires { view.intset(); }) {
    if (const auto numbers = view.intset(); numbers && count < size / 3) {
      SampledIds taken(count);
      while (taken.size() < count) {
        const std::size_t index = random.below(size);
        if (taken.add(index + 1)) take(Digits(numbers->at(index)));
      }
      return;
    }
  }
  // Floyd's algorithm makes all subsets equally likely with one random number per chosen element.
  std::vector<bool> chosen(size);
  for (std::size_t last = size - count; last < size; ++last) {
    const std::size_t index = random.below(last + 1);
    chosen[chosen[index] ? last : index] = true;
  }
  std::size_t rank = 0;
  view.each([&](const auto&... parts) {
    if (chosen[rank++]) take(parts...);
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
