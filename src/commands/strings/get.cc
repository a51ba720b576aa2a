// GET and the commands that return a value and do something to its key: GETDEL, GETEX,
// GETSET. Joins the family's other files: set.cc and so on.
#include "family.h"

#include <skein/command/handling/expiry_options.h>
#include <skein/command/handling/options.h>
#include <skein/command/table/grammar.h>
#include <skein/command/table/spec_list.h>
#include <skein/commands/strings/specs.h>
#include <skein/keyspace/strings.h>

namespace skein {

bool reply_value(Call& call, const KeyRef& key) {
  const Entry* entry = call.db().find(key, Use::kRead);
  if (entry == nullptr) {
    call.reply.null();
    return true;
  }
  if (!is_string(call, *entry)) return false;
  Entry::Scratch scratch;
  call.reply.stored_bulk(entry->bytes(scratch));
  return true;
}

namespace {

void get(Call& call) { (void)reply_value(call, call.key(1)); }

constexpr CommandSpec kGet{
    .name = "GET",
    .summary = "Returns the string stored at a key.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kString,
    .arity = exactly(2),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kString,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kKeyOnly,
    .handler = get,
};

void getdel(Call& call) {
  const KeyRef key = call.key(1);
  if (!reply_value(call, key) || !call.db().erase(key)) return;
  call.propagate({"DEL", key.bytes});
}

constexpr CommandSpec kGetdel{
    .name = "GETDEL",
    .summary = "Returns the string stored at a key and deletes the key.",
    .complexity = "O(1)",
    .since = "6.2.0",
    .group = Group::kString,
    .arity = exactly(2),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kString,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kDelete)},
    .args = kKeyOnly,
    .handler = getdel,
};

void getset(Call& call) {
  const KeyRef key = call.key(1);
  if (!reply_value(call, key)) return;
  set_string(call.db(), key, call.arg(2), OldExpiry::kDrop, KeyEvent::kSet, call.take(2));
  call.propagate({"SET", key.bytes, call.arg(2)});
}

constexpr ArgSpec kGetsetArgs[] = {key_arg(), text_arg("value")};
constexpr CommandSpec kGetset{
    .name = "GETSET",
    .summary = "Stores a string at a key and returns the one it replaces.",
    .complexity = "O(1)",
    .since = "1.0.0",
    .group = Group::kString,
    .arity = exactly(3),
    .flags = flag::kWrite | flag::kDenyOom | flag::kFast,
    .acl_also = category::kString,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kUpdate)},
    .args = kGetsetArgs,
    .doc_flags = doc_flag::kDeprecated,
    .deprecated_since = "6.2.0",
    .replaced_by = "`SET` with the `!GET` argument",
    .handler = getset,
};

constexpr ArgSpec kGetexExpirations[] = {int_arg("seconds", "EX"), int_arg("milliseconds", "PX"),
                                         time_arg("unix-time-seconds", "EXAT"),
                                         time_arg("unix-time-milliseconds", "PXAT"),
                                         word_arg("persist", "PERSIST")};
constexpr ArgSpec kGetexArgs[] = {key_arg(), optional(one_of("expiration", kGetexExpirations))};
constexpr OptionTable kGetexOptions(kGetexArgs);

struct GetexOptions {
  bool persist = false;
  std::optional<TimeArgument> expiry;
};

// Nothing after a refusal was written.
std::optional<GetexOptions> parse_getex_options(Call& call) {
  GetexOptions options;
  Options given(call, kGetexOptions, 2);
  while (given.next()) {
    if (given.option() == kGetexOptions["PERSIST"]) {
      options.persist = true;
    } else {
      options.expiry = TimeArgument{given.value(), expiry_form(given.word())};
    }
  }
  if (given.is_refused()) return std::nullopt;
  return options;
}

void getex(Call& call) {
  const auto options = parse_getex_options(call);
  if (!options) return;
  const KeyRef key = call.key(1);
  const Entry* entry = call.db().find(key, Use::kRead);
  if (entry == nullptr) {
    call.reply.null();
    return;
  }
  if (!is_string(call, *entry)) return;
  std::optional<UnixMillis> expiry;
  if (options->expiry) {
    expiry = positive_moment(call, *options->expiry);
    if (!expiry) return;
  }
  Entry::Scratch scratch;
  call.reply.bulk(entry->bytes(scratch));
  if (!expiry) {
    if (!options->persist || !entry->has_expiry()) return;
    call.db().set_expiry(key, std::nullopt);
    call.propagate({"PERSIST", key.bytes});
  } else if (!options->expiry->form.from_now && is_over(call, *expiry)) {
    call.db().erase(key);
    call.propagate({call.keyspace.context().rules.removal.expired, key.bytes});
  } else {
    call.db().set_expiry(key, expiry);
    call.propagate({"PEXPIREAT", key.bytes, Digits{expiry->value}});
  }
}

constexpr KeySpec kGetexKey{.use = key_use::kReadWrite | key_use::kAccess | key_use::kUpdate,
                            .index = 1,
                            .notes = "Its options change when the key expires"};
constexpr CommandSpec kGetex{
    .name = "GETEX",
    .summary = "Returns the string stored at a key and sets, changes or removes the key's expiry.",
    .complexity = "O(1)",
    .since = "6.2.0",
    .group = Group::kString,
    .arity = at_least(2),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kString,
    .keys = {kGetexKey},
    .args = kGetexArgs,
    .handler = getex,
};

}  // namespace

SpecList string_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kGet, &kGetdel, &kGetex, &kGetset};
  static const auto all =
      joined({kSpecs, string_set_commands(), string_many_commands(), string_number_commands(),
              bounded_increment_commands(), string_part_commands(), string_lcs_commands(),
              string_comparison_commands()});
  return all;
}

}  // namespace skein
