// Implements HINCRBY and HINCRBYFLOAT.
#include <cmath>

#include "field_calls.h"

#include <skein/base/text.h>
#include <skein/command/table/grammar.h>
#include <skein/resp/key_errors.h>

namespace skein {

namespace {

void hincrby(Call& call) {
  const auto amount = call.integer(3);
  if (!amount) return;
  std::int64_t sum = 0;
  std::optional<UnixMillis> expiry;
  edit_fields(call, KeyEvent::kHincrby, call.arguments.subspan(2), 2, [&](HashEditor& hash) -> std::size_t {
    HashView::Scratch scratch;
    const auto before = parse_int64(hash.find(call.arg(2), scratch).value_or("0"));
    if (!before) {
      call.reply.error(errors::kFieldNotInteger);
      return 0;
    }
    if (__builtin_add_overflow(*before, *amount, &sum)) {
      call.reply.error(errors::kOverflow);
      return 0;
    }
    expiry = update_field(hash, call.arg(2), Digits{sum});
    call.reply.integer(sum);
    return 1;
  });
  // If the field has a TTL, propagate the result instead of the increment. A Redis or Valkey replica might
  // consider the field expired by its own clock, and increment from zero.
  if (expiry) propagate_value(call, call.arg(2), Digits{sum}, expiry);
}

constexpr ArgSpec kHincrbyArgs[] = {key_arg(), text_arg("field"), int_arg("increment")};
constexpr CommandSpec kHincrby{
    .name = "HINCRBY",
    .summary = "Adds an integer to the number that a hash's field holds.",
    .complexity = "O(1)",
    .since = "2.0.0",
    .group = Group::kHash,
    .arity = exactly(4),
    .flags = flag::kWrite | flag::kDenyOom | flag::kFast,
    .acl_also = category::kHash,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kUpdate)},
    .args = kHincrbyArgs,
    .handler = hincrby,
};

// HINCRBYFLOAT is propagated as an HSET of the result, because floating-point arithmetic differs between
// machines.
void hincrbyfloat(Call& call) {
  const auto amount = parse_long_double(call.arg(3));
  if (!amount) return call.reply.error(errors::kNotFloat);
  if (std::isnan(*amount) || std::isinf(*amount)) return call.reply.error("ERR value is NaN or Infinity");
  std::string text;
  std::optional<UnixMillis> expiry;
  edit_fields(call, KeyEvent::kHincrbyfloat, call.arguments.subspan(2), 2,
              [&](HashEditor& hash) -> std::size_t {
                HashView::Scratch scratch;
                const auto before = parse_long_double(hash.find(call.arg(2), scratch).value_or("0"));
                if (!before) {
                  call.reply.error(errors::kFieldNotFloat);
                  return 0;
                }
                const long double sum = *before + *amount;
                if (std::isnan(sum) || std::isinf(sum)) {
                  call.reply.error(errors::kNotFinite);
                  return 0;
                }
                text = format_human_long_double(sum);
                expiry = update_field(hash, call.arg(2), text);
                return 1;
              });
  if (text.empty()) return;
  propagate_value(call, call.arg(2), text, expiry);
  call.reply.bulk(text);
}

constexpr ArgSpec kHincrbyfloatArgs[] = {key_arg(), text_arg("field"), double_arg("increment")};
constexpr CommandSpec kHincrbyfloat = kHincrby.variant({
    .name = "HINCRBYFLOAT",
    .summary = "Adds a floating-point number to the number that a hash's field holds.",
    .since = "2.6.0",
    .args = kHincrbyfloatArgs,
    .handler = hincrbyfloat,
});

}  // namespace

SpecList hash_number_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kHincrby, &kHincrbyfloat};
  return kSpecs;
}

}  // namespace skein
