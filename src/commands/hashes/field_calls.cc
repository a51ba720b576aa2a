#include "field_calls.h"

#include <skein/base/text.h>
#include <skein/command/handling/peer_limits.h>

namespace skein {

namespace {

void propagate_with(Call& call, std::initializer_list<std::string_view> head, FieldNames fields) {
  if (call.effects == nullptr || fields.empty()) return call.propagate_nothing();
  std::vector<std::string_view> args(head);
  args.insert(args.end(), fields.begin(), fields.end());
  call.propagate(args);
}

}  // namespace

std::string unknown_argument(std::string_view word) {
  word = errors::shown(word);
  return fmt::format("ERR unknown argument: {}", word.substr(0, word.find_last_not_of("\r\n") + 1));
}

std::nullopt_t refuse_field_call(Call& call, std::string_view error) {
  const Entry* entry = call.db().find(call.key(1), Use::kCheck);
  if (entry == nullptr || is_of_type(call, *entry, ValueType::kHash)) call.reply.error(error);
  return std::nullopt;
}

std::optional<FieldNames> read_field_list(Call& call) {
  if (!call.is_word(2, "fields"))
    return refuse_field_call(call, "ERR Mandatory argument FIELDS is missing or not at the right position");
  const std::int64_t count = parse_int64(call.arg(3)).value_or(0);
  if (count < 1) return refuse_field_call(call, "ERR Number of fields must be a positive integer");
  if (static_cast<std::size_t>(count) != call.size() - 4)
    return refuse_field_call(call, "ERR The `numfields` parameter must match the number of arguments");
  return call.arguments.subspan(4);
}

FieldExpiryTime parse_field_expiry(const Call& call, const TimeArgument& time) {
  const auto given = parse_int64(call.arg(time.position));
  if (!given) return {.error = std::string(errors::kNotInteger)};
  if (*given < 0) return {.error = "ERR invalid expire time, must be >= 0"};
  const std::int64_t unit = time.form.in_seconds ? 1000 : 1;
  const std::int64_t from = time.form.from_now ? call.now.wall.value : 0;
  if (*given <= (kLatestFieldExpiry.value - from) / unit) return {.time = {from + *given * unit}};
  // Valkey allows later expiry times than Skein can store, so clamp a time that comes from the primary
  // instead of rejecting it.
  if (call.origin == CallOrigin::kPrimary) return {.time = kLatestFieldExpiry};
  return {.error = errors::invalid_expire_time(call.command.name)};
}

void propagate_hdel(Call& call, FieldNames fields) { propagate_with(call, {"HDEL", call.arg(1)}, fields); }

void propagate_expiry(Call& call, FieldNames fields, std::optional<UnixMillis> expiry) {
  const Digits count{std::ssize(fields)};
  if (!expiry) return propagate_with(call, {"HPERSIST", call.arg(1), "FIELDS", count}, fields);
  propagate_with(call, {"HPEXPIREAT", call.arg(1), Digits{expiry->value}, "FIELDS", count}, fields);
}

void propagate_value(Call& call, std::string_view field, std::string_view value,
                     std::optional<UnixMillis> expiry) {
  if (!expiry) return call.propagate({"HSET", call.arg(1), field, value});
  const EffectUnit unit(call);
  call.propagate({"HSET", call.arg(1), field, value});
  propagate_expiry(call, {&field, 1}, expiry);
}

bool ExpiryChange::is_allowed() const { return !expiry_ || removes_ || may_expire_fields(call_); }

KeyEvent ExpiryChange::event() const {
  if (!expiry_) return KeyEvent::kHpersist;
  return removes_ ? KeyEvent::kHdel : KeyEvent::kHexpire;
}

bool ExpiryChange::apply(HashEditor& hash, std::string_view field) {
  if (!expiry_ && !hash.expiry_of(field)) return false;
  if (!(removes_ ? hash.erase(field) : hash.set_expiry(field, expiry_))) return false;
  record(field);
  return true;
}

void ExpiryChange::record(std::string_view field) {
  ++changes_;
  if (call_.effects != nullptr) changed_.push_back(field);
}

void ExpiryChange::propagate() {
  removes_ ? propagate_hdel(call_, changed_) : propagate_expiry(call_, changed_, expiry_);
}

}  // namespace skein
