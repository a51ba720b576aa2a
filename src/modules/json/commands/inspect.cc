// The read commands that give one RESP value for each match.
#include <skein/command/handling/help.h>

#include "json_family.h"
#include "query.h"

namespace skein::json {

namespace {

// A command's replies if there is nothing to inspect, which in Redis differ between commands. An empty text
// stands for null.
struct Refusals {
  std::optional<Kind> kind{};  // The kind of value that the command needs.
  std::string_view no_key{};
  std::string_view legacy_no_key{};
  std::string_view legacy_no_match{};
  std::string_view legacy_wrong_kind{};
};

void reply_refusal(Call& call, std::string_view error) {
  error.empty() ? call.reply.null() : call.reply.error(error);
}

// Calls `measure` with each match of the right kind, before anything is sent, so that it can fail the budget.
// The reply for a match is that result, unless there is a `reply` function.
void inspect(Query& query, const Refusals& refusals, const std::function<std::int64_t(const Value&)>& measure,
             void (*reply)(Call&, const Value&) = nullptr) {
  Call& call = query.call;
  const bool is_legacy = query.path.is_legacy;
  if (query.entry == nullptr)
    return reply_refusal(call, is_legacy ? refusals.legacy_no_key : refusals.no_key);
  const auto matches = query.find_values();
  if (!matches) return;
  if (is_legacy && matches->empty()) return reply_refusal(call, refusals.legacy_no_match);
  const auto suits = [&](const Value& value) { return !refusals.kind || value.kind() == refusals.kind; };
  std::vector<std::int64_t> results;
  for (const Value& value : *matches) {
    results.push_back(suits(value) ? measure(value) : 0);
    if (!query.is_within_budget()) return;
  }
  if (!is_legacy) call.reply.array(results.size());
  for (std::size_t i = 0; i < results.size(); ++i) {
    if (!suits((*matches)[i])) {
      reply_refusal(call, is_legacy ? refusals.legacy_wrong_kind : "");
    } else {
      reply != nullptr ? reply(call, (*matches)[i]) : call.reply.integer(results[i]);
    }
  }
}

// Replies with the content of each match. `size_of` returns how many bytes that takes at least.
void inspect_content(Call& call, const Refusals& refusals, std::size_t (*size_of)(const Value&),
                     void (*reply)(Call&, const Value&)) {
  Query query(call);
  if (!query.open(1, path_argument(call, 2))) return;
  std::size_t total = 0;
  const auto check = [&](const Value& value) {
    const std::size_t size = size_of(value);
    query.evaluator.budget.spend(size / 4);
    if ((total += size) > call.node.settings.proto_max_bulk_len) query.evaluator.budget.fail(kReplyTooLong);
    return 0;
  };
  inspect(query, refusals, check, reply);
}

void inspect_length(Call& call, const Refusals& refusals) {
  Query query(call);
  if (!query.open(1, path_argument(call, 2))) return;
  inspect(query, refusals, [&](const Value& value) {
    if (!value.is_container()) return static_cast<std::int64_t>(value.size);
    if (value.form != Form::kNode) query.evaluator.budget.spend(value.size / Budget::kBytesPerStep);
    return static_cast<std::int64_t>(value.count());
  });
}

void json_strlen(Call& call) {
  inspect_length(call, {.kind = Kind::kString,
                        .no_key = errors::kJsonNoKey,
                        .legacy_no_match = errors::kJsonNoPath,
                        .legacy_wrong_kind = kExpectedString});
}

constexpr CommandSpec kStrlen{
    .name = "JSON.STRLEN",
    .summary = "Returns the length in bytes of the strings at a path.",
    .complexity = kPerMatch,
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = at_least(2),
    .flags = flag::kReadOnly,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kKeyAndOptionalPath,
    .handler = json_strlen,
};

void json_arrlen(Call& call) {
  inspect_length(call, {.kind = Kind::kArray,
                        .no_key = errors::kJsonNoKey,
                        .legacy_no_match = errors::kJsonNoPath,
                        .legacy_wrong_kind = errors::kJsonNoArray});
}

constexpr CommandSpec kArrlen = kStrlen.variant({
    .name = "JSON.ARRLEN",
    .summary = "Returns the length of the arrays at a path.",
    .handler = json_arrlen,
});

constexpr std::string_view kNoObject = "ERR Path does not exist or not an object";

void json_objlen(Call& call) {
  inspect_length(call, {.kind = Kind::kObject,
                        .no_key = kNoObject,
                        .legacy_wrong_kind = "WRONGTYPE wrong type of path value - expected object"});
}

constexpr CommandSpec kObjlen = kStrlen.variant({
    .name = "JSON.OBJLEN",
    .summary = "Returns the number of members of the objects at a path.",
    .handler = json_objlen,
});

std::size_t size_of_names(const Value& object) {
  std::size_t size = 0;
  for (const Child& member : object.children()) size += member.name.size + 4;
  return size;
}

void reply_names(Call& call, const Value& object) {
  call.reply.array(object.count());
  for (const Child& member : object.children()) call.reply.bulk(member.name.bytes());
}

void json_objkeys(Call& call) {
  inspect_content(call, {.kind = Kind::kObject, .no_key = errors::kJsonNoKey, .legacy_wrong_kind = kNoObject},
                  size_of_names, reply_names);
}

constexpr CommandSpec kObjkeys = kStrlen.variant({
    .name = "JSON.OBJKEYS",
    .summary = "Returns the member names of the objects at a path.",
    .complexity = kPerByte,
    .handler = json_objkeys,
});

void reply_as_resp(Call& call, const Value& value) {
  switch (value.kind()) {
    case Kind::kNull: return call.reply.null();
    case Kind::kBoolean: return call.reply.status(value.form == Form::kTrue ? "true" : "false");
    case Kind::kNumber: return reply_number(call, value);
    case Kind::kString: return call.reply.bulk(value.bytes());
    case Kind::kArray:
    case Kind::kObject: break;
  }
  call.reply.array(1 + value.count() * (value.is_object() ? 2 : 1));
  call.reply.status(value.is_object() ? "{" : "[");
  for (const Child& child : value.children()) {
    if (child.is_member()) call.reply.bulk(child.name.bytes());
    reply_as_resp(call, child.value);
  }
}

void json_resp(Call& call) {
  inspect_content(call, {.legacy_no_match = errors::kJsonNoPath}, text_size, reply_as_resp);
}

constexpr CommandSpec kResp = kStrlen.variant({
    .name = "JSON.RESP",
    .summary = "Returns the values at a path as nested RESP arrays.",
    .complexity = kPerByte,
    .handler = json_resp,
});

void json_type(Call& call) {
  static constexpr std::string_view kNames[] = {"null", "boolean", "number", "string", "array", "object"};
  Query query(call);
  if (!query.open(1, path_argument(call, 2))) return;
  const auto matches = query.entry != nullptr ? query.find_values() : std::vector<Value>{};
  if (!matches) return;
  if (call.reply.protocol() == 3) call.reply.array(1);
  if (query.entry == nullptr || (query.path.is_legacy && matches->empty())) return call.reply.null();
  if (!query.path.is_legacy) call.reply.array(matches->size());
  for (const Value& value : *matches)
    call.reply.bulk(value.is_integer() ? "integer" : kNames[static_cast<std::size_t>(value.kind())]);
}

constexpr CommandSpec kType = kStrlen.variant({
    .name = "JSON.TYPE",
    .summary = "Returns the types of the values at a path.",
    .handler = json_type,
});

void json_arrindex(Call& call) {
  Input wanted;
  if (!has_at_most(call, 6) || !wanted.parse(call, 3)) return;
  const auto start = call.size() > 4 ? call.integer(4, kBadInteger) : 0;
  if (!start) return;
  const auto stop = call.size() > 5 ? call.integer(5, kBadInteger) : 0;
  Query query(call);
  if (!stop || !query.open(1, call.arg(2))) return;
  constexpr Refusals kRefusals{Kind::kArray, errors::kJsonNoPath, errors::kJsonNoPath, errors::kJsonNoPath,
                               "WRONGTYPE wrong type of path value - expected array"};
  // As a document, a large object has an index, so it can be compared with members in another order in linear
  // time.
  const OwnedEntry indexed(store_document("", nullptr, wanted.packed, {call.db().value_rules().hash_seed}));
  const Value value = root_of(*indexed);
  inspect(query, kRefusals, [&](const Value& array) -> std::int64_t {
    const std::size_t count = array.count();
    const std::size_t end = *stop == 0 ? count : clamp_index(*stop, count);
    query.evaluator.budget.spend(array.form == Form::kNode ? 1 : count);
    for (const Child& element : array.children(std::min(clamp_index(*start, count), count - 1))) {
      if (element.position >= end) break;
      if (query.evaluator.equal(element.value, value)) return static_cast<std::int64_t>(element.position);
    }
    return -1;
  });
}

constexpr ArgSpec kArrindexRange[] = {int_arg("start"), optional(int_arg("stop"))};
constexpr ArgSpec kArrindexArgs[] = {key_arg(), kPathArg, text_arg("value"),
                                     optional(block_arg("range", kArrindexRange))};
constexpr CommandSpec kArrindex{
    .name = "JSON.ARRINDEX",
    .summary = "Returns the first index of a value in the arrays at a path.",
    .complexity = kPerByte,
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = at_least(4),
    .flags = flag::kReadOnly,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kArrindexArgs,
    .handler = json_arrindex,
};

void json_debug_memory(Call& call) {
  Query query(call);
  if (!query.open(2, path_argument(call, 3))) return;
  if (query.entry == nullptr) return query.path.is_legacy ? call.reply.integer(0) : call.reply.array(0);
  inspect(query, {.legacy_no_match = errors::kJsonNoPath}, [&](const Value& value) {
    return static_cast<std::int64_t>(query.path.is_root() ? query.entry->memory()
                                                          : header_size(value.form, value.size) + value.size);
  });
}

constexpr CommandSpec kDebugMemory{
    .name = "MEMORY",
    .summary = "Returns the size in bytes of the values at a path.",
    .complexity = kPerMatch,
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = at_least(3),
    .flags = flag::kReadOnly,
    .keys = {key_at(2, key_use::kReadOnly | key_use::kAccess)},
    .args = kKeyAndOptionalPath,
    .handler = json_debug_memory,
};
constexpr CommandSpec kDebugHelp = help_spec("1.0.0", Group::kModule);
constexpr const CommandSpec* kDebugSubcommands[] = {&kDebugMemory, &kDebugHelp};
constexpr CommandSpec kDebug{
    .name = "JSON.DEBUG",
    .summary = "Reports on the storage of JSON documents.",
    .complexity = "Depends on the subcommand.",
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = at_least(2),
    .flags = flag::kReadOnly,
    .subcommands = kDebugSubcommands,
};

}  // namespace

SpecList inspect_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kStrlen, &kArrlen, &kObjlen,   &kObjkeys,
                                                  &kResp,   &kType,   &kArrindex, &kDebug};
  return kSpecs;
}

}  // namespace skein::json
