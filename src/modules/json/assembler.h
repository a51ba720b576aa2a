// Builds a stored document from its parts, which arrive in document order.
#pragma once

#include <skein/modules/json/document.h>

#include "tree.h"

namespace skein::json {

class Assembler {
 public:
  explicit Assembler(const Layout& layout) : layout_(layout) {}

  // Returns the number of open containers.
  [[nodiscard]] std::size_t depth() const { return open_.size(); }
  [[nodiscard]] bool is_in_object() const { return depth() > 0 && tree_->view(open_.back().id).is_object(); }
  // Returns whether the next string is the name of a member.
  [[nodiscard]] bool expects_name() const { return is_in_object() && !open_.back().name; }
  // These return the largest allocation for adding this many children, and for end_string().
  [[nodiscard]] std::size_t memory_to_add(std::size_t children) const;
  [[nodiscard]] std::size_t memory_to_end_string() const {
    return string_.size + (depth() > 0 && open_.back().name ? open_.back().name->size : 0);
  }

  void open(bool is_object);
  void close();
  // Adds the children of a packed container to the open container, which must be of the same kind. Their
  // names must differ from each other.
  void add_children(const Value& packed);
  void add(const Value& packed);
  // These add a name or a string in pieces.
  void extend_string(const Value& piece) { string_.append(piece); }
  void end_string();

  // These require that the root is complete.
  [[nodiscard]] Value root() const { return tree_ ? tree_->view() : Value::unpack(packed_root_.data()); }
  [[nodiscard]] Entry* store(std::string_view key, Entry* entry);

 private:
  // A packed value whose payload is kept in blocks, so that it is not copied as it grows.
  struct Blocks {
    void append(const Value& piece);
    [[nodiscard]] std::size_t packed_size() const { return header_size(form, size) + size; }
    // Writes the value, and returns its end.
    char* write(char* at) const;

    Form form = Form::kPlainString;
    std::size_t size = 0;
    std::vector<Buffer> blocks{};
  };
  struct Container {
    Tree::NodeId id = 0;
    std::optional<Blocks> name{};  // The name of the member whose value is being read.
  };

  void add_child(const Blocks& value);

  Layout layout_;
  std::unique_ptr<Tree> tree_;
  OwnedBytes packed_root_;
  std::vector<Container> open_;
  Blocks string_;
};

}  // namespace skein::json
