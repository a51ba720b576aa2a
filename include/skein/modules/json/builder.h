// Writes JSON values in the packed form.
#pragma once

#include <skein/modules/json/buffer.h>
#include <skein/modules/json/value.h>

namespace skein::json {

class Builder {
 public:
  // Returns the first value, which must be complete. The view is valid until something is added.
  [[nodiscard]] Value value() const { return Value::unpack(out_.view().data()); }
  [[nodiscard]] std::string_view bytes() const { return out_.view(); }
  // Discards what was added since bytes() had this size.
  void truncate(std::size_t size) { out_.truncate(size); }
  void reserve(std::size_t bytes) { out_.spare(bytes); }

  // Adds a copy of a value in either form. The name of a member is added as a string, before its value.
  void add(const Value& value);
  [[gnu::always_inline]] void add(Form form, std::string_view payload = "") {
    char* const at = write_header(out_.spare(kMaxHeader + payload.size()), form, payload.size());
    copy_short(at, payload);
    out_.end_at(at + payload.size());
  }
  void add(const Child& child);
  // An integer that fits neither int64 nor uint64 becomes a double.
  void add_integer(Integer value);
  // The value must be finite.
  void add_real(double value);

  // Starts a container. Pass the result to one of the next two functions after adding the children.
  [[nodiscard]] std::size_t open();
  void close_array(std::size_t start);
  // A repeated name keeps its first position and its last value.
  void close_object(std::size_t start);

 private:
  static constexpr std::size_t kUsualHeader = 2;

  [[nodiscard]] Value opened_at(std::size_t start, Form form) const {
    return Value::of(form, out_.view().substr(start + kUsualHeader));
  }
  void add_node(const Value& node);
  void replace_payload(std::size_t start, std::string_view payload);
  void close(std::size_t start, Form form);

  Buffer out_;
};

// Appends the children of a packed container as the payload of a container of `form`, which must be able to
// hold them.
void append_children(Buffer& out, Form form, const Value& packed);

}  // namespace skein::json
