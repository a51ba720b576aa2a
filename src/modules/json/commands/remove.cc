// JSON.DEL, JSON.FORGET and JSON.CLEAR.
#include "json_family.h"
#include "query.h"
#include "writer.h"

namespace skein::json {

namespace {

void json_del(Call& call) {
  Query query(call);
  if (!has_at_most(call, 3) || !query.open(1, path_argument(call, 2))) return;
  if (query.entry == nullptr) return call.reply.integer(0);
  if (query.path.is_root()) {
    delete_document(call, 1, module_event("json.del"));
    return call.reply.integer(1);
  }
  if (!query.find_targets(query.path.selectors)) return;
  Targets& targets = query.targets;
  targets.keep_outermost();
  targets.sort_for_editing();
  Writer::run(call, 1, module_event("json.del"), [&](Writer& writer) {
    for (const Target& target : targets.list) writer.erase(targets.address(target));
  });
  call.reply.integer(std::ssize(targets.list));
}

constexpr CommandSpec kDel{
    .name = "JSON.DEL",
    .summary = "Removes the values at a path, and deletes the key if nothing remains.",
    .complexity = kPerByte,
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = at_least(2),
    .flags = flag::kWrite,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kDelete)},
    .args = kKeyAndOptionalPath,
    .handler = json_del,
};
constexpr CommandSpec kForget = kDel.variant({
    .name = "JSON.FORGET",
    .summary = "Is another name for JSON.DEL.",
    .handler = json_del,
});

void json_clear(Call& call) {
  Query query(call);
  if (!has_at_most(call, 3) || !query.open_targets(path_argument(call, 2))) return;
  Targets& targets = query.targets;
  std::erase_if(targets.list, [](const Target& target) {
    const Value& value = target.value;
    return value.is_container() ? value.empty() : value.kind() != Kind::kNumber || value.real() == 0;
  });
  targets.keep_outermost();
  for (Target& target : targets.list)
    target.value = Value::of(target.value.is_object()  ? Form::kObject
                             : target.value.is_array() ? Form::kArray
                                                       : Form::kInteger);
  Writer::run(call, 1, module_event("json.clear"), [&](Writer& writer) {
    for (const Target& target : targets.list) writer.set(targets.address(target), target.value);
  });
  call.reply.integer(std::ssize(targets.list));
}

constexpr CommandSpec kClear{
    .name = "JSON.CLEAR",
    .summary = "Empties the containers at a path, and sets the numbers there to 0.",
    .complexity = kPerByte,
    .since = "2.0.0",
    .group = Group::kModule,
    .arity = at_least(2),
    .flags = flag::kWrite,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kDelete)},
    .args = kKeyAndOptionalPath,
    .handler = json_clear,
};

}  // namespace

SpecList remove_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kDel, &kForget, &kClear};
  return kSpecs;
}

}  // namespace skein::json
