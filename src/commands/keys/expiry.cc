// When keys expire: the EXPIRE family, PERSIST, the TTL family.
#include <algorithm>

#include "family.h"

#include <skein/command/handling/expiry_options.h>
#include <skein/command/handling/options.h>
#include <skein/command/table/grammar.h>

namespace skein {

namespace {

constexpr ArgSpec kExpiryConditions[] = {word_arg("nx", "NX"), word_arg("xx", "XX"), word_arg("gt", "GT"),
                                         word_arg("lt", "LT")};
// By themselves, outside of the choice that the grammar calls them: some go together.
constexpr OptionTable kConditionOptions(kExpiryConditions);

// Nothing after a refusal was written.
std::optional<ExpiryCondition> parse_condition(Call& call) {
  ExpiryCondition condition;
  Options given(call, kConditionOptions, 3);
  while (given.next()) {
    switch (given.option()) {
      case kConditionOptions["NX"]: condition.if_none = true; break;
      case kConditionOptions["XX"]: condition.if_some = true; break;
      case kConditionOptions["GT"]: condition.if_later = true; break;
      default: condition.if_sooner = true;
    }
  }
  if (given.is_stuck()) {
    call.reply.error(errors::unsupported_option(given.word()));
    return std::nullopt;
  }
  if (condition.has_nx_and_other()) {
    call.reply.error(errors::kNxExcludesOthers);
    return std::nullopt;
  }
  if (condition.if_later && condition.if_sooner) {
    call.reply.error(errors::kGtExcludesLt);
    return std::nullopt;
  }
  return condition;
}

void set_expiry(Call& call, TimeForm form) {
  const auto condition = parse_condition(call);
  if (!condition) return;
  const auto expiry = moment(call, {.position = 2, .form = form});
  if (!expiry) return;
  const KeyRef key = call.key(1);
  const Entry* entry = call.db().find(key, Use::kChange);
  if (entry == nullptr ||
      !condition->allows(entry->has_expiry() ? std::optional(entry->expiry()) : std::nullopt, *expiry)) {
    call.reply.integer(0);
    return;
  }
  if (is_over(call, *expiry)) {
    call.db().erase(key);
    call.propagate({call.keyspace.context().rules.removal.expired, key.bytes});
  } else {
    call.db().set_expiry(key, expiry);
    call.propagate({"PEXPIREAT", key.bytes, Digits{expiry->value}});
  }
  call.reply.integer(1);
}

void expire(Call& call) { set_expiry(call, {.in_seconds = true, .from_now = true}); }
void pexpire(Call& call) { set_expiry(call, {.in_seconds = false, .from_now = true}); }
void expireat(Call& call) { set_expiry(call, {.in_seconds = true, .from_now = false}); }
void pexpireat(Call& call) { set_expiry(call, {.in_seconds = false, .from_now = false}); }

constexpr ArgSpec kCondition = optional(since("7.0.0", one_of("condition", kExpiryConditions)));
constexpr ArgSpec kExpireArgs[] = {key_arg(), int_arg("seconds"), kCondition};
constexpr ArgSpec kPexpireArgs[] = {key_arg(), int_arg("milliseconds"), kCondition};
constexpr ArgSpec kExpireatArgs[] = {key_arg(), time_arg("unix-time-seconds"), kCondition};
constexpr ArgSpec kPexpireatArgs[] = {key_arg(), time_arg("unix-time-milliseconds"), kCondition};
constexpr HistoryEntry kConditionsCame[] = {{"7.0.0", "`NX`, `XX`, `GT` and `LT`."}};

constexpr CommandSpec kExpire{
    .name = "EXPIRE",
    .summary = "Sets a key to expire after a number of seconds.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kGeneric,
    .arity = at_least(3),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kKeyspace,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kUpdate)},
    .args = kExpireArgs,
    .history = kConditionsCame,
    .handler = expire,
};

constexpr CommandSpec kPexpire = kExpire.variant({
    .name = "PEXPIRE",
    .summary = "Sets a key to expire after a number of milliseconds.",
    .since = "2.6.0",
    .args = kPexpireArgs,
    .history = kConditionsCame,
    .handler = pexpire,
});

constexpr CommandSpec kExpireat = kExpire.variant({
    .name = "EXPIREAT",
    .summary = "Sets a key to expire at a Unix time in seconds.",
    .since = "1.2.0",
    .args = kExpireatArgs,
    .history = kConditionsCame,
    .handler = expireat,
});

constexpr CommandSpec kPexpireat = kExpire.variant({
    .name = "PEXPIREAT",
    .summary = "Sets a key to expire at a Unix time in milliseconds.",
    .since = "2.6.0",
    .args = kPexpireatArgs,
    .history = kConditionsCame,
    .handler = pexpireat,
});

void persist(Call& call) {
  const KeyRef key = call.key(1);
  const Entry* entry = call.db().find(key, Use::kChange);
  const bool expires = entry != nullptr && entry->has_expiry();
  if (expires) call.db().set_expiry(key, std::nullopt);
  call.reply.integer(expires ? 1 : 0);
}

constexpr CommandSpec kPersist{
    .name = "PERSIST",
    .summary = "Removes a key's expiry.",
    .complexity = "O(1)",
    .since = "2.2.0",
    .group = Group::kGeneric,
    .arity = exactly(2),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kKeyspace,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kUpdate)},
    .args = kKeyOnly,
    .handler = persist,
};

// -2 without a key, -1 without an expiry; seconds are rounded.
void tell_expiry(Call& call, TimeForm form) {
  const Entry* entry = call.db().find(call.key(1), Use::kInspect);
  if (entry == nullptr || !entry->has_expiry()) {
    call.reply.integer(entry == nullptr ? -2 : -1);
    return;
  }
  std::int64_t millis = entry->expiry().value;
  if (form.from_now) millis = std::max<std::int64_t>(millis - call.now.wall.value, 0);
  // Divided before it is rounded: the last half second of 64 bits would overflow.
  call.reply.integer(form.in_seconds ? millis / 1000 + (millis % 1000 >= 500 ? 1 : 0) : millis);
}

void ttl(Call& call) { tell_expiry(call, {.in_seconds = true, .from_now = true}); }
void pttl(Call& call) { tell_expiry(call, {.in_seconds = false, .from_now = true}); }
void expiretime(Call& call) { tell_expiry(call, {.in_seconds = true, .from_now = false}); }
void pexpiretime(Call& call) { tell_expiry(call, {.in_seconds = false, .from_now = false}); }

constexpr HistoryEntry kMissingKeyIsTold[] = {{"2.8.0", "Answers -2 for a key that does not exist."}};
constexpr CommandSpec kTtl{
    .name = "TTL",
    .summary = "Returns how many seconds a key has left.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kGeneric,
    .arity = exactly(2),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kKeyspace,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kKeyOnly,
    .tips = {"nondeterministic_output"},
    .history = kMissingKeyIsTold,
    .handler = ttl,
};

constexpr CommandSpec kPttl = kTtl.variant({
    .name = "PTTL",
    .summary = "Returns how many milliseconds a key has left.",
    .since = "2.6.0",
    .history = kMissingKeyIsTold,
    .handler = pttl,
});

constexpr CommandSpec kExpiretime{
    .name = "EXPIRETIME",
    .summary = "Returns the Unix time in seconds at which a key expires.",
    .complexity = "O(1)",
    .since = "7.0.0",
    .group = Group::kGeneric,
    .arity = exactly(2),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kKeyspace,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kKeyOnly,
    .handler = expiretime,
};

constexpr CommandSpec kPexpiretime = kExpiretime.variant({
    .name = "PEXPIRETIME",
    .summary = "Returns the Unix time in milliseconds at which a key expires.",
    .handler = pexpiretime,
});

}  // namespace

SpecList key_expiry_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kExpire, &kPexpire, &kExpireat,   &kPexpireat,  &kPersist,
                                                  &kTtl,    &kPttl,    &kExpiretime, &kPexpiretime};
  return kSpecs;
}

}  // namespace skein
