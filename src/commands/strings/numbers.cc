// Strings as numbers: INCR, DECR, INCRBY, DECRBY, INCRBYFLOAT.
#include <cmath>

#include <skein/base/text.h>
#include <skein/command/table/grammar.h>
#include <skein/keyspace/strings.h>

#include "family.h"

namespace skein {

namespace {

constexpr std::uint32_t kChangesNumber = key_use::kReadWrite | key_use::kAccess | key_use::kUpdate;

// Adds to the number at the call's key, which is 0 if the key is missing. Returns the sum, or nullopt after
// replying with an error.
[[gnu::always_inline]] inline std::optional<std::int64_t> store_sum(Call& call, std::int64_t amount) {
  const KeyRef key = call.key(1);
  auto change = call.db().before_change(key);
  const Entry* entry = change.entry();
  std::int64_t value = 0;
  if (entry != nullptr) {
    if (!is_string(call, *entry)) return std::nullopt;
    if (entry->is_integer()) [[likely]] {
      value = entry->integer();
    } else {
      Entry::Scratch scratch;
      const auto parsed = parse_int64(entry->bytes(scratch));
      if (!parsed) {
        call.reply.error(errors::kNotInteger);
        return std::nullopt;
      }
      value = *parsed;
    }
  }
  if (__builtin_add_overflow(value, amount, &value)) {
    call.reply.error(errors::kOverflow);
    return std::nullopt;
  }
  set_integer(change, key.bytes, value);
  change.count(1, KeyEvent::kIncrby);
  return value;
}

void add(Call& call, std::int64_t amount) {
  if (const auto sum = store_sum(call, amount)) call.reply.integer(*sum);
}

void incr(Call& call) { add(call, 1); }
void decr(Call& call) { add(call, -1); }

void incrby(Call& call) {
  if (const auto amount = call.integer(2)) add(call, *amount);
}

void decrby(Call& call) {
  const auto amount = call.integer(2);
  if (!amount) return;
  if (*amount == INT64_MIN) {
    call.reply.error(errors::kDecrementOverflow);
    return;
  }
  add(call, -*amount);
}

constexpr CommandSpec kIncr{
    .name = "INCR",
    .summary = "Adds one to the number stored at a key.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kString,
    .arity = exactly(2),
    .flags = flag::kWrite | flag::kDenyOom | flag::kFast,
    .acl_also = category::kString,
    .keys = {key_at(1, kChangesNumber)},
    .args = kKeyOnly,
    .handler = incr,
};

constexpr CommandSpec kDecr = kIncr.variant({
    .name = "DECR",
    .summary = "Subtracts one from the number stored at a key.",
    .handler = decr,
});

constexpr ArgSpec kIncrbyArgs[] = {key_arg(), int_arg("increment")};
constexpr CommandSpec kIncrby{
    .name = "INCRBY",
    .summary = "Adds an integer to the number stored at a key.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kString,
    .arity = exactly(3),
    .flags = flag::kWrite | flag::kDenyOom | flag::kFast,
    .acl_also = category::kString,
    .keys = {key_at(1, kChangesNumber)},
    .args = kIncrbyArgs,
    .handler = incrby,
};

constexpr ArgSpec kDecrbyArgs[] = {key_arg(), int_arg("decrement")};
constexpr CommandSpec kDecrby = kIncrby.variant({
    .name = "DECRBY",
    .summary = "Subtracts an integer from the number stored at a key.",
    .args = kDecrbyArgs,
    .handler = decrby,
});

// The sum is stored as text, and replicas get the sum: floating point differs between machines.
void incrbyfloat(Call& call) {
  const KeyRef key = call.key(1);
  const Entry* entry = call.db().find(key, Use::kCheck);
  std::optional<long double> value = 0.0L;
  if (entry != nullptr) {
    if (!is_string(call, *entry)) return;
    Entry::Scratch scratch;
    value = parse_long_double(entry->bytes(scratch));
  }
  const auto amount = value ? parse_long_double(call.arg(2)) : std::nullopt;
  if (!amount) {
    call.reply.error(errors::kNotFloat);
    return;
  }
  const long double sum = *value + *amount;
  if (std::isnan(sum) || std::isinf(sum)) {
    call.reply.error(errors::kNotFinite);
    return;
  }
  const std::string text = format_human_long_double(sum);
  set_text(call.db(), key, text, KeyEvent::kIncrbyfloat);
  call.propagate({"SET", key.bytes, text, "KEEPTTL"});
  call.reply.bulk(text);
}

constexpr ArgSpec kIncrbyfloatArgs[] = {key_arg(), {.name = "increment", .type = ArgType::kDouble}};
constexpr CommandSpec kIncrbyfloat = kIncrby.variant({
    .name = "INCRBYFLOAT",
    .summary = "Adds a floating-point number to the number stored at a key.",
    .since = "2.6.0",
    .args = kIncrbyfloatArgs,
    .handler = incrbyfloat,
});

}  // namespace

SpecList string_number_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kIncr, &kDecr, &kIncrby, &kDecrby, &kIncrbyfloat};
  return kSpecs;
}

}  // namespace skein
