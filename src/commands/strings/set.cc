// SET with all its options, and the older commands that are SET with one of them: SETNX,
// SETEX, PSETEX.
#include "comparison.h"
#include "family.h"

#include <skein/command/handling/expiry_options.h>
#include <skein/command/handling/options.h>
#include <skein/command/table/grammar.h>
#include <skein/keyspace/strings.h>

namespace skein {

namespace {

constexpr ArgSpec kConditions[] = {word_arg("nx", "NX"), word_arg("xx", "XX")};
constexpr ArgSpec kExpirations[] = {since("2.6.12", int_arg("seconds", "EX")),
                                    since("2.6.12", int_arg("milliseconds", "PX")),
                                    since("6.2.0", time_arg("unix-time-seconds", "EXAT")),
                                    since("6.2.0", time_arg("unix-time-milliseconds", "PXAT")),
                                    since("6.0.0", word_arg("keepttl", "KEEPTTL"))};
constexpr ArgSpec kSetArgs[] = {key_arg(),
                                text_arg("value"),
                                optional(since("2.6.12", one_of("condition", kConditions))),
                                optional(since("8.4.0", one_of("comparison", kComparisons))),
                                optional(since("6.2.0", word_arg("get", "GET"))),
                                optional(one_of("expiration", kExpirations))};
constexpr OptionTable kSetOptions(kSetArgs);

struct SetOptions {
  bool if_missing = false;
  bool if_present = false;
  bool get = false;
  bool keep_expiry = false;
  std::optional<TimeArgument> expiry;
  std::optional<Comparison> comparison;
};

// Nothing after a refusal was written.
std::optional<SetOptions> parse_set_options(Call& call) {
  SetOptions options;
  Options given(call, kSetOptions, 3);
  while (given.next()) {
    switch (given.option()) {
      case kSetOptions["NX"]: options.if_missing = true; break;
      case kSetOptions["XX"]: options.if_present = true; break;
      case kSetOptions["GET"]: options.get = true; break;
      case kSetOptions["KEEPTTL"]: options.keep_expiry = true; break;
      case kSetOptions["IFEQ"]:
      case kSetOptions["IFNE"]:
      case kSetOptions["IFDEQ"]:
      case kSetOptions["IFDNE"]:
        // Redis takes NX and XX behind a comparison, and hands them on so, but not in front of one.
        if (options.if_missing || options.if_present) {
          call.reply.error(errors::kSyntax);
          return std::nullopt;
        }
        options.comparison = parse_comparison(given.word(), call.arg(given.value()));
        break;
      default: options.expiry = TimeArgument{given.value(), expiry_form(given.word())};
    }
  }
  if (given.is_refused()) return std::nullopt;
  return options;
}

void set_until(Call& call, const KeyRef& key, std::size_t position, UnixMillis expiry) {
  const std::string_view value = call.arg(position);
  set_string_until(call.db(), key, value, expiry, call.take(position));
  call.propagate({"SET", key.bytes, value, "PXAT", Digits{expiry.value}});
}

// Nothing after a refusal was written. A primary has compared already.
std::optional<bool> passes_comparison(Call& call, const KeyRef& key, const SetOptions& options) {
  if (call.origin == CallOrigin::kPrimary) return true;
  const Entry* entry = call.db().find(key, Use::kChange);
  if (entry == nullptr) return !options.comparison->wants_equal;
  if (options.if_missing) return false;
  if (!is_string(call, *entry)) return std::nullopt;
  return is_met(call, *options.comparison, *entry);
}

void set_with_options(Call& call) {
  const auto options = parse_set_options(call);
  if (!options) return;
  std::optional<UnixMillis> expiry;
  if (options->expiry) {
    expiry = positive_moment(call, *options->expiry);
    if (!expiry) return;
  }
  const KeyRef key = call.key(1);
  const std::string_view value = call.arg(2);
  // Before GET answers: a call has one reply.
  const auto compared = options->comparison ? passes_comparison(call, key, *options) : true;
  if (!compared) return;
  if (options->get && !reply_value(call, key)) return;
  const bool asks_presence = options->if_missing || options->if_present;
  if (!*compared ||
      (asks_presence && (call.db().find(key, Use::kChange) != nullptr) == options->if_missing)) {
    if (!options->get) call.reply.null();
    return;
  }
  const bool is_told_plainly = options->get || options->comparison;
  if (expiry) {
    set_until(call, key, 2, *expiry);
  } else if (options->keep_expiry) {
    set_string(call.db(), key, value, OldExpiry::kKeep, KeyEvent::kSet, call.take(2));
    if (is_told_plainly) call.propagate({"SET", key.bytes, value, "KEEPTTL"});
  } else {
    set_string(call.db(), key, value, OldExpiry::kDrop, KeyEvent::kSet, call.take(2));
    if (is_told_plainly) call.propagate({"SET", key.bytes, value});
  }
  if (!options->get) call.reply.ok();
}

void set(Call& call) {
  if (call.size() == 3) [[likely]] {
    set_string(call.db(), call.key(1), call.arg(2), OldExpiry::kDrop, KeyEvent::kSet, call.take(2));
    call.reply.ok();
    return;
  }
  set_with_options(call);
}

constexpr HistoryEntry kSetHistory[] = {{"2.6.12", "`EX`, `PX`, `NX` and `XX`."},
                                        {"6.0.0", "`KEEPTTL`."},
                                        {"6.2.0", "`GET`, `EXAT` and `PXAT`."},
                                        {"7.0.0", "`NX` and `GET` may be given together."}};
constexpr KeySpec kSetKey{.use =
                              key_use::kReadWrite | key_use::kAccess | key_use::kUpdate | key_use::kVariable,
                          .index = 1,
                          .notes = "With `GET` the old value is returned"};
// Only with GET is the old value shown, and only with a comparison is it looked at besides.
std::uint32_t set_use(std::span<const std::string_view> arguments) {
  std::uint32_t use = key_use::kOverwrite;
  for (const std::string_view word : arguments.subspan(3)) {
    if (equals_ignore_case(word, "get")) return key_use::kReadWrite | key_use::kAccess | key_use::kUpdate;
    if (parse_comparison(word, {})) use = key_use::kReadWrite;
  }
  return use | key_use::kUpdate;
}

constexpr CommandSpec kSet{
    .name = "SET",
    .summary = "Stores a string at a key, replacing any existing value.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kString,
    .arity = at_least(3),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kString,
    .keys = {kSetKey},
    .args = kSetArgs,
    .history = kSetHistory,
    .handler = set,
    .variable_use = set_use,
};

void setnx(Call& call) {
  const KeyRef key = call.key(1);
  if (call.db().find(key, Use::kChange) != nullptr) {
    call.reply.integer(0);
    return;
  }
  set_string(call.db(), key, call.arg(2), OldExpiry::kDrop, KeyEvent::kSet, call.take(2));
  call.reply.integer(1);
}

constexpr ArgSpec kSetnxArgs[] = {key_arg(), text_arg("value")};
constexpr CommandSpec kSetnx{
    .name = "SETNX",
    .summary = "Stores a string at a key that does not exist.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kString,
    .arity = exactly(3),
    .flags = flag::kWrite | flag::kDenyOom | flag::kFast,
    .acl_also = category::kString,
    .keys = {key_at(1, key_use::kOverwrite | key_use::kInsert)},
    .args = kSetnxArgs,
    .handler = setnx,
};

void set_for(Call& call, bool in_seconds) {
  const auto expiry =
      positive_moment(call, {.position = 2, .form = {.in_seconds = in_seconds, .from_now = true}});
  if (!expiry) return;
  set_until(call, call.key(1), 3, *expiry);
  call.reply.ok();
}

void setex(Call& call) { set_for(call, true); }
void psetex(Call& call) { set_for(call, false); }

constexpr ArgSpec kSetexArgs[] = {key_arg(), int_arg("seconds"), text_arg("value")};
constexpr CommandSpec kSetex{
    .name = "SETEX",
    .summary = "Stores a string at a key that expires after a number of seconds.",
    .complexity = "O(1)",
    .since = "2.0.0",
    .group = Group::kString,
    .arity = exactly(4),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kString,
    .keys = {key_at(1, key_use::kOverwrite | key_use::kUpdate)},
    .args = kSetexArgs,
    .handler = setex,
};

constexpr ArgSpec kPsetexArgs[] = {key_arg(), int_arg("milliseconds"), text_arg("value")};
constexpr CommandSpec kPsetex{
    .name = "PSETEX",
    .summary = "Stores a string at a key that expires after a number of milliseconds.",
    .complexity = "O(1)",
    .since = "2.6.0",
    .group = Group::kString,
    .arity = exactly(4),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kString,
    .keys = {key_at(1, key_use::kOverwrite | key_use::kUpdate)},
    .args = kPsetexArgs,
    .handler = psetex,
};

}  // namespace

SpecList string_set_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kSet, &kSetnx, &kSetex, &kPsetex};
  return kSpecs;
}

}  // namespace skein
