// OBJECT: how a value is kept and how often it is used.
#include <skein/command/call.h>
#include <skein/command/handling/help.h>
#include <skein/command/handling/object_facts.h>
#include <skein/command/table/grammar.h>

#include "family.h"

namespace skein {

namespace {

// The live entry; writes null and returns null when there is none.
const Entry* object(Call& call) {
  const Entry* entry = call.db().find(call.key(2), Use::kLookInto);
  if (entry == nullptr) call.reply.null();
  return entry;
}

void object_encoding(Call& call) {
  if (const Entry* entry = object(call))
    call.reply.bulk(encoding_name(*entry, call.db().value_rules(), call.compat()));
}

void object_refcount(Call& call) {
  const Entry* entry = object(call);
  if (entry == nullptr) return;
  call.reply.integer(reference_count(*entry, call.node.settings));
}

void object_idletime(Call& call) {
  const Entry* entry = object(call);
  if (entry == nullptr) return;
  if (counts_frequency(call.node.settings.maxmemory_policy)) {
    call.reply.error(errors::kNotLru);
  } else {
    call.reply.integer(call.db().idle_time(*entry).count());
  }
}

void object_freq(Call& call) {
  const Entry* entry = object(call);
  if (entry == nullptr) return;
  if (counts_frequency(call.node.settings.maxmemory_policy)) {
    call.reply.integer(call.db().frequency(*entry));
  } else {
    call.reply.error(errors::kNotLfu);
  }
}

constexpr CommandSpec kEncoding{
    .name = "ENCODING",
    .summary = "Returns the encoding of a key's value.",
    .complexity = "O(1)",
    .since = "2.2.3",
    .group = Group::kGeneric,
    .arity = exactly(3),
    .flags = flag::kReadOnly,
    .acl_also = category::kKeyspace,
    .keys = {key_at(2, key_use::kReadOnly)},
    .args = kKeyOnly,
    .tips = {"nondeterministic_output"},
    .handler = object_encoding,
};

constexpr CommandSpec kFreq = kEncoding.variant({
    .name = "FREQ",
    .summary = "Reports how often a key is used, on a logarithmic scale.",
    .since = "4.0.0",
    .handler = object_freq,
});

constexpr CommandSpec kHelp = help_spec("6.2.0", Group::kGeneric, category::kKeyspace);

constexpr CommandSpec kIdletime = kEncoding.variant({
    .name = "IDLETIME",
    .summary = "Returns the seconds since a key was last accessed.",
    .handler = object_idletime,
});

constexpr CommandSpec kRefcount = kEncoding.variant({
    .name = "REFCOUNT",
    .summary = "Reports how many references there are to a key's value.",
    .handler = object_refcount,
});

constexpr const CommandSpec* kObjectSubcommands[] = {&kEncoding, &kFreq, &kHelp, &kIdletime, &kRefcount};
constexpr CommandSpec kObject{
    .name = "OBJECT",
    .summary = "Inspects a key's encoding and access statistics.",
    .complexity = "Depends on the subcommand.",
    .since = "2.2.3",
    .group = Group::kGeneric,
    .arity = at_least(2),
    .subcommands = kObjectSubcommands,
};

}  // namespace

SpecList key_object_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kObject};
  return kSpecs;
}

}  // namespace skein
