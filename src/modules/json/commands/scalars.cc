// The commands that change numbers, booleans and strings.
#include <skein/modules/json/numbers.h>

#include "json_family.h"
#include "query.h"
#include "writer.h"

namespace skein::json {

namespace {

// Replaces each target with the scalar that `compute(out, old)` adds, and returns those by rank. They point
// into `results`. All are computed first, so that nothing changes if `compute` returns false for one.
template <typename Compute>
std::optional<std::vector<Value>> replace_scalars(Query& query, KeyEvent event, Builder& results,
                                                  const Compute& compute) {
  Targets& targets = query.targets;
  // If a value is matched again, the computation continues from its previous result.
  std::vector<std::size_t> offset_by_id(targets.address_count(), SIZE_MAX);
  const auto result_at = [&](std::size_t offset) { return Value::unpack(results.bytes().data() + offset); };
  for (const Target& target : targets.list) {
    const std::size_t previous = std::exchange(offset_by_id[target.id], results.bytes().size());
    if (!compute(results, previous == SIZE_MAX ? target.value : result_at(previous))) return std::nullopt;
  }
  std::vector<Value> by_rank(query.match_count);
  if (targets.list.empty()) return by_rank;
  const Value all = Value::of(Form::kArray, results.bytes());
  for (const Child& result : all.children()) by_rank[targets.list[result.position].rank] = result.value;
  if (!query.may_grow({.added = all, .replaced = targets.list, .other_text = -std::ssize(targets.list) - 1}))
    return std::nullopt;
  Writer::run(query.call, 1, event, [&](Writer& writer) {
    for (const Target& target : targets.list) writer.set(targets.address(target), by_rank[target.rank]);
  });
  return by_rank;
}

void calculate(Call& call, Operation operation, KeyEvent event) {
  Query query(call);
  if (!query.open_targets(call.arg(2))) return;
  const bool is_resp3 = call.reply.protocol() == 3;
  if (is_resp3) query.path.is_legacy = false;
  Input operand;
  if (!query.keep_targets(Kind::kNumber, errors::kJsonNoNumber) || !operand.parse(call, 3)) return;
  const Value number = operand.value();
  if (number.kind() != Kind::kNumber) return call.reply.error("bad input number");
  Builder storage;
  const auto results = replace_scalars(query, event, storage, [&](Builder& out, const Value& old) {
    return add_result(out, operation, old, number) ||
           refuse(call,
                  old.is_integer() && number.is_integer() ? errors::kJsonOverflow : errors::kJsonNotFinite);
  });
  if (!results) return;
  if (is_resp3 || query.path.is_legacy) {
    return query.reply_for_targets([&](std::size_t rank) {
      is_resp3 ? reply_number(call, (*results)[rank]) : call.reply.bulk(printed((*results)[rank]).text());
    });
  }
  Printer printer;
  printer.print_array(*results);
  call.reply.bulk(printer.text());
}

void json_numincrby(Call& call) { calculate(call, Operation::kAdd, module_event("json.numincrby")); }
void json_nummultby(Call& call) { calculate(call, Operation::kMultiply, module_event("json.nummultby")); }
void json_numpowby(Call& call) { calculate(call, Operation::kPower, module_event("json.numpowby")); }

constexpr ArgSpec kNumberArgs[] = {key_arg(), kPathArg, double_arg("value")};
constexpr CommandSpec kNumincrby{
    .name = "JSON.NUMINCRBY",
    .summary = "Adds a value to the numbers at a path.",
    .complexity = kPerMatch,
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = exactly(4),
    .flags = flag::kWrite,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kUpdate)},
    .args = kNumberArgs,
    .handler = json_numincrby,
};
constexpr CommandSpec kNummultby = kNumincrby.variant({
    .name = "JSON.NUMMULTBY",
    .summary = "Multiplies the numbers at a path by a value.",
    .handler = json_nummultby,
});
constexpr CommandSpec kNumpowby = kNumincrby.variant({
    .name = "JSON.NUMPOWBY",
    .summary = "Raises the numbers at a path to a power.",
    .handler = json_numpowby,
});

void json_toggle(Call& call) {
  Query query(call);
  if (!query.open_targets(call.arg(2)) || !query.keep_targets(Kind::kBoolean, errors::kJsonNoBoolean)) return;
  Builder storage;
  const auto results =
      replace_scalars(query, module_event("json.toggle"), storage, [](Builder& out, const Value& old) {
        out.add(old.form == Form::kTrue ? Form::kFalse : Form::kTrue);
        return true;
      });
  if (!results) return;
  query.reply_for_targets([&](std::size_t rank) {
    const bool value = (*results)[rank].form == Form::kTrue;
    query.path.is_legacy ? call.reply.bulk(value ? "true" : "false") : call.reply.integer(value ? 1 : 0);
  });
}

constexpr ArgSpec kToggleArgs[] = {key_arg(), kPathArg};
constexpr CommandSpec kToggle{
    .name = "JSON.TOGGLE",
    .summary = "Negates the booleans at a path.",
    .complexity = kPerMatch,
    .since = "2.0.0",
    .group = Group::kModule,
    .arity = exactly(3),
    .flags = flag::kWrite,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kUpdate)},
    .args = kToggleArgs,
    .handler = json_toggle,
};

void json_strappend(Call& call) {
  Query query(call);
  Input suffix;
  if (!has_at_most(call, 4) || !query.open_targets(call.size() == 4 ? call.arg(2) : ".") ||
      !query.keep_targets(Kind::kString, errors::kJsonNoString) || !suffix.parse(call, call.size() - 1)) {
    return;
  }
  if (suffix.value().kind() != Kind::kString) return call.reply.error(kExpectedString);
  Targets& targets = query.targets;
  if (!query.may_grow({.added = suffix.value(),
                       .copies = targets.list.size(),
                       .other_text = -2 * std::ssize(targets.list)}))
    return;
  std::vector<std::size_t> sizes(query.match_count);
  Writer::run(call, 1, module_event("json.strappend"), [&](Writer& writer) {
    for (const Target& target : targets.list) {
      const Address address = targets.address(target);
      writer.append(address, suffix.value());
      sizes[target.rank] = writer.at(address).size;
    }
  });
  query.reply_sizes(sizes);
}

constexpr ArgSpec kStrappendArgs[] = {key_arg(), optional(kPathArg), text_arg("value")};
constexpr CommandSpec kStrappend{
    .name = "JSON.STRAPPEND",
    .summary = "Appends a JSON string to the strings at a path.",
    .complexity = kPerByte,
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = at_least(3),
    .flags = flag::kWrite | flag::kDenyOom,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kInsert)},
    .args = kStrappendArgs,
    .handler = json_strappend,
};

}  // namespace

SpecList scalar_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kNumincrby, &kNummultby, &kNumpowby, &kToggle,
                                                  &kStrappend};
  return kSpecs;
}

}  // namespace skein::json
