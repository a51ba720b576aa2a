#include <skein/modules/json/builder.h>

#include <algorithm>
#include <cfloat>
#include <cmath>
#include <vector>

#include <skein/base/hash.h>

namespace skein::json {

namespace {

template <typename T>
void append_raw(Buffer& out, T value) {
  char* const at = out.spare(sizeof value);
  std::memcpy(at, &value, sizeof value);
  out.end_at(at + sizeof value);
}

Form narrowest_form(const Value& array) {
  Form form = array.empty() ? Form::kArray : Form::kFloats;
  for (const char* at = array.data; at != array.end();) {
    const Value element = Value::unpack(at);
    if (element.form != Form::kReal) return Form::kArray;
    if (element.size == sizeof(double)) form = Form::kDoubles;
    at = element.end();
  }
  return form;
}

const char* end_of_member(const char* member) { return Value::unpack(Value::unpack(member).end()).end(); }

// Returns false if the object is small and its names are distinct, which is the usual case.
bool may_repeat_names(const Value& object) {
  std::array<const char*, 32> members;
  std::size_t count = 0;
  std::uint64_t seen = 0;
  for (const char* at = object.data; at != object.end();) {
    if (count == members.size()) return true;
    const std::string_view name = Value::unpack(at).bytes();
    const std::uint64_t bit =
        name.empty() ? 1 : 1ULL << (name.size() * 11 + name.front() * 5 + name.back()) % 64;
    for (std::size_t i = 0; (seen & bit) != 0 && i < count; ++i) {
      if (Value::unpack(members[i]).bytes() == name) return true;
    }
    seen |= bit;
    members[count++] = std::exchange(at, Value::unpack(name.data() + name.size()).end());
  }
  return false;
}

// Returns the payload without repeated names, or nothing if it has none. Sorting keeps the time at O(N log N)
// even if a client chooses names with equal hashes.
std::optional<Buffer> without_repeated_names(const Value& object) {
  struct Member {
    std::uint64_t hash;
    std::size_t position;
  };
  std::vector<const char*> members;
  std::vector<Member> sorted;
  for (const char* at = object.data; at != object.end(); at = end_of_member(at)) {
    sorted.push_back({digest_of_bytes(Value::unpack(at).bytes()), members.size()});
    members.push_back(at);
  }
  const auto order = [&](const Member& a, const Member& b) {
    if (a.hash != b.hash) return a.hash <=> b.hash;
    return Value::unpack(members[a.position]).bytes() <=> Value::unpack(members[b.position]).bytes();
  };
  std::sort(sorted.begin(), sorted.end(), [&](const Member& a, const Member& b) {
    const auto by_name = order(a, b);
    return by_name != 0 ? by_name < 0 : a.position < b.position;
  });
  bool has_repeats = false;
  for (std::size_t i = sorted.size() - 1; i > 0; --i) {
    if (order(sorted[i - 1], sorted[i]) != 0) continue;
    members[sorted[i - 1].position] = std::exchange(members[sorted[i].position], nullptr);
    has_repeats = true;
  }
  if (!has_repeats) return std::nullopt;
  Buffer payload;
  for (const char* member : members) {
    if (member != nullptr) payload.append({member, end_of_member(member)});
  }
  return payload;
}

}  // namespace

void Builder::add(const Value& value) {
  value.form == Form::kNode ? add_node(value) : add(value.form, value.bytes());
}

void Builder::add(const Child& child) {
  if (child.is_member()) add(child.name);
  add(child.value);
}

void Builder::add_node(const Value& node) {
  const std::size_t start = open();
  for (const Child& child : node.children()) add(child);
  node.is_object() ? close(start, Form::kObject) : close_array(start);
}

void Builder::add_integer(Integer value) {
  if (value < INT64_MIN || value > UINT64_MAX) return add_real(static_cast<double>(value));
  const auto bits = static_cast<std::uint64_t>(value);
  const bool is_unsigned = value > INT64_MAX;
  const std::size_t size = is_unsigned  ? 8
                           : value == 0 ? 0
                                        : std::bit_width(value < 0 ? ~bits : bits) / 8 + 1;
  char* const at = write_header(out_.spare(kMaxHeader + sizeof bits),
                                is_unsigned ? Form::kUnsigned : Form::kInteger, size);
  std::memcpy(at, &bits, sizeof bits);
  out_.end_at(at + size);
}

void Builder::add_real(double value) {
  const bool is_float = std::abs(value) <= FLT_MAX && static_cast<float>(value) == value;
  out_.end_at(write_header(out_.spare(kMaxHeader), Form::kReal, is_float ? sizeof(float) : sizeof(double)));
  is_float ? append_raw(out_, static_cast<float>(value)) : append_raw(out_, value);
}

std::size_t Builder::open() {
  const std::size_t start = out_.size();
  out_.end_at(out_.spare(kUsualHeader) + kUsualHeader);
  return start;
}

void Builder::close_array(std::size_t start) {
  const Value array = opened_at(start, Form::kArray);
  const Form form = narrowest_form(array);
  if (form != Form::kArray) {
    Buffer payload;
    payload.spare(array.size);
    append_children(payload, form, array);
    replace_payload(start, payload.view());
  }
  close(start, form);
}

void Builder::close_object(std::size_t start) {
  const Value object = opened_at(start, Form::kObject);
  if (may_repeat_names(object)) {
    if (const auto payload = without_repeated_names(object)) replace_payload(start, payload->view());
  }
  close(start, Form::kObject);
}

void Builder::replace_payload(std::size_t start, std::string_view payload) {
  out_.truncate(start + kUsualHeader);
  out_.append(payload);
}

void Builder::close(std::size_t start, Form form) {
  const std::size_t size = out_.size() - start - kUsualHeader;
  const std::size_t header = header_size(form, size);
  out_.spare(kMaxHeader);
  char* const at = out_.data() + start;
  if (header != kUsualHeader) std::memmove(at + header, at + kUsualHeader, size);
  out_.end_at(write_header(at, form, size) + size);
}

void append_children(Buffer& out, Form form, const Value& packed) {
  if (form == packed.form) return out.append(packed.bytes());
  for (const Child& child : packed.children()) {
    if (form == Form::kArray) out.end_at(write_header(out.spare(kMaxHeader), Form::kReal, child.value.size));
    form == Form::kDoubles ? append_raw(out, child.value.real()) : out.append(child.value.bytes());
  }
}

}  // namespace skein::json
