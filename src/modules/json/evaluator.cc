#include <skein/modules/json/evaluator.h>

#include <compare>
#include <unordered_map>

namespace skein::json {

namespace {

// The cost of finding a child in a node, which scans a part of one run.
constexpr std::size_t kNodeLookupSteps = 16;
// Each filter can start again at the root, so the depth of the document alone does not protect the stack.
constexpr std::size_t kMaxWalkDepth = 3 * kMaxLoadedDepth;

// Returns the cost of skipping `children` children of a container.
std::size_t skipping_steps(const Value& container, std::size_t children) {
  if (container.form == Form::kNode) return kNodeLookupSteps;
  return element_size(container.form) != 0 ? 1 : 1 + children / 2;
}

}  // namespace

// A value that is being visited. The visits of its ancestors are further up the stack.
struct Evaluator::Visit {
  const Child& child;
  const Visit* parent = nullptr;
  mutable AddressId id = 0;  // Assigned once there is a match at or below this value.
};

// A reference to a function that takes each match, and returns whether to continue. It does not allocate.
class Evaluator::OnMatch {
 public:
  template <typename Function>
  OnMatch(const Function& function)
      : function_(&function),
        call_([](const void* f, const Visit& at) -> bool { return (*static_cast<const Function*>(f))(at); }) {
  }
  bool operator()(const Visit& at) const { return call_(function_, at); }

 private:
  const void* function_;
  bool (*call_)(const void*, const Visit&);
};

// Assigns address IDs to visits.
class Evaluator::AddressBook {
 public:
  AddressBook(Targets& targets, Selectors selectors)
      : targets_(targets), may_revisit_(std::ranges::any_of(selectors, [](const Selector& s) {
          return s.is_recursive || s.is_union();
        })) {}

  AddressId id_of(const Visit& at) {
    if (at.parent == nullptr || at.id != 0) return at.id;
    const AddressId parent = id_of(*at.parent);
    AddressId& id = may_revisit_ ? known_[std::uint64_t{parent} << 32 | at.child.position] : at.id;
    if (id == 0)
      id = targets_.add_address(parent, at.child.is_member() ? Step{at.child.name.bytes()}
                                                             : Step{.index = at.child.position});
    return at.id = id;
  }

 private:
  Targets& targets_;
  bool may_revisit_;
  std::unordered_map<std::uint64_t, AddressId> known_;
};

std::vector<Value> Evaluator::find(Selectors selectors, bool only_first) {
  std::vector<Value> values;
  walk(selectors, {{.value = root_}}, [&](const Visit& at) {
    values.push_back(at.child.value);
    return may_keep_match(sizeof(Value)) && !only_first;
  });
  return values;
}

Targets Evaluator::find_targets(Selectors selectors) {
  Targets targets;
  AddressBook addresses(targets, selectors);
  walk(selectors, {{.value = root_}}, [&](const Visit& at) {
    // Editing a target looks up every name in its address again.
    std::size_t name_bytes = 0;
    for (const Visit* step = &at; step != nullptr; step = step->parent) name_bytes += step->child.name.size;
    budget.spend(name_bytes / Budget::kBytesPerStep);
    const std::size_t before = targets.memory();
    targets.list.push_back(
        {at.child.value, addresses.id_of(at), static_cast<std::uint32_t>(targets.list.size())});
    return may_keep_match(targets.memory() - before);
  });
  return targets;
}

// The list of matches can take many times the memory of the document.
bool Evaluator::may_keep_match(std::size_t bytes) {
  kept_memory_ += bytes;
  if (kept_memory_ > checked_memory_ && budget.is_limited()) {
    checked_memory_ = kept_memory_ + kept_memory_ / 2;
    if (!can_allocate(4 * kept_memory_))
      return budget.fail("OOM not enough memory for the matches of this JSON path");
  }
  return budget.count_match();
}

bool Evaluator::walk(Selectors selectors, const Visit& at, const OnMatch& on_match) {
  if (!budget.spend(1)) return false;
  if (selectors.empty()) return on_match(at);
  const Value& value = at.child.value;
  if (!value.is_container()) return true;
  if (depth_ == kMaxWalkDepth) return budget.fail(kPathTooExpensive);
  ++depth_;
  bool continues = select(selectors, at, on_match);
  if (selectors[0].is_recursive && element_size(value.form) == 0) {
    for (Children child = value.children(); continues && child != Children::end(); ++child)
      continues = walk(selectors, {*child, &at}, on_match);
  }
  --depth_;
  return continues;
}

// Applies the first selector to a container, and the others to the selected children.
bool Evaluator::select(Selectors selectors, const Visit& at, const OnMatch& on_match) {
  const Selector& selector = selectors[0];
  const Value& value = at.child.value;
  if (selector.type == Selector::Type::kIndexes || selector.type == Selector::Type::kSlice)
    return !value.is_array() || select_elements(selectors, at, on_match);
  if (selector.type == Selector::Type::kNames) {
    if (!value.is_object()) return true;
    for (const std::string& name : selector.names) {
      const auto child = member(value, name);
      if (!(child ? walk(selectors.subspan(1), {*child, &at}, on_match) : budget.spend(1))) return false;
    }
    return true;
  }
  for (const Child& child : value.children()) {
    const bool is_selected = selector.filter == nullptr || holds(*selector.filter, child.value);
    if (!(is_selected ? walk(selectors.subspan(1), {child, &at}, on_match) : budget.spend(1))) return false;
  }
  return true;
}

bool Evaluator::select_elements(Selectors selectors, const Visit& at, const OnMatch& on_match) {
  const std::vector<std::int64_t>& numbers = selectors[0].numbers;
  const Value& array = at.child.value;
  const std::size_t count = array.count();
  if (!budget.spend(skipping_steps(array, count))) return false;
  if (selectors[0].type == Selector::Type::kIndexes) {
    for (const std::int64_t index : numbers) {
      const std::size_t position = clamp_index(index, count);
      if (!budget.spend(skipping_steps(array, position))) return false;
      if (position < count && !walk(selectors.subspan(1), {*array.children(position), &at}, on_match))
        return false;
    }
    return true;
  }
  const std::size_t start = clamp_index(numbers[0], count);
  const std::size_t end = clamp_index(numbers[1], count);
  for (const Child& child : array.children(start)) {
    if (child.position >= end) break;
    const bool is_selected = (child.position - start) % static_cast<std::size_t>(numbers[2]) == 0;
    if (!(is_selected ? walk(selectors.subspan(1), {child, &at}, on_match) : budget.spend(1))) return false;
  }
  return true;
}

std::optional<Child> Evaluator::member(const Value& object, std::string_view name) {
  auto child = object.member(name);
  budget.spend(skipping_steps(object, 2 * (child ? child->position : object.count())) +
               name.size() / Budget::kBytesPerStep);
  return child;
}

bool Evaluator::walk_operand(const Operand& operand, const Value& current, const OnMatch& on_match) {
  const Value start = operand.type == Operand::Type::kLiteral ? Value::unpack(operand.literal.data())
                      : operand.type == Operand::Type::kRoot  ? root_
                                                              : current;
  return walk(operand.selectors, {{.value = start}}, on_match);
}

// A comparison holds if it does for any pair of its operands' matches. `!=` is the negation of `==`.
bool Evaluator::holds(const Condition& condition, const Value& current) {
  using Type = Condition::Type;
  if (condition.type == Type::kAny || condition.type == Type::kAll) {
    const bool decisive = condition.type == Type::kAny;
    for (const Condition& part : condition.parts) {
      if (holds(part, current) == decisive) return decisive;
    }
    return !decisive;
  }
  const bool is_negated = condition.type == Type::kNotEqual;
  const bool found_none = walk_operand(condition.left, current, [&](const Visit& left) {
    return condition.type != Type::kExists && walk_operand(condition.right, current, [&](const Visit& right) {
             return !compare(is_negated ? Type::kEqual : condition.type, left.child.value, right.child.value);
           });
  });
  return found_none == is_negated;
}

bool Evaluator::compare(Condition::Type type, const Value& a, const Value& b) {
  using Type = Condition::Type;
  const Kind kind = a.kind();
  if (kind != b.kind()) return false;
  if (type == Type::kMatches) return kind == Kind::kString && regexes_.matches(a.bytes(), b.bytes(), budget);
  std::partial_ordering order = std::partial_ordering::unordered;
  if (a.is_integer() && b.is_integer()) {
    order = a.integer() <=> b.integer();
  } else if (kind == Kind::kNumber) {
    order = a.real() <=> b.real();
  } else if (kind == Kind::kString) {
    budget.spend(std::min(a.size, b.size) / Budget::kBytesPerStep);
    order = a.bytes() <=> b.bytes();
  } else if (equal(a, b)) {
    order = std::partial_ordering::equivalent;
  }
  switch (type) {
    case Type::kLess: return order < 0;
    case Type::kLessOrEqual: return order <= 0;
    case Type::kGreater: return order > 0;
    case Type::kGreaterOrEqual: return order >= 0;
    default: return order == 0;
  }
}

bool Evaluator::equal(const Value& a, const Value& b) {
  if (!budget.spend(1) || a.kind() != b.kind()) return false;
  if (a.form == Form::kReal && b.form == Form::kReal) return a.real() == b.real();
  // Every other scalar has only one packed form.
  if (!a.is_container())
    return a.form == b.form && a.size == b.size && budget.spend(a.size / Budget::kBytesPerStep) &&
           a.bytes() == b.bytes();
  Children other = b.children();
  for (const Child& child : a.children()) {
    if (other == Children::end() || !budget.spend(child.name.size / Budget::kBytesPerStep)) return false;
    const auto partner = child.name.bytes() == (*other).name.bytes() ? *other : member(b, child.name.bytes());
    if (!partner || !equal(child.value, partner->value)) return false;
    ++other;
  }
  return other == Children::end();
}

}  // namespace skein::json
