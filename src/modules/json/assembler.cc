#include "assembler.h"

namespace skein::json {

void Assembler::Blocks::append(const Value& piece) {
  constexpr std::size_t kBlockSize = 256UL * 1024;
  form = std::max(form, piece.form);
  for (std::string_view rest = piece.bytes(); !rest.empty();) {
    if (size % kBlockSize == 0) blocks.emplace_back().set_capacity(std::min(size + rest.size(), kBlockSize));
    const std::string_view part = rest.substr(0, kBlockSize - size % kBlockSize);
    blocks.back().append(part);
    size += part.size();
    rest.remove_prefix(part.size());
  }
}

char* Assembler::Blocks::write(char* at) const {
  at = write_header(at, form, size);
  for (const Buffer& block : blocks) at += block.view().copy(at, block.size());
  return at;
}

// The tables of nodes, runs and names double when they are full, and a name is copied when its value ends.
std::size_t Assembler::memory_to_add(std::size_t children) const {
  std::size_t bytes = tree_ ? 2 * tree_->node_count() * sizeof(Node) : 0;
  for (const Container& container : open_) {
    const Node& node = tree_->view(container.id).node();
    bytes = std::max({bytes, 2 * node.runs.size() * sizeof(Run), node.names.memory_to_add(children),
                      container.name ? container.name->size : 0});
  }
  return bytes;
}

void Assembler::open(bool is_object) {
  const Value empty = Value::of(is_object ? Form::kObject : Form::kArray);
  if (open_.empty()) tree_ = std::make_unique<Tree>(empty, layout_.hash_seed, layout_.run_bytes);
  open_.push_back({open_.empty() ? 0 : tree_->add_node(open_.back().id, empty)});
}

void Assembler::close() {
  const Tree::NodeId id = open_.back().id;
  open_.pop_back();
  if (tree_->view(id).size <= (open_.empty() ? layout_.packed_bytes : layout_.run_bytes)) {
    Builder packed;
    packed.add(tree_->view(id));
    open_.empty() ? tree_.reset() : tree_->free_node(id);
    return add(packed.value());
  }
  tree_->shrink_to_fit(id);
  if (open_.empty()) return;
  const auto reference = static_cast<NodeReference>(id - open_.back().id);
  add({reinterpret_cast<const char*>(&reference), sizeof reference, Form::kNode});
}

void Assembler::add_children(const Value& packed) {
  const Tree::NodeId id = open_.back().id;
  const char* added = packed.data;
  const auto append_until = [&](const char* end) {
    if (end != added) tree_->splice(id, tree_->view(id).count(), 0, Value::of(packed.form, {added, end}));
  };
  if (packed.is_object()) {
    for (const Child& member : packed.children()) {
      const auto old = tree_->view(id).member(member.name.bytes());
      if (!old) continue;
      // A repeated name keeps its first position and its last value.
      const char* const start = member.name.data - header_size(member.name.form, member.name.size);
      append_until(start);
      added = member.value.end();
      tree_->splice(id, old->position, 1, Value::of(Form::kObject, {start, added}));
    }
  }
  append_until(packed.end());
}

void Assembler::add(const Value& packed) {
  if (packed.form == Form::kReal && depth() > 0 && !is_in_object())
    return add_children(
        Value::of(packed.size == sizeof(float) ? Form::kFloats : Form::kDoubles, packed.bytes()));
  Blocks value{packed.form};
  value.append(packed);
  add_child(value);
}

void Assembler::end_string() {
  if (!expects_name()) return add_child(std::exchange(string_, {}));
  open_.back().name = std::exchange(string_, {});
}

void Assembler::add_child(const Blocks& value) {
  if (open_.empty()) {
    packed_root_.reallocate(value.packed_size(), 0);
    value.write(packed_root_.data());
    return;
  }
  const auto name = std::exchange(open_.back().name, std::nullopt);
  Run child{.count = 1, .form = name ? Form::kObject : Form::kArray};
  child.bytes.set_capacity((name ? name->packed_size() : 0) + value.packed_size());
  child.bytes.end_at(value.write(name ? name->write(child.bytes.data()) : child.bytes.data()));
  tree_->put(open_.back().id, std::move(child));
}

Entry* Assembler::store(std::string_view key, Entry* entry) {
  if (tree_) return store_tree(key, entry, std::move(tree_));
  const std::string_view bytes(std::as_const(packed_root_).data(), root().end());
  return store_packed(key, entry, bytes, std::move(packed_root_));
}

}  // namespace skein::json
