#include <skein/modules/json/value.h>

#include <algorithm>

#include "node.h"

namespace skein::json {

Value Value::of_string(std::string_view text) {
  const bool is_plain = std::ranges::none_of(text, [](char c) { return needs_escape(c); });
  return of(is_plain ? Form::kPlainString : Form::kEscapedString, text);
}

Kind Value::kind() const {
  switch (form) {
    case Form::kNull: return Kind::kNull;
    case Form::kFalse:
    case Form::kTrue: return Kind::kBoolean;
    case Form::kInteger:
    case Form::kUnsigned:
    case Form::kReal: return Kind::kNumber;
    case Form::kPlainString:
    case Form::kEscapedString: return Kind::kString;
    case Form::kFloats:
    case Form::kDoubles:
    case Form::kArray: return Kind::kArray;
    case Form::kObject: return Kind::kObject;
    case Form::kNode: break;
  }
  return node().is_object ? Kind::kObject : Kind::kArray;
}

Integer Value::integer() const {
  const std::uint64_t bits = load_unsigned(data, size);
  if (form == Form::kUnsigned || size == 0) return bits;
  const std::size_t unused = 64 - 8 * size;
  return static_cast<std::int64_t>(bits << unused) >> unused;
}

double Value::real() const {
  if (form != Form::kReal) return static_cast<double>(integer());
  return size == sizeof(float) ? load_as<float>(data) : load_as<double>(data);
}

std::size_t Value::count() const {
  if (form == Form::kNode) return node().runs.children();
  if (const std::size_t width = element_size(form); width != 0) return size / width;
  std::size_t values = 0;
  for (const char* at = data; at != end(); at = unpack(at).end()) ++values;
  return form == Form::kObject ? values / 2 : values;
}

std::optional<Child> Value::child(std::size_t position) const {
  const Children found = children(position);
  if (found == Children::end()) return std::nullopt;
  return *found;
}

std::optional<Child> Value::member(std::string_view name) const {
  if (form == Form::kNode) {
    std::optional<Child> found;
    const bool exists = node().names.find(name, [&](std::size_t position) {
      found = child(position);
      return found->name.bytes() == name;
    });
    return exists ? found : std::nullopt;
  }
  for (const Child& candidate : children()) {
    if (candidate.name.bytes() == name) return candidate;
  }
  return std::nullopt;
}

void Children::seek(const Value& container, std::size_t position) {
  child_.position = position;
  if (container.form != Form::kNode) return enter(drop_children(container, position));
  const RunList& runs = container.node().runs;
  if (position >= runs.children()) return;
  node_ = &container.node();
  run_ = runs.find(position);
  const Value run = runs[run_].view();
  const std::size_t skipped = position - runs.first_of(run_);
  // Each header's address depends on the previous header, so without this the cache misses would not overlap.
  if (skipped > 0 && element_size(run.form) == 0) {
    const std::size_t estimate = run.size * (skipped + 1) / runs[run_].count;
    for (std::size_t at = 0; at < estimate; at += kCacheLine) __builtin_prefetch(run.data + at);
  }
  enter(drop_children(run, skipped));
}

bool Children::enter_next_run() {
  if (++run_ == node_->runs.size()) return false;
  enter(node_->runs[run_].view());
  return true;
}

void Children::follow_reference() { child_.value = node_[load_as<NodeReference>(child_.value.data)].view(); }

Value drop_children(const Value& packed, std::size_t count) {
  count = std::min(count, packed.size);
  const char* at = packed.data;
  if (const std::size_t width = element_size(packed.form); width != 0) {
    at += std::min(packed.size, count * width);
  } else {
    if (packed.form == Form::kObject) count *= 2;
    for (; count > 0 && at != packed.end(); --count) at = Value::unpack(at).end();
  }
  return Value::of(packed.form, {at, packed.end()});
}

Value take_children(const Value& packed, std::size_t count) {
  return {packed.data, packed.size - drop_children(packed, count).size, packed.form};
}

}  // namespace skein::json
