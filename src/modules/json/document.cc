#include <skein/modules/json/document.h>

#include <algorithm>

#include <skein/base/assert.h>
#include <skein/keyspace/packed_entry.h>
#include <skein/modules/json/printer.h>

#include "tree.h"

namespace skein::json {

namespace {

const Tree* tree_of(const Entry& entry) { return static_cast<const Tree*>(entry.object()); }
Tree* tree_of(Entry& entry) { return static_cast<Tree*>(entry.object()); }

std::optional<Child> child_at(const Value& parent, const Step& step) {
  if (parent.kind() != (step.is_member() ? Kind::kObject : Kind::kArray)) return std::nullopt;
  return step.is_member() ? parent.member(step.name) : parent.child(step.index);
}

// Returns a container with this one child.
Builder wrap_child(const Child& child) {
  Builder out;
  const std::size_t start = out.open();
  out.add(child);
  child.is_member() ? out.close_object(start) : out.close_array(start);
  return out;
}

// Includes the comma or bracket after the child.
std::size_t child_text_size(const Child& child) {
  return (child.is_member() ? text_size(child.name) + 1 : 0) + text_size(child.value) + 1;
}

// Adds the result of merging `patch` into something that is not an object.
void add_without_null_members(Builder& out, const Value& patch) {
  if (!patch.is_object()) return out.add(patch);
  const std::size_t start = out.open();
  for (const Child& member : patch.children()) {
    if (member.value.form == Form::kNull) continue;
    out.add(member.name);
    add_without_null_members(out, member.value);
  }
  out.close_object(start);
}

}  // namespace

Value root_of(const Entry& entry) {
  const Tree* const tree = tree_of(entry);
  return tree != nullptr ? tree->view() : Value::unpack(packed_bytes(entry).data());
}

std::size_t text_size(const Entry& entry) {
  const Tree* const tree = tree_of(entry);
  if (tree == nullptr) return text_size(root_of(entry));
  if (!tree->text_size) tree->text_size = text_size(tree->view());
  return *tree->text_size;
}

Entry* store_document(std::string_view key, Entry* entry, const Builder& document, const Layout& layout) {
  const Value root = document.value();
  if (!root.is_container() || document.bytes().size() <= layout.packed_bytes)
    return store_packed(key, entry, document.bytes(), {});
  return store_tree(key, entry, std::make_unique<Tree>(root, layout.hash_seed, layout.run_bytes));
}

Entry* store_packed(std::string_view key, Entry* entry, std::string_view bytes, OwnedBytes own) {
  return entry != nullptr ? Entry::assign(entry, kPackedJson, bytes, true, std::move(own))
                          : Entry::create(key, kPackedJson, bytes, std::nullopt, std::move(own));
}

Entry* store_tree(std::string_view key, Entry* entry, std::unique_ptr<Tree> tree) {
  return entry != nullptr ? Entry::assign_object(entry, kJsonTree, std::move(tree), true)
                          : Entry::create_object(key, kJsonTree, std::move(tree), std::nullopt);
}

std::optional<Value> Editor::find(Address address) const {
  Value value = root();
  for (const Step& step : address) {
    const auto child = child_at(value, step);
    if (!child) return std::nullopt;
    value = child->value;
  }
  return value;
}

bool Editor::set(Address address, const Value& value) {
  if (address.empty()) {
    replace_at(0, value);
    return true;
  }
  if (!descend(parent_of(address))) return false;
  const Value parent = trail_.back().value;
  if (const auto old = child_at(parent, address.back())) {
    if (overwrite(*old, value)) return true;
    splice_children(old->position, 1, wrap_child({old->name, value}).value());
    if (value.size < old->value.size) pack_small_nodes(parent_of(address));
    return true;
  }
  if (!parent.is_object() || !address.back().is_member()) return false;
  splice_children(parent.count(), 0, wrap_child({Value::of_string(address.back().name), value}).value());
  return true;
}

void Editor::erase(Address address) {
  if (!descend(address)) return;
  const std::size_t position = trail_.back().position;
  trail_.pop_back();
  const Value parent = trail_.back().value;
  const Value nothing = Value::of(Form::kArray);
  if (parent.is_array() || position + 1 == parent.count()) {
    splice_children(position, 1, nothing);
  } else if (parent.form == Form::kNode) {
    track_splice(position, 1, nothing);
    tree_of(*entry_)->erase_member(tree_of(*entry_)->id_of(parent), position);
  } else {
    track_splice(position, 1, nothing);
    const Value rest = drop_children(parent, position + 1);
    const std::size_t between = rest.count() - 1;
    replace_packed(
        {take_children(parent, position), drop_children(rest, between), take_children(rest, between)});
  }
  pack_small_nodes(parent_of(address));
}

void Editor::splice(Address array, std::size_t position, std::size_t removed, const Value& added) {
  const bool exists = descend(array);
  SKEIN_ASSERT(exists);
  splice_children(position, removed, added);
  if (removed > 0) pack_small_nodes(array);
}

void Editor::append(Address string, const Value& suffix) {
  const bool exists = descend(string);
  SKEIN_ASSERT(exists);
  const Value old = trail_.back().value;
  const Form form = std::max(old.form, suffix.form);
  const std::size_t size = old.size + suffix.size;
  const std::size_t header = header_size(form, size);
  // A long string is at the end of its allocation, and grows there.
  char* added = nullptr;
  if (old.size > layout_.run_bytes && header == header_size(old.form, old.size)) {
    if (string.empty()) {
      entry_ = Entry::resize(entry_, kPackedJson, header + size);
      added = entry_->mutable_bytes() + header + old.size;
    } else if (Tree* const tree = tree_of(*entry_)) {
      added = tree->extend(tree->id_of(trail_[string.size() - 1].value), trail_.back().position, suffix.size);
    }
  }
  if (added == nullptr) {
    Buffer joined(old.bytes());
    joined.append(suffix.bytes());
    set(string, Value::of(form, joined.view()));
    return;
  }
  write_header(added - old.size - header, form, size);
  std::memcpy(added, suffix.data, suffix.size);
  if (std::size_t* const total = tracked_text_size()) *total += text_size(suffix) - 2;
}

void Editor::merge(Address address, const Value& patch) {
  std::vector<Step> steps(address.begin(), address.end());
  merge_at(steps, patch);
}

void Editor::merge_at(std::vector<Step>& address, const Value& patch) {
  if (!patch.is_object() || !find(address).value_or(Value{}).is_object()) {
    Builder result;
    add_without_null_members(result, patch);
    set(address, result.value());
    return;
  }
  for (const Child& member : patch.children()) {
    address.push_back({member.name.bytes()});
    member.value.form == Form::kNull ? erase(address) : merge_at(address, member.value);
    address.pop_back();
  }
}

bool Editor::descend(Address address) {
  trail_.reserve(address.size() + 1);
  trail_.assign(1, {.value = root()});
  for (const Step& step : address) {
    const auto child = child_at(trail_.back().value, step);
    if (!child) return false;
    trail_.push_back(*child);
  }
  return true;
}

std::size_t* Editor::tracked_text_size() const {
  Tree* const tree = tree_of(*entry_);
  return tree != nullptr && tree->text_size ? &*tree->text_size : nullptr;
}

void Editor::track_splice(std::size_t position, std::size_t removed, const Value& added) {
  std::size_t* const total = tracked_text_size();
  if (total == nullptr) return;
  const Value& container = trail_.back().value;
  for (const Child& child : added.children()) *total += child_text_size(child);
  for (const Child& child : container.children(position)) {
    if (child.position == position + removed) break;
    *total -= child_text_size(child);
  }
  // In an empty container, no child accounts for the closing bracket.
  if (container.empty()) --*total;
  if (added.empty() && removed == container.count()) ++*total;
}

// Replaces a child of the container at the end of the trail in place, if its header stays the same.
bool Editor::overwrite(const Child& child, const Value& value) {
  const Value& old = child.value;
  if (old.form != value.form || old.size != value.size) return false;
  if (value.size == 0) return true;
  if (std::size_t* const total = tracked_text_size()) *total += text_size(value) - text_size(old);
  std::memcpy(writable_bytes(child), value.data, value.size);
  return true;
}

// Returns the address of the payload of a child of the container at the end of the trail.
char* Editor::writable_bytes(const Child& child) {
  Tree* const tree = tree_of(*entry_);
  if (tree == nullptr) return entry_->mutable_bytes() + (child.value.data - packed_bytes(*entry_).data());
  // The bytes belong to the innermost node of the trail.
  std::size_t level = trail_.size() - 1;
  std::size_t position = child.position;
  for (; trail_[level].value.form != Form::kNode; --level) position = trail_[level].position;
  return tree->writable_bytes(tree->id_of(trail_[level].value), position, child.value.data);
}

// Edits the container at the end of the trail.
void Editor::splice_children(std::size_t position, std::size_t removed, const Value& added) {
  track_splice(position, removed, added);
  const Value container = trail_.back().value;
  if (container.form == Form::kNode) {
    Tree& tree = *tree_of(*entry_);
    return tree.splice(tree.id_of(container), position, removed, added);
  }
  const Value rest = drop_children(container, position);
  replace_packed(
      {{container.data, container.size - rest.size, container.form}, added, drop_children(rest, removed)});
}

// Gives the packed container at the end of the trail the children of `parts`. This changes the headers of its
// packed ancestors, so the outermost of them is rewritten.
void Editor::replace_packed(std::initializer_list<Value> parts) {
  const std::size_t last = trail_.size() - 1;
  const Value old = trail_[last].value;
  Form form = old.is_object() ? Form::kObject : Form::kFloats;
  for (const Value& part : parts) form = part.empty() ? form : std::max(form, part.form);
  Buffer payload;
  for (const Value& part : parts) append_children(payload, form, part);

  const auto form_at = [&](std::size_t level) { return level == last ? form : trail_[level].value.form; };
  const auto start_of = [](const Value& value) { return value.data - header_size(value.form, value.size); };
  std::array<std::size_t, kMaxLoadedDepth> sizes;
  SKEIN_ASSERT(last < sizes.size());
  sizes[last] = payload.size();
  std::size_t top = last;
  for (; top > 0 && trail_[top - 1].value.form != Form::kNode; --top) {
    const Value& child = trail_[top].value;
    sizes[top - 1] = trail_[top - 1].value.size - (child.end() - start_of(child)) +
                     header_size(form_at(top), sizes[top]) + sizes[top];
  }
  if (top == last) return replace_at(top, Value::of(form, payload.view()));

  Buffer outer;
  outer.spare(sizes[top] + kMaxHeader);
  for (std::size_t level = top + 1; level <= last; ++level) {
    outer.append({trail_[level - 1].value.data, start_of(trail_[level].value)});
    outer.end_at(write_header(outer.spare(kMaxHeader), form_at(level), sizes[level]));
  }
  outer.append(payload.view());
  outer.append({old.end(), trail_[top].value.end()});
  replace_at(top, Value::of(form_at(top), outer.view()));
}

// Replaces the root, or a value in the trail whose parent is a node. `value` may point into the document.
void Editor::replace_at(std::size_t level, const Value& value) {
  if (level == 0) {
    Builder document;
    document.add(value);
    entry_ = store_document({}, entry_, document, layout_);
    return;
  }
  Tree& tree = *tree_of(*entry_);
  tree.splice(tree.id_of(trail_[level - 1].value), trail_[level].position, 1,
              wrap_child({trail_[level].name, value}).value());
}

void Editor::pack_small_nodes(Address address) {
  if (tree_of(*entry_) == nullptr) return;
  descend(address);
  for (std::size_t level = 0; level < trail_.size() && trail_[level].value.form == Form::kNode; ++level) {
    const Value node = trail_[level].value;
    if (node.size <= (level == 0 ? layout_.packed_bytes : layout_.run_bytes) / 2)
      return replace_at(level, node);
  }
}

}  // namespace skein::json
