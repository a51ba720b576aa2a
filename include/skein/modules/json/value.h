// A read-only view of a JSON value in either the packed or the tree form. It is valid until its document
// changes.
#pragma once

#include <cstdint>
#include <iterator>
#include <optional>
#include <string_view>

#include <skein/modules/json/packed.h>

namespace skein::json {

// The most containers that may be nested. Valkey allows one more than Redis, and its data must load.
inline constexpr std::size_t kMaxDepth = 127;
inline constexpr std::size_t kMaxLoadedDepth = 128;

// Holds every int64 and every uint64.
using Integer = __int128_t;

enum class Kind : std::uint8_t { kNull, kBoolean, kNumber, kString, kArray, kObject };

struct Child;
class Children;
struct Node;

struct Value {
  const char* data = nullptr;  // The payload, or the Node.
  std::size_t size = 0;  // The size of the payload. For a node, that of all packed data in and below it.
  Form form = Form::kNull;

  [[nodiscard]] static Value unpack(const char* header) {
    const TagTable::Tag tag = kTagTable.tags[static_cast<std::uint8_t>(*header)];
    if (tag.size_bytes == 0) [[likely]]
      return {header + 1, tag.size, tag.form};
    return {header + 1 + tag.size_bytes, load_unsigned(header + 1, tag.size_bytes), tag.form};
  }
  [[nodiscard]] static Value of(Form form, std::string_view payload = "") {
    return {payload.data(), payload.size(), form};
  }
  [[nodiscard]] static Value of_string(std::string_view text);

  [[nodiscard]] Kind kind() const;
  [[nodiscard]] bool is_container() const { return form >= Form::kFloats; }
  [[nodiscard]] bool is_integer() const { return form == Form::kInteger || form == Form::kUnsigned; }
  [[nodiscard]] bool is_array() const { return kind() == Kind::kArray; }
  [[nodiscard]] bool is_object() const { return kind() == Kind::kObject; }

  [[nodiscard]] Integer integer() const;
  // Also converts an integer.
  [[nodiscard]] double real() const;
  // The payload, which for a string is its unescaped text.
  [[nodiscard]] std::string_view bytes() const { return {data, size}; }
  [[nodiscard]] const char* end() const { return data + size; }
  [[nodiscard]] const Node& node() const { return *reinterpret_cast<const Node*>(data); }

  // The remaining functions require a container.
  [[nodiscard]] bool empty() const { return size == 0; }
  [[nodiscard]] std::size_t count() const;
  [[nodiscard]] Children children(std::size_t from = 0) const;
  [[nodiscard]] std::optional<Child> child(std::size_t position) const;
  // Requires an object.
  [[nodiscard]] std::optional<Child> member(std::string_view name) const;
};

// An element of an array, or a member of an object.
struct Child {
  Value name;  // Null for an element.
  Value value;
  std::size_t position = 0;

  [[nodiscard]] bool is_member() const { return name.form != Form::kNull; }
};

// Iterates over the children of a container. It is its own range.
class Children {
 public:
  Children(const Value& container, std::size_t from) {
    if (container.form == Form::kNode || from != 0) {
      seek(container, from);
    } else {
      enter(container);
    }
    read();
  }

  [[nodiscard]] Children begin() const { return *this; }
  [[nodiscard]] static std::default_sentinel_t end() { return {}; }
  bool operator==(std::default_sentinel_t) const { return is_done_; }
  const Child& operator*() const { return child_; }
  [[gnu::always_inline]] void operator++() {
    ++child_.position;
    read();
  }

 private:
  void enter(const Value& packed) {
    at_ = packed.data;
    end_ = packed.end();
    form_ = packed.form;
  }
  [[gnu::always_inline]] void read() {
    is_done_ = at_ == end_ && (node_ == nullptr || !enter_next_run());
    if (is_done_) return;
    if (form_ == Form::kObject) {
      child_.name = Value::unpack(at_);
      at_ = child_.name.end();
    }
    child_.value = form_ >= Form::kArray ? Value::unpack(at_) : Value{at_, element_size(form_), Form::kReal};
    at_ = child_.value.end();
    if (child_.value.form == Form::kNode) follow_reference();
  }
  void seek(const Value& container, std::size_t position);
  bool enter_next_run();
  void follow_reference();

  Child child_;
  const char* at_ = nullptr;
  const char* end_ = nullptr;
  const Node* node_ = nullptr;
  std::size_t run_ = 0;
  Form form_ = Form::kArray;
  bool is_done_ = false;
};

inline Children Value::children(std::size_t from) const { return {*this, from}; }

// These return a packed container without its first `count` children, and with only those.
[[nodiscard]] Value drop_children(const Value& packed, std::size_t count);
[[nodiscard]] Value take_children(const Value& packed, std::size_t count);

[[nodiscard]] inline bool needs_escape(char c) {
  return static_cast<std::uint8_t>(c) < 0x20 || c == '"' || c == '\\';
}

}  // namespace skein::json
