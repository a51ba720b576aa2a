// Converts the CBOR of stored version 4 to the packed form, with libcbor.
#include <algorithm>
#include <cmath>

#include <cbor.h>

#include <skein/modules/json/parser.h>

#include "windowed_parser.h"

namespace skein::json {

namespace {

constexpr char kInvalidCbor[] = "invalid CBOR in a JSON document";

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
    return {depth_ > kMaxLoadedDepth ? kNestedTooDeeply : kInvalidCbor};
  }

  [[nodiscard]] std::size_t left() const { return rest_.size(); }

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

  bool read_child(bool is_member, std::size_t depth) {
    return (!is_member || add_text(next())) && read_value(depth);
  }

  bool add_typed_array(const TypedArray& array, std::string_view bytes) {
    if (bytes.size() % array.width != 0) return false;
    const std::size_t start = out_.open();
    for (std::size_t at = 0; at < bytes.size(); at += array.width) {
      const Value element{bytes.data() + at, array.width, array.form};
      if (element.is_integer()) {
        out_.add_integer(element.integer());
      } else if (!add_real(element.size == 2
                               ? decode_16_bit_float(load_as<std::uint16_t>(element.data), array.tag)
                               : element.real())) {
        return false;
      }
    }
    out_.close_array(start);
    return true;
  }

 private:
  using Type = CborItem::Type;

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
      if (!read_child(item.type == Type::kMap, depth)) return false;
    }
    item.type == Type::kMap ? out_.close_object(start) : out_.close_array(start);
    return true;
  }

  bool read_typed_array(std::uint64_t tag) {
    const TypedArray* const array = std::ranges::find(kTypedArrays, tag, &TypedArray::tag);
    const CborItem bytes = next();
    return array != std::end(kTypedArrays) && bytes.type == Type::kBytes &&
           add_typed_array(*array, {bytes.data, bytes.number});
  }

  std::string_view rest_;
  Builder& out_;
  std::size_t depth_ = 0;
};

class CborStreamParser final : public WindowedParser {
 public:
  using WindowedParser::WindowedParser;

 private:
  // CBOR's major types, which are the top three bits of an item.
  enum Major : std::uint8_t { kBytes = 2, kText, kArray, kMap, kTag };
  struct OpenItem {
    Major major;
    std::uint64_t left;  // The children or bytes that have not been started.
  };

  const char* step() override {
    if (open_.empty() && std::exchange(has_root_, true)) return kInvalidCbor;
    if (const char* error = open_.empty() ? begin_item() : continue_item(open_.back())) return error;
    for (; !open_.empty() && open_.back().left == 0 && !is_after_name(); open_.pop_back()) {
      if (open_.back().major != kText) {
        document_.close();
      } else if (const char* error = end_string()) {
        return error;
      }
    }
    return nullptr;
  }
  const char* end() override { return has_root_ && open_.empty() ? nullptr : kInvalidCbor; }

  [[nodiscard]] bool is_after_name() const { return open_.back().major == kMap && !document_.expects_name(); }
  [[nodiscard]] Major next_major_type() const {
    return static_cast<Major>(static_cast<std::uint8_t>(rest_[0]) >> 5);
  }

  const char* continue_item(OpenItem& item) {
    if (item.major == kText) return continue_text(item) ? nullptr : kInvalidCbor;
    if (item.major == kBytes) return continue_typed_array(item) ? nullptr : kInvalidCbor;
    if (is_after_name()) return begin_item();
    if (read_batch(item)) return nullptr;
    --item.left;
    return item.major == kMap && next_major_type() != kText ? kInvalidCbor : begin_item();
  }

  // Stops before a child that is incomplete or invalid. Returns false if that is the first one.
  bool read_batch(OpenItem& container) {
    const std::string_view window = batch_window();
    Builder batch;
    CborReader reader(window, batch);
    const std::size_t start = batch.open();
    std::size_t used = 0;
    std::size_t built = 0;
    for (; container.left > 0 && reader.read_child(container.major == kMap, document_.depth());
         --container.left) {
      used = window.size() - reader.left();
      built = batch.bytes().size();
    }
    searched_ += window.size() - reader.left();
    if (used == 0) return false;
    batch.truncate(built);
    container.major == kMap ? batch.close_object(start) : batch.close_array(start);
    document_.add_children(batch.value());
    rest_.remove_prefix(used);
    return true;
  }

  // Consumes the head of an item, and returns its size or tag. libcbor reports a string only once it is
  // complete, so the head is decoded as an unsigned integer, which has the same layout.
  std::optional<std::uint64_t> take_head() {
    std::string head(rest_.substr(0, 1 + sizeof(std::uint64_t)));
    head[0] &= 0x1f;
    Builder unused;
    CborReader reader(head, unused);
    const CborItem item = reader.next();
    rest_.remove_prefix(head.size() - reader.left());
    return item.type == CborItem::Type::kUnsigned ? std::optional(item.number) : std::nullopt;
  }

  const char* begin_item() {
    Major major = next_major_type();
    if (major < kText || major > kTag) return read_scalar() ? nullptr : kInvalidCbor;
    auto number = take_head();
    if (number && major == kTag) {
      typed_ = std::ranges::find(kTypedArrays, *number, &TypedArray::tag);
      if (typed_ == std::end(kTypedArrays) || rest_.empty() || next_major_type() != kBytes)
        return kInvalidCbor;
      major = kBytes;
      number = take_head();
    }
    if (!number) return kInvalidCbor;
    open_.push_back({major, *number});
    return major == kText ? nullptr : open(major == kMap);
  }

  bool read_scalar() {
    Builder scalar;
    CborReader reader(rest_, scalar);
    if (!reader.read_value(0)) return false;
    document_.add(scalar.value());
    rest_.remove_prefix(rest_.size() - reader.left());
    return true;
  }

  std::string_view take_bytes(OpenItem& item, std::size_t most) {
    const std::string_view bytes = rest_.substr(0, std::min<std::uint64_t>(item.left, most));
    item.left -= bytes.size();
    rest_.remove_prefix(bytes.size());
    return bytes;
  }
  bool continue_text(OpenItem& item) {
    const std::string_view piece = take_bytes(item, align_to_character(options_.window));
    document_.extend_string(Value::of_string(piece));
    return is_utf8(piece);
  }
  bool continue_typed_array(OpenItem& item) {
    const std::string_view bytes = take_bytes(item, (options_.window / typed_->width + 1) * typed_->width);
    Builder elements;
    if (!CborReader({}, elements).add_typed_array(*typed_, bytes)) return false;
    document_.add_children(elements.value());
    return true;
  }

  std::vector<OpenItem> open_;
  const TypedArray* typed_ = nullptr;
  bool has_root_ = false;
};

}  // namespace

std::unique_ptr<StreamParser> make_cbor_stream_parser(const StreamOptions& options) {
  return std::make_unique<CborStreamParser>(options);
}

ParseOutcome parse_cbor(std::string_view bytes, Builder& out) { return CborReader(bytes, out).read(); }

}  // namespace skein::json
