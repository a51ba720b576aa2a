// Converts the CBOR of stored version 4 to the packed form, with libcbor.
#include <algorithm>
#include <cmath>

#include <cbor.h>

#include <skein/modules/json/parser.h>

namespace skein::json {

namespace {

// The result of one call of libcbor's streaming decoder.
struct CborItem {
  enum class Type : std::uint8_t {
    kInvalid,
    kWord,
    kUnsigned,
    kNegative,
    kReal,
    kText,
    kBytes,
    kArray,
    kMap,
    kTag
  };
  Type type = Type::kInvalid;
  std::uint64_t number = 0;  // An integer, a size, a tag, or the Form of a word.
  double real = 0;
  const char* data = nullptr;
};

template <CborItem::Type kType>
constexpr auto kOnCborNumber = [](void* item, auto number) {
  *static_cast<CborItem*>(item) = {kType, number};
};
template <CborItem::Type kType>
constexpr auto kOnCborString = [](void* item, cbor_data data, auto size) {
  *static_cast<CborItem*>(item) = {kType, size, 0, reinterpret_cast<const char*>(data)};
};

// Items of indefinite length, which Redis does not write, have no callback and so count as invalid.
cbor_callbacks make_cbor_callbacks() {
  using Type = CborItem::Type;
  const auto assign = [](auto function, auto&... callbacks) { ((callbacks = function), ...); };
  cbor_callbacks on = cbor_empty_callbacks;
  assign(kOnCborNumber<Type::kUnsigned>, on.uint8, on.uint16, on.uint32, on.uint64);
  assign(kOnCborNumber<Type::kNegative>, on.negint8, on.negint16, on.negint32, on.negint64);
  assign(
      [](void* item, auto real) {
        *static_cast<CborItem*>(item) = {Type::kReal, 0, real};
      },
      on.float2, on.float4, on.float8);
  on.string = kOnCborString<Type::kText>;
  on.byte_string = kOnCborString<Type::kBytes>;
  on.array_start = kOnCborNumber<Type::kArray>;
  on.map_start = kOnCborNumber<Type::kMap>;
  on.tag = kOnCborNumber<Type::kTag>;
  on.null = [](void* item) { kOnCborNumber<Type::kWord>(item, static_cast<unsigned>(Form::kNull)); };
  on.boolean = [](void* item, bool value) {
    kOnCborNumber<Type::kWord>(item, static_cast<unsigned>(value ? Form::kTrue : Form::kFalse));
  };
  return on;
}

// The little-endian typed arrays of RFC 8746, and Redis's own tag for bfloat16.
struct TypedArray {
  std::uint64_t tag;
  std::size_t width;
  Form form;
};
constexpr std::uint64_t kBfloat16Tag = 65536;
constexpr TypedArray kTypedArrays[] = {{64, 1, Form::kUnsigned}, {69, 2, Form::kUnsigned},
                                       {70, 4, Form::kUnsigned}, {71, 8, Form::kUnsigned},
                                       {72, 1, Form::kInteger},  {77, 2, Form::kInteger},
                                       {78, 4, Form::kInteger},  {79, 8, Form::kInteger},
                                       {84, 2, Form::kReal},     {85, 4, Form::kReal},
                                       {86, 8, Form::kReal},     {kBfloat16Tag, 2, Form::kReal}};

double decode_16_bit_float(std::uint16_t bits, std::uint64_t tag) {
  if (tag == kBfloat16Tag) return std::bit_cast<float>(std::uint32_t{bits} << 16);
  const int exponent = bits >> 10 & 31;
  if (exponent == 31) return HUGE_VAL;
  const double magnitude = std::ldexp((bits & 1023) + (exponent == 0 ? 0 : 1024), std::max(exponent, 1) - 25);
  return bits >> 15 != 0 ? -magnitude : magnitude;
}

// Nothing is allocated for a declared count, so the memory used is proportional to the input.
class CborReader {
 public:
  CborReader(std::string_view bytes, Builder& out) : rest_(bytes), out_(out) {}

  ParseOutcome read() {
    if (read_value(0) && rest_.empty()) return {nullptr, depth_};
    return {depth_ > kMaxLoadedDepth ? kNestedTooDeeply : "invalid CBOR in a JSON document"};
  }

 private:
  using Type = CborItem::Type;

  CborItem next() {
    static const cbor_callbacks callbacks = make_cbor_callbacks();
    CborItem item;
    if (rest_.empty()) return {};
    const auto result =
        cbor_stream_decode(reinterpret_cast<cbor_data>(rest_.data()), rest_.size(), &callbacks, &item);
    // The last test guards against a string size that overflows in the decoder.
    if (result.status != CBOR_DECODER_FINISHED || (item.data != nullptr && item.number >= result.read))
      return {};
    rest_.remove_prefix(result.read);
    return item;
  }

  bool read_value(std::size_t depth) {
    const CborItem item = next();
    switch (item.type) {
      case Type::kWord: out_.add(static_cast<Form>(item.number)); return true;
      case Type::kUnsigned: out_.add_integer(item.number); return true;
      case Type::kNegative: out_.add_integer(-1 - Integer{item.number}); return true;
      case Type::kReal: return add_real(item.real);
      case Type::kArray:
      case Type::kMap:
      case Type::kTag: return read_container(item, depth + 1);
      default: return add_text(item);
    }
  }

  bool add_real(double value) {
    if (std::isfinite(value)) out_.add_real(value);
    return std::isfinite(value);
  }

  bool add_text(const CborItem& item) {
    if (item.type != Type::kText || !is_utf8({item.data, item.number})) return false;
    out_.add(Value::of_string({item.data, item.number}));
    return true;
  }

  bool read_container(const CborItem& item, std::size_t depth) {
    depth_ = std::max(depth_, depth);
    if (depth > kMaxLoadedDepth) return false;
    if (item.type == Type::kTag) return read_typed_array(item.number);
    const std::size_t start = out_.open();
    for (std::uint64_t i = 0; i < item.number; ++i) {
      if ((item.type == Type::kMap && !add_text(next())) || !read_value(depth)) return false;
    }
    item.type == Type::kMap ? out_.close_object(start) : out_.close_array(start);
    return true;
  }

  bool read_typed_array(std::uint64_t tag) {
    const TypedArray* const array = std::ranges::find(kTypedArrays, tag, &TypedArray::tag);
    const CborItem bytes = next();
    if (array == std::end(kTypedArrays) || bytes.type != Type::kBytes || bytes.number % array->width != 0)
      return false;
    const std::size_t start = out_.open();
    for (std::size_t at = 0; at < bytes.number; at += array->width) {
      const Value element{bytes.data + at, array->width, array->form};
      if (element.is_integer()) {
        out_.add_integer(element.integer());
      } else if (!add_real(element.size == 2 ? decode_16_bit_float(load_as<std::uint16_t>(element.data), tag)
                                             : element.real())) {
        return false;
      }
    }
    out_.close_array(start);
    return true;
  }

  std::string_view rest_;
  Builder& out_;
  std::size_t depth_ = 0;
};

}  // namespace

ParseOutcome parse_cbor(std::string_view bytes, Builder& out) { return CborReader(bytes, out).read(); }

}  // namespace skein::json
