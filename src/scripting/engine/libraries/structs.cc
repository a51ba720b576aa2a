// The `struct` Lua library, which packs and unpacks binary data according to a format string.
#include <algorithm>
#include <bit>
#include <cctype>
#include <climits>
#include <cstring>

#include "libraries.h"
#include "sandbox.h"
#include "stack.h"

namespace skein::lua {

namespace {

struct FormatField {
  enum class Kind : std::uint8_t { kSigned, kUnsigned, kFloat, kDouble, kPadding, kChars, kString, kControl };
  Kind kind = Kind::kControl;
  std::size_t size = 0;  // The size in bytes, or 0 for a variable-length field (`c0` or `s`).
};
using FieldKind = FormatField::Kind;

// Parses the format string, which is the first Lua argument, one field at a time.
class Format {
 public:
  explicit Format(lua_State* state)
      : state_(state), box_(Sandbox::of(state)), at_(check_text(state, 1).data()) {}

  [[nodiscard]] bool has_more() const { return *at_ != '\0'; }
  // Returns the next field. With `ignores_unknown`, unknown letters and digits are ignored, as struct.size
  // requires.
  FormatField next(bool ignores_unknown = false) {
    box_.spend(state_, 4);
    const char letter = *at_++;
    const FieldKind whole = letter >= 'a' ? FieldKind::kSigned : FieldKind::kUnsigned;
    switch (letter) {
      case 'b':
      case 'B': return {whole, 1};
      case 'h':
      case 'H': return {whole, 2};
      case 'l':
      case 'L':
      case 'T': return {whole, 8};
      case 'i':
      case 'I': return {whole, read_width()};
      case 'f': return {FieldKind::kFloat, sizeof(float)};
      case 'd': return {FieldKind::kDouble, sizeof(double)};
      case 'x': return {FieldKind::kPadding, 1};
      case 'c': return {FieldKind::kChars, read_count(1)};
      case 's': return {FieldKind::kString, 0};
      default: break;
    }
    if (!ignores_unknown || std::isalnum(static_cast<unsigned char>(letter)) == 0) take_control(letter);
    return {};
  }

  // Returns the number of padding bytes needed to align a field at `position`.
  [[nodiscard]] std::size_t padding(const FormatField& field, std::size_t position) const {
    if (field.size == 0 || field.kind == FieldKind::kChars) return 0;
    const std::size_t unit = std::min(field.size, alignment_);
    return (unit - (position & (unit - 1))) & (unit - 1);
  }
  // Returns the offset of a byte within the field in the current byte order. `rank` 0 is the least
  // significant byte.
  [[nodiscard]] std::size_t byte_offset(const FormatField& field, std::size_t rank) const {
    return is_big_endian_ ? field.size - 1 - rank : rank;
  }

 private:
  std::size_t read_count(std::size_t otherwise) {
    if (*at_ < '0' || *at_ > '9') return otherwise;
    std::size_t count = 0;
    for (; *at_ >= '0' && *at_ <= '9'; ++at_) {
      count = count * 10 + static_cast<std::size_t>(*at_ - '0');
      if (count > INT_MAX) raise(state_, "integral size overflow");
    }
    return count;
  }
  std::size_t read_width() {
    constexpr int kWidest = 32;
    const std::size_t width = read_count(4);
    if (width > kWidest)
      raise(state_, "integral size %d is larger than limit of %d", static_cast<int>(width), kWidest);
    return width;
  }
  void take_control(char letter) {
    if (letter == '<' || letter == '>') {
      is_big_endian_ = letter == '>';
    } else if (letter == '!') {
      alignment_ = read_count(alignof(double));
      if (!std::has_single_bit(alignment_))
        raise(state_, "alignment %d is not a power of 2", static_cast<int>(alignment_));
    } else if (letter != ' ') {
      luaL_argerror(state_, 1, lua_pushfstring(state_, "invalid format option '%c'", letter));
    }
  }

  lua_State* state_;
  Sandbox& box_;
  const char* at_;
  std::size_t alignment_ = 1;
  bool is_big_endian_ = false;
};

std::uint64_t bits_of(FieldKind kind, double number) {
  if (kind == FieldKind::kFloat) return std::bit_cast<std::uint32_t>(static_cast<float>(number));
  if (kind == FieldKind::kDouble) return std::bit_cast<std::uint64_t>(number);
  return to_uint64(number);
}

double number_of(const FormatField& field, std::uint64_t bits) {
  if (field.kind == FieldKind::kFloat) return std::bit_cast<float>(static_cast<std::uint32_t>(bits));
  if (field.kind == FieldKind::kDouble) return std::bit_cast<double>(bits);
  if (field.kind == FieldKind::kUnsigned || field.size == 0) return static_cast<double>(bits);
  const std::size_t unused = 64 - 8 * std::min(field.size, sizeof bits);
  return static_cast<double>(static_cast<std::int64_t>(bits << unused) >> unused);
}

int pack_struct(lua_State* state) {
  Format format(state);
  lua_pushnil(state);  // This makes the error for a missing argument say "got nil".
  Text text(state);
  for (int argument = 2; format.has_more();) {
    const FormatField field = format.next();
    for (std::size_t left = format.padding(field, text.view().size()); left > 0; --left) text.add('\0');
    if (field.kind == FieldKind::kPadding) {
      text.add('\0');
    } else if (field.kind == FieldKind::kChars || field.kind == FieldKind::kString) {
      const std::string_view bytes = check_text(state, argument++);
      luaL_argcheck(state, bytes.size() >= field.size, argument, "string too short");
      text.add(field.size == 0 ? bytes : bytes.substr(0, field.size));
      if (field.kind == FieldKind::kString) text.add('\0');
    } else if (field.kind != FieldKind::kControl) {
      std::uint64_t bits = bits_of(field.kind, luaL_checknumber(state, argument++));
      char* const bytes = text.extend(field.size);
      for (std::size_t i = 0; i < field.size; ++i, bits >>= 8)
        bytes[format.byte_offset(field, i)] = static_cast<char>(bits);
    }
  }
  text.push();
  return 1;
}

// Pops the previously unpacked value and returns it as the length of a `c0` field. The script does not
// receive that value.
std::size_t take_size(lua_State* state, int first_result) {
  if (lua_gettop(state) < first_result || lua_isnumber(state, -1) == 0)
    raise(state, "format 'c0' needs a previous size");
  const std::size_t size = to_uint64(lua_tonumber(state, -1));
  lua_pop(state, 1);
  return size;
}

// Implements struct.unpack, which returns the values followed by the position of the first unread byte.
int unpack_struct(lua_State* state) {
  Format format(state);
  const std::string_view data = check_text(state, 2);
  auto at = static_cast<std::size_t>(luaL_optinteger(state, 3, 1));
  luaL_argcheck(state, at-- > 0, 3, "offset must be 1 or greater");
  const int first_result = lua_gettop(state) + 1;
  const auto check_remaining = [&](std::size_t size) {
    luaL_argcheck(state, size <= data.size() && at <= data.size() - size, 2, "data string too short");
  };
  while (format.has_more()) {
    FormatField field = format.next();
    at += format.padding(field, at);
    check_remaining(field.size);
    luaL_checkstack(state, 2, "too many results");
    if (field.kind == FieldKind::kChars) {
      if (field.size == 0) check_remaining(field.size = take_size(state, first_result));
      push(state, data.substr(at, field.size));
    } else if (field.kind == FieldKind::kString) {
      const std::size_t end = data.find('\0', at);
      if (end == std::string_view::npos) raise(state, "unfinished string in data");
      push(state, data.substr(at, end - at));
      field.size = end - at + 1;
    } else if (field.kind != FieldKind::kControl && field.kind != FieldKind::kPadding) {
      std::uint64_t bits = 0;
      for (std::size_t i = 0; i < std::min(field.size, sizeof bits); ++i)
        bits |= std::uint64_t{static_cast<std::uint8_t>(data[at + format.byte_offset(field, i)])} << 8 * i;
      lua_pushnumber(state, number_of(field, bits));
    }
    at += field.size;
  }
  lua_pushinteger(state, static_cast<lua_Integer>(at + 1));
  return lua_gettop(state) - first_result + 1;
}

int size_of_struct(lua_State* state) {
  Format format(state);
  std::size_t size = 0;
  while (format.has_more()) {
    const FormatField field = format.next(true);
    luaL_argcheck(state, field.kind != FieldKind::kString, 1, "option 's' has no fixed size");
    luaL_argcheck(state, field.kind != FieldKind::kChars || field.size != 0, 1,
                  "option 'c0' has no fixed size");
    size += format.padding(field, size) + field.size;
  }
  lua_pushinteger(state, static_cast<lua_Integer>(size));
  return 1;
}

constexpr luaL_Reg kStructFunctions[] = {{"pack", pack_struct},
                                         {"unpack", unpack_struct},
                                         {"size", size_of_struct}};

}  // namespace

void open_struct(lua_State* state) {
  lua_newtable(state);
  set_functions(state, kStructFunctions);
}

}  // namespace skein::lua
