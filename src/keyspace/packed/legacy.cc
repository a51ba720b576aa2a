#include <skein/keyspace/packed/legacy.h>

#include <bit>
#include <optional>

#include "bytes.h"

namespace skein::packed {

namespace {

// A bounds-checked reader whose methods return nullopt if too few bytes remain.
class LegacyReader {
 public:
  explicit LegacyReader(std::string_view bytes) : bytes_(bytes) {}
  [[nodiscard]] std::optional<std::string_view> take(std::size_t size) {
    if (size > bytes_.size()) return std::nullopt;
    const std::string_view taken = bytes_.substr(0, size);
    bytes_.remove_prefix(size);
    return taken;
  }
  [[nodiscard]] std::optional<std::uint8_t> byte() {
    const auto taken = take(1);
    if (!taken) return std::nullopt;
    return static_cast<std::uint8_t>((*taken)[0]);
  }
  [[nodiscard]] std::size_t left() const { return bytes_.size(); }

 private:
  std::string_view bytes_;
};

constexpr const char* kTruncatedZiplist = "a ziplist has a truncated element";

std::optional<Element> number_of(LegacyReader& rest, std::size_t width) {
  const auto bytes = rest.take(width);
  if (!bytes) return std::nullopt;
  return Element{.number = load_signed(bytes->data(), width), .is_number = true};
}

std::optional<Element> text_of(LegacyReader& rest, std::size_t size) {
  const auto text = rest.take(size);
  if (!text) return std::nullopt;
  return Element{.text = *text};
}

// Decodes one ziplist element. String lengths are big-endian, with 6, 14 or 32 bits.
std::optional<Element> read_value(LegacyReader& rest) {
  const auto first = rest.byte();
  if (!first) return std::nullopt;
  switch (*first >> 6) {
    case 0: return text_of(rest, *first & 0x3f);
    case 1: {
      const auto low = rest.byte();
      if (!low) return std::nullopt;
      return text_of(rest, (*first & 0x3fU) << 8 | *low);
    }
    case 2: {
      const auto length = rest.take(4);
      if (!length) return std::nullopt;
      return text_of(rest, std::byteswap(load<std::uint32_t>(length->data())));
    }
    default: break;
  }
  switch (*first) {
    case 0xc0: return number_of(rest, 2);
    case 0xd0: return number_of(rest, 4);
    case 0xe0: return number_of(rest, 8);
    case 0xf0: return number_of(rest, 3);
    case 0xfe: return number_of(rest, 1);
    default:
      // The integers 0 to 12 are stored in the encoding byte itself.
      if (*first < 0xf1 || *first > 0xfd) return std::nullopt;
      return Element{.number = (*first & 0x0f) - 1, .is_number = true};
  }
}

}  // namespace

const char* read_ziplist(std::string_view bytes, const TakeElement& take) {
  // The header holds the total size, the tail offset and the count. Each element starts with the size of the
  // previous one.
  constexpr std::size_t kHeader = 10;
  if (bytes.size() < kHeader + 1) return "a ziplist that is too short for its header";
  if (load<std::uint32_t>(bytes.data()) != bytes.size()) return "a ziplist has a wrong size in its header";
  if (static_cast<std::uint8_t>(bytes.back()) != 0xff) return "a ziplist has no end marker";
  const auto header_count = load<std::uint16_t>(bytes.data() + 8);
  LegacyReader rest(bytes.substr(kHeader, bytes.size() - kHeader - 1));
  std::size_t count = 0;
  std::size_t before = 0;
  std::size_t last_at = kHeader;
  for (; rest.left() > 0; ++count) {
    const std::size_t from = rest.left();
    last_at = bytes.size() - 1 - from;
    const auto back = rest.byte();
    std::size_t prevlen = *back;
    if (*back == 0xfe) {
      const auto wide = rest.take(4);
      if (!wide) return kTruncatedZiplist;
      prevlen = load<std::uint32_t>(wide->data());
    }
    if (*back == 0xff || prevlen != before) return "a ziplist has a wrong previous-entry length";
    const auto element = read_value(rest);
    if (!element) return kTruncatedZiplist;
    if (const char* problem = take(*element)) return problem;
    before = from - rest.left();
  }
  if (header_count != 0xffff && header_count != count) return "a ziplist has a wrong element count";
  if (load<std::uint32_t>(bytes.data() + 4) != last_at) return "a ziplist has a wrong tail offset";
  return nullptr;
}

const char* read_zipmap(std::string_view bytes, const TakeElement& take) {
  constexpr const char* kTruncatedZipmap = "a zipmap has a truncated element";
  if (bytes.size() < 2) return "a zipmap that is too short";
  if (static_cast<std::uint8_t>(bytes.back()) != 0xff) return "a zipmap has no end marker";
  const auto header_count = static_cast<std::uint8_t>(bytes[0]);
  LegacyReader rest(bytes.substr(1, bytes.size() - 2));
  const auto length = [&rest]() -> std::optional<std::size_t> {
    const auto first = rest.byte();
    if (!first || *first == 0xff) return std::nullopt;
    if (*first < 0xfe) return *first;
    const auto wide = rest.take(4);
    if (!wide) return std::nullopt;
    const std::size_t size = load<std::uint32_t>(wide->data());
    if (size < 0xfe) return std::nullopt;  // A length below 254 must use the one-byte form.
    return size;
  };
  std::size_t pairs = 0;
  for (; rest.left() > 0; ++pairs) {
    const auto field_size = length();
    const auto field = field_size ? rest.take(*field_size) : std::nullopt;
    if (!field) return kTruncatedZipmap;
    const auto value_size = length();
    // This byte counts the unused bytes after the value. Redis left them when it overwrote a longer value in
    // place.
    const auto unused = value_size ? rest.byte() : std::nullopt;
    const auto value = unused ? rest.take(*value_size) : std::nullopt;
    if (!value || !rest.take(*unused)) return kTruncatedZipmap;
    if (const char* problem = take({.text = *field})) return problem;
    if (const char* problem = take({.text = *value})) return problem;
  }
  if (header_count < 0xfe && header_count != pairs) return "a zipmap has a wrong pair count";
  return nullptr;
}

const char* repack(ReadLegacy read, std::string_view bytes, std::string& into) {
  std::string elements;
  std::size_t count = 0;
  const char* problem = read(bytes, [&](const Element& element) {
    element.is_number ? append_element(elements, element.number) : append_element(elements, element.text);
    ++count;
    return nullptr;
  });
  if (problem == nullptr) into = make_listpack(elements, count);
  return problem;
}

}  // namespace skein::packed
