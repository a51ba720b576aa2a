// Implements the hash field expiry commands: HPERSIST and all variants of HEXPIRE and HTTL.
#include "field_calls.h"

#include <skein/base/text.h>

namespace skein {

namespace {

// The per-field reply codes of HEXPIRE, HTTL and HPERSIST.
constexpr std::int64_t kNoSuchField = -2;
constexpr std::int64_t kHasNoExpiry = -1;
constexpr std::int64_t kConditionUnmet = 0;
constexpr std::int64_t kExpiryChanged = 1;
constexpr std::int64_t kFieldRemoved = 2;

constexpr TimeForm kSecondsLeft{.in_seconds = true, .from_now = true};
constexpr TimeForm kMillisLeft{.in_seconds = false, .from_now = true};
constexpr TimeForm kUnixSeconds{.in_seconds = true, .from_now = false};
constexpr TimeForm kUnixMillis{.in_seconds = false, .from_now = false};

struct HexpireOptions {
  UnixMillis time;
  ExpiryCondition condition;
  FieldNames fields;
};

// Parses the arguments of HEXPIRE and its variants. NX, XX, GT and LT may come before or after the FIELDS
// list. Replies with an error and returns nullopt on invalid input.
std::optional<HexpireOptions> read_hexpire_options(Call& call, TimeForm form) {
  const FieldExpiryTime parsed = parse_field_expiry(call, {.position = 2, .form = form});
  if (!parsed.error.empty()) return refuse_field_call(call, parsed.error);
  HexpireOptions options{.time = parsed.time};
  ExpiryCondition& condition = options.condition;
  for (std::size_t i = 3; i < call.size(); ++i) {
    if (call.is_word(i, "fields")) {
      if (!options.fields.empty()) return refuse_field_call(call, kFieldsTwice);
      if (i + 2 >= call.size())
        return refuse_field_call(call, "ERR FIELDS requires at least numfields and one field argument");
      const std::int64_t count = parse_int64(call.arg(i + 1)).value_or(0);
      if (count < 1 || count > INT32_MAX)
        return refuse_field_call(call, "ERR Parameter `numFields` should be greater than 0");
      if (static_cast<std::size_t>(count) > call.size() - i - 2)
        return refuse_field_call(call, kTooFewFields);
      options.fields = call.arguments.subspan(i + 2, static_cast<std::size_t>(count));
      i += 1 + options.fields.size();
    } else if (call.is_word(i, "nx")) {
      condition.if_none = true;
    } else if (call.is_word(i, "xx")) {
      condition.if_some = true;
    } else if (call.is_word(i, "gt")) {
      condition.if_later = true;
    } else if (call.is_word(i, "lt")) {
      condition.if_sooner = true;
    } else {
      return refuse_field_call(call, unknown_argument(call.arg(i)));
    }
  }
  if (options.fields.empty()) return refuse_field_call(call, kFieldsMissing);
  if (condition.has_nx_and_other() || (condition.if_later && condition.if_sooner))
    return refuse_field_call(call, "ERR Multiple condition flags specified");
  return options;
}

// Calls `change_field(hash, field)` for each existing field, and replies with the codes that it returns. A
// missing field gets -2.
template <typename ChangeField>
void change_expiries(Call& call, FieldNames fields, ExpiryChange& change, ChangeField&& change_field) {
  const bool done = edit_fields(call, change.event(), fields, 1, [&](HashEditor& hash) {
    call.reply.array(fields.size());
    for (const std::string_view field : fields) {
      HashView::Scratch scratch;
      call.reply.integer(hash.find(field, scratch) ? change_field(hash, field) : kNoSuchField);
    }
    return change.changes();
  });
  if (done && change.changes() > 0) change.propagate();
}

void expire_fields_in(Call& call, TimeForm form) {
  const auto options = read_hexpire_options(call, form);
  if (!options) return;
  ExpiryChange change(call, options->time);
  if (!change.is_allowed()) return;
  const ExpiryCondition& condition = options->condition;
  const bool is_conditional =
      condition.if_none || condition.if_some || condition.if_later || condition.if_sooner;
  change_expiries(call, options->fields, change, [&](HashEditor& hash, std::string_view field) {
    if (is_conditional && !condition.allows(hash.expiry_of(field), options->time)) return kConditionUnmet;
    change.apply(hash, field);
    return change.removes() ? kFieldRemoved : kExpiryChanged;
  });
}

constexpr ArgSpec kFieldConditions[] = {word_arg("nx", "NX"), word_arg("xx", "XX"), word_arg("gt", "GT"),
                                        word_arg("lt", "LT")};
constexpr ArgSpec kFieldCondition = optional(one_of("condition", kFieldConditions));
constexpr ArgSpec kHexpireArgs[] = {key_arg(), int_arg("seconds"), kFieldCondition, kFieldsArg};
constexpr ArgSpec kHpexpireArgs[] = {key_arg(), int_arg("milliseconds"), kFieldCondition, kFieldsArg};
constexpr ArgSpec kHexpireatArgs[] = {key_arg(), time_arg("unix-time-seconds"), kFieldCondition, kFieldsArg};
constexpr ArgSpec kHpexpireatArgs[] = {key_arg(), time_arg("unix-time-milliseconds"), kFieldCondition,
                                       kFieldsArg};

template <TimeForm kForm>
constexpr CommandSpec expire_spec(std::string_view name, std::string_view summary,
                                  std::span<const ArgSpec> args) {
  return {
      .name = name,
      .summary = summary,
      .complexity = kPerFieldComplexity,
      .since = "7.4.0",
      .group = Group::kHash,
      .arity = at_least(6),
      .flags = flag::kWrite | flag::kFast,
      .acl_also = category::kHash,
      .keys = {key_at(1, key_use::kReadWrite | key_use::kUpdate)},
      .args = args,
      .handler = [](Call& call) { expire_fields_in(call, kForm); },
  };
}
constexpr CommandSpec kHexpire =
    expire_spec<kSecondsLeft>("HEXPIRE", "Sets the TTL of hash fields in seconds.", kHexpireArgs);
constexpr CommandSpec kHpexpire =
    expire_spec<kMillisLeft>("HPEXPIRE", "Sets the TTL of hash fields in milliseconds.", kHpexpireArgs);
constexpr CommandSpec kHexpireat =
    expire_spec<kUnixSeconds>("HEXPIREAT", "Sets hash fields to expire at a Unix time in seconds.",
                              kHexpireatArgs);
constexpr CommandSpec kHpexpireat =
    expire_spec<kUnixMillis>("HPEXPIREAT", "Sets hash fields to expire at a Unix time in milliseconds.",
                             kHpexpireatArgs);

void hpersist(Call& call) {
  const auto fields = read_field_list(call);
  if (!fields) return;
  ExpiryChange change(call, std::nullopt);
  change_expiries(call, *fields, change, [&](HashEditor& hash, std::string_view field) {
    return change.apply(hash, field) ? kExpiryChanged : kHasNoExpiry;
  });
}

constexpr CommandSpec kHpersist{
    .name = "HPERSIST",
    .summary = "Removes the expiry of hash fields.",
    .complexity = kPerFieldComplexity,
    .since = "7.4.0",
    .group = Group::kHash,
    .arity = at_least(5),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kHash,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kUpdate)},
    .args = kKeyAndFieldsArgs,
    .handler = hpersist,
};

// Replies with each field's TTL or expiry time. Seconds are rounded up, so a field with a few milliseconds
// left has a TTL of 1.
void reply_field_expiries(Call& call, TimeForm form) {
  const auto fields = read_field_list(call);
  if (!fields) return;
  const Entry* entry = read_hash(call, [&] {
    call.reply.array(fields->size());
    for (std::size_t i = 0; i < fields->size(); ++i) call.reply.integer(kNoSuchField);
  });
  if (entry == nullptr) return;
  const auto hash = view_of<HashView>(call, *entry);
  call.reply.array(fields->size());
  for (const std::string_view field : *fields) {
    HashView::Scratch scratch;
    const auto expiry = hash.expiry_of(field);
    if (!expiry) {
      call.reply.integer(hash.find(field, scratch) ? kHasNoExpiry : kNoSuchField);
    } else if (*expiry < call.db().expired_before()) {
      call.reply.integer(kNoSuchField);
    } else {
      const std::int64_t time = expiry->value - (form.from_now ? call.db().now().value : 0);
      call.reply.integer(form.in_seconds ? (time + 999) / 1000 : time);
    }
  }
}

template <TimeForm kForm>
constexpr CommandSpec field_ttl_spec(std::string_view name, std::string_view summary) {
  CommandSpec spec{
      .name = name,
      .summary = summary,
      .complexity = kPerFieldComplexity,
      .since = "7.4.0",
      .group = Group::kHash,
      .arity = at_least(5),
      .flags = flag::kReadOnly | flag::kFast,
      .acl_also = category::kHash,
      .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
      .args = kKeyAndFieldsArgs,
      .handler = [](Call& call) { reply_field_expiries(call, kForm); },
  };
  if (kForm.from_now) spec.tips = {"nondeterministic_output"};
  return spec;
}
constexpr CommandSpec kHttl =
    field_ttl_spec<kSecondsLeft>("HTTL", "Returns how many seconds fields of a hash have left.");
constexpr CommandSpec kHpttl =
    field_ttl_spec<kMillisLeft>("HPTTL", "Returns how many milliseconds fields of a hash have left.");
constexpr CommandSpec kHexpiretime =
    field_ttl_spec<kUnixSeconds>("HEXPIRETIME",
                                 "Returns the Unix time in seconds at which fields of a hash expire.");
constexpr CommandSpec kHpexpiretime =
    field_ttl_spec<kUnixMillis>("HPEXPIRETIME",
                                "Returns the Unix time in milliseconds at which fields of a hash expire.");

}  // namespace

SpecList hash_expiry_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kHexpire,    &kHpexpire,    &kHexpireat,
                                                  &kHpexpireat, &kHpersist,    &kHttl,
                                                  &kHpttl,      &kHexpiretime, &kHpexpiretime};
  return kSpecs;
}

}  // namespace skein
