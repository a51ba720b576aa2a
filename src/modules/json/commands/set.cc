// JSON.SET, JSON.MSET and JSON.MERGE, which can also create members and keys.
#include <map>

#include <skein/base/concat.h>
#include <skein/base/text.h>
#include <skein/command/handling/effect_unit.h>
#include <skein/command/handling/peer_limits.h>
#include <skein/modules/json/numbers.h>

#include "json_family.h"
#include "query.h"
#include "writer.h"

namespace skein::json {

namespace {

struct SetOptions {
  bool nx = false;
  bool xx = false;
  bool merges = false;
  const FloatType* float_type = nullptr;
};

// The write that three arguments describe: a key, a path and a value. Once it is prepared, it cannot fail.
class Assignment {
 public:
  Assignment(std::size_t position, const SetOptions& options) : position_(position), options_(options) {}

  // Replies with an error and returns false if the write is not possible. If the command has other writes to
  // the same key, `added_text` accumulates their sizes, and replaced values are not deducted from the
  // document's.
  [[nodiscard]] bool prepare(Query& query, std::size_t* added_text = nullptr) {
    Call& call = query.call;
    if (!parse_value(call) || !query.open(position_, call.arg(position_ + 1)) || !resolve(query))
      return false;
    const Value value = input_.value();
    Growth growth{.added = value,
                  .copies = copies(),
                  .depth = targets_.max_depth() + input_.depth,
                  .other_text = name_text_};
    if (action_ == Action::kMerge) {
      query.evaluator.budget.spend((copies() - 1) * (value.size / 4));
      if (!query.is_within_budget()) return false;
    }
    if (added_text != nullptr) {
      growth.other_text += static_cast<std::ptrdiff_t>(*added_text);
      *added_text += copies() * text_size(value) + static_cast<std::size_t>(name_text_);
    } else if (action_ == Action::kReplace) {
      growth.replaced = targets_.list;
    } else if (action_ == Action::kStore) {
      query.entry = nullptr;  // Nothing of the old document remains.
    }
    return query.may_grow(growth);
  }

  [[nodiscard]] std::size_t copies() const { return action_ == Action::kStore ? 1 : targets_.list.size(); }
  [[nodiscard]] std::size_t repeated_bytes() const {
    return copies() > 1 ? copies() * input_.packed.bytes().size() : 0;
  }

  void apply(Call& call, KeyEvent event) {
    if (action_ == Action::kStore) {
      if (options_.float_type != nullptr && call.effects != nullptr)
        return write_document(call, position_, event, input_, printed(input_.value()).text());
      return write_document(call, position_, event, input_, call.arg(position_ + 2));
    }
    if (action_ == Action::kNothing) return;
    Writer::run(call, position_, event, [&](Writer& writer) {
      for (const Target& target : targets_.list) {
        const Address address = targets_.address(target);
        action_ == Action::kMerge ? writer.merge(address, input_.value())
                                  : writer.set(address, input_.value());
      }
    });
  }

 private:
  enum class Action : std::uint8_t { kNothing, kStore, kReplace, kMerge, kAddMember };

  bool parse_value(Call& call) {
    const std::string_view path = call.arg(position_ + 1);
    if ((path == "$" || path == ".") && !options_.merges && options_.float_type == nullptr)
      return input_.parse_document(call, position_ + 2);
    if (!input_.parse(call, position_ + 2)) return false;
    if (options_.float_type == nullptr) return true;
    Builder rounded;
    if (!add_rounded(rounded, input_.value(), *options_.float_type))
      return refuse(call, concat({"ERR value out of range for ", options_.float_type->name}));
    input_.packed = std::move(rounded);
    return true;
  }

  bool resolve(Query& query) {
    if (query.entry == nullptr) {
      if (options_.xx) return true;
      if (!query.path.is_root()) return refuse(query.call, errors::kJsonNotAtRoot);
      action_ = Action::kStore;
      return may_create(query.call, kJsonType);
    }
    const bool merges = options_.merges && input_.value().is_object();
    if (query.path.is_root() && !merges) {
      if (!options_.nx) action_ = Action::kStore;
      return true;
    }
    if (!query.find_targets(query.path.selectors)) return false;
    if (query.match_count == 0) return options_.xx || resolve_new_member(query);
    if (options_.nx) return true;
    action_ = merges ? Action::kMerge : Action::kReplace;
    targets_ = std::move(query.targets);
    merges ? targets_.sort_for_editing() : targets_.keep_outermost();
    return true;
  }

  bool resolve_new_member(Query& query) {
    if (!query.path.is_static()) return refuse(query.call, "Err wrong static path");
    const Evaluator::Selectors selectors = query.path.selectors;
    if (!query.find_targets(selectors.first(selectors.size() - 1))) return false;
    if (query.match_count == 0) return true;
    if (selectors.back().names.empty()) return refuse(query.call, errors::kJsonIndexOutOfRange);
    const Target parent = query.targets.list[0];
    if (!parent.value.is_object()) return true;
    const std::string_view name = selectors.back().names[0];
    action_ = Action::kAddMember;
    targets_ = std::move(query.targets);
    targets_.list[0] = {.id = targets_.add_address(parent.id, {name})};
    name_text_ = static_cast<std::ptrdiff_t>(text_size(Value::of_string(name)) + 2);
    return true;
  }

  std::size_t position_;
  SetOptions options_;
  Input input_;
  Action action_ = Action::kNothing;
  Targets targets_;
  std::ptrdiff_t name_text_ = 0;
};

void assign_one(Call& call, const SetOptions& options, KeyEvent event) {
  Query query(call);
  Assignment assignment(1, options);
  if (!assignment.prepare(query)) return;
  assignment.apply(call, event);
  assignment.copies() > 0 ? call.reply.ok() : call.reply.null();
}

void json_set(Call& call) {
  SetOptions options;
  for (std::size_t i = 4; i < call.size(); ++i) {
    if ((call.is_word(i, "nx") || call.is_word(i, "xx")) && !options.nx && !options.xx) {
      (call.is_word(i, "nx") ? options.nx : options.xx) = true;
      continue;
    }
    if (!call.is_word(i, "fpha") || ++i == call.size()) return call.reply.error(errors::kSyntax);
    options.float_type = std::ranges::find(kFloatTypes, to_upper(call.arg(i)), &FloatType::name);
    if (options.float_type == std::end(kFloatTypes)) return call.reply.error("ERR invalid FPHA type");
  }
  assign_one(call, options, module_event("json.set"));
}

constexpr ArgSpec kSetConditions[] = {word_arg("nx", "NX"), word_arg("xx", "XX")};
constexpr ArgSpec kSetArgs[] = {key_arg(), kPathArg, text_arg("value"),
                                optional(one_of("condition", kSetConditions)),
                                optional(text_arg("type", "FPHA"))};
constexpr CommandSpec kSet{
    .name = "JSON.SET",
    .summary = "Creates a document, replaces the values at a path, or adds a member.",
    .complexity = kPerByte,
    .since = "1.0.0",
    .group = Group::kModule,
    .arity = at_least(4),
    .flags = flag::kWrite | flag::kDenyOom,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kUpdate)},
    .args = kSetArgs,
    .handler = json_set,
};

void json_merge(Call& call) {
  if (call.size() > 4) return call.reply.error(errors::kSyntax);
  assign_one(call, {.merges = true}, module_event("json.merge"));
}

constexpr ArgSpec kAssignmentArgs[] = {key_arg(), kPathArg, text_arg("value")};
constexpr CommandSpec kMerge{
    .name = "JSON.MERGE",
    .summary = "Applies a merge patch (RFC 7396) to the values at a path.",
    .complexity = kPerByte,
    .since = "2.6.0",
    .group = Group::kModule,
    .arity = at_least(4),
    .flags = flag::kWrite | flag::kDenyOom,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kUpdate)},
    .args = kAssignmentArgs,
    .handler = json_merge,
};

// All paths are resolved before the first write. A write is skipped if an earlier one has removed its parent.
void json_mset(Call& call) {
  if (call.size() % 3 != 1) return call.reply.error(errors::wrong_arity(call.command.name));
  struct KeyWrites {
    std::size_t count = 0;
    std::size_t added_text = 0;
  };
  std::map<std::string_view, KeyWrites> keys;
  for (std::size_t i = 1; i < call.size(); i += 3) ++keys[call.arg(i)].count;
  Query query(call);
  std::vector<Assignment> assignments;
  assignments.reserve(call.size() / 3);
  std::size_t bytes = 0;
  for (std::size_t i = 1; i < call.size(); i += 3) {
    KeyWrites& writes = keys[call.arg(i)];
    if (!assignments.emplace_back(i, SetOptions{})
             .prepare(query, writes.count > 1 ? &writes.added_text : nullptr))
      return;
    bytes += assignments.back().repeated_bytes();
  }
  if (!has_room_for_copies(call, bytes)) return;
  const EffectUnit unit(call);
  for (Assignment& assignment : assignments) assignment.apply(call, module_event("json.mset"));
  call.reply.ok();
}

constexpr ArgSpec kMsetArgs[] = {multiple(block_arg("triplet", kAssignmentArgs))};
constexpr CommandSpec kMset{
    .name = "JSON.MSET",
    .summary = "Sets values in several documents atomically.",
    .complexity = kPerByte,
    .since = "2.6.0",
    .group = Group::kModule,
    .arity = at_least(4),
    .flags = flag::kWrite | flag::kDenyOom,
    .keys = {keys_from(1, -1, 3, key_use::kReadWrite | key_use::kAccess | key_use::kUpdate)},
    .args = kMsetArgs,
    .handler = json_mset,
};

}  // namespace

SpecList set_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kSet, &kMerge, &kMset};
  return kSpecs;
}

}  // namespace skein::json
