#include "rdb_encoder.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

#include <skein/base/checksums.h>
#include <skein/base/text.h>

#include <liblzf/lzf.h>

#include "rdb_format.h"

namespace skein::rdb {

namespace {

// DUMP's values are small as a rule.
constexpr std::size_t kFirstRoom = 256;

// Only a spelling that comes out the same again may be kept as a number.
std::optional<std::int64_t> as_number(std::string_view bytes) {
  if (bytes.empty() || bytes.size() > kLongestInteger) return std::nullopt;
  if (bytes[0] != '-' && (bytes[0] < '0' || bytes[0] > '9')) return std::nullopt;
  return parse_int64(bytes);
}

}  // namespace

Encoder::Encoder(ByteSink* sink, Options options)
    : sink_(sink), options_(options), capacity_(sink != nullptr ? kPiece : kFirstRoom) {
  buffer_ = std::make_unique_for_overwrite<char[]>(capacity_);
}

void Encoder::emit(std::string_view bytes) {
  if (!status_ || bytes.empty()) return;
  if (options_.checksum) checksum_ = crc64(checksum_, bytes);
  status_ = sink_->write(bytes);
}

// Makes room for `size`, which with a sink is at most a piece.
void Encoder::overflow(std::size_t size) {
  if (sink_ != nullptr) {
    emit(view());
    used_ = 0;
    return;
  }
  // Double a small buffer. A large one grows by an eighth, so that it needs little more memory than the
  // value.
  constexpr std::size_t kMaxDoubled = 1024UL * 1024;
  capacity_ = used_ + size + std::max({(used_ + size) / 8, std::min(used_, kMaxDoubled), kTail});
  auto grown = std::make_unique_for_overwrite<char[]>(capacity_);
  std::memcpy(grown.get(), buffer_.get(), used_);
  buffer_ = std::move(grown);
}

Result<void> Encoder::flush() {
  emit(view());
  used_ = 0;
  return status_;
}

void Encoder::raw(std::string_view bytes) {
  if (sink_ != nullptr && bytes.size() > kPiece) {
    // Not worth copying: what is there goes first, then the bytes themselves.
    overflow(0);
    for (; !bytes.empty(); bytes.remove_prefix(std::min(kPiece, bytes.size()))) emit(bytes.substr(0, kPiece));
    return;
  }
  make_room(bytes.size());
  std::memcpy(buffer_.get() + used_, bytes.data(), bytes.size());
  used_ += bytes.size();
}

void Encoder::length(std::uint64_t value) {
  if (value < 64) {
    byte(static_cast<std::uint8_t>(value));
  } else if (value < 16384) {
    byte(static_cast<std::uint8_t>((kLength14 << 6) | (value >> 8)));
    byte(static_cast<std::uint8_t>(value));
  } else if (value <= UINT32_MAX) {
    byte(kLength32);
    little_endian(std::byteswap(static_cast<std::uint32_t>(value)));
  } else {
    byte(kLength64);
    little_endian(std::byteswap(value));
  }
}

bool Encoder::as_small_integer(std::int64_t value) {
  if (value >= INT8_MIN && value <= INT8_MAX) {
    byte((kSpecial << 6) | kInt8);
    little_endian(static_cast<std::int8_t>(value));
  } else if (value >= INT16_MIN && value <= INT16_MAX) {
    byte((kSpecial << 6) | kInt16);
    little_endian(static_cast<std::int16_t>(value));
  } else if (value >= INT32_MIN && value <= INT32_MAX) {
    byte((kSpecial << 6) | kInt32);
    little_endian(static_cast<std::int32_t>(value));
  } else {
    return false;
  }
  return true;
}

bool Encoder::as_compressed(std::string_view bytes) {
  if (bytes.size() > UINT32_MAX) return false;
  // A value alone always comes out the same.
  if (sink_ != nullptr && !gain_.is_worth_trying(bytes.size())) return false;
  // Saving less than its longer head costs is no saving.
  const std::size_t room = bytes.size() - 4;
  if (packed_size_ < room) {
    packed_size_ = std::max(room, std::min(2 * room, kPiece));
    packed_ = std::make_unique_for_overwrite<char[]>(packed_size_);
  }
  const unsigned size = lzf_compress(bytes.data(), static_cast<unsigned>(bytes.size()), packed_.get(),
                                     static_cast<unsigned>(room));
  if (sink_ != nullptr) gain_.note(bytes.size(), size == 0 ? 0 : bytes.size() - size);
  if (size == 0) return false;
  byte((kSpecial << 6) | kLzf);
  length(size);
  length(bytes.size());
  raw({packed_.get(), size});
  return true;
}

void Encoder::string(std::string_view bytes) {
  // GCC 16 copies a const optional through memory, which stalls the CPU and makes this function three times
  // slower.
  if (auto number = as_number(bytes); number && as_small_integer(*number)) return;
  if (bytes.size() >= PartDeferral::kLongString && deferral_ != nullptr) [[unlikely]]
    return deferral_->add_long_string(bytes);
  if (options_.compress && bytes.size() >= kShortestCompressed) {
    if (options_.makes_chunks) {
      const std::size_t at = used_;
      length(bytes.size());
      raw(bytes);
      chunk_.compressible.push_back({.at = at, .size = bytes.size(), .end = used_});
      return;
    }
    if (as_compressed(bytes)) return;
  }
  if (bytes.size() < 64) [[likely]] {
    make_room(1 + bytes.size());
    buffer_[used_] = static_cast<char>(bytes.size());
    std::memcpy(buffer_.get() + used_ + 1, bytes.data(), bytes.size());
    used_ += 1 + bytes.size();
    return;
  }
  length(bytes.size());
  raw(bytes);
}

void Encoder::array(std::string_view bytes) {
  if (deferral_ == nullptr) return string(bytes);
  deferral_->defer(bytes.size(), [this, total = bytes.size()](const ValuePart& part) {
    if (part.count == total) return string(part.bytes);
    raw(part.bytes);
    chunk_.long_string = total;
  });
}

SnapshotChunk Encoder::take_chunk() {
  SnapshotChunk chunk{.bytes = std::string(view()),
                      .compressible = chunk_.compressible,
                      .long_string = std::exchange(chunk_.long_string, 0)};
  chunk_.compressible.clear();
  used_ = 0;
  constexpr std::size_t kMaxKeptBuffer = 1024UL * 1024;
  if (capacity_ > kMaxKeptBuffer) buffer_ = std::make_unique_for_overwrite<char[]>(capacity_ = kPiece);
  return chunk;
}

void Encoder::write_chunk(const SnapshotChunk& chunk, bool may_compress) {
  const std::string_view bytes = chunk.bytes;
  if (chunk.long_string != 0) return write_long_string(bytes, chunk.long_string, may_compress);
  std::size_t written = 0;
  if (may_compress) {
    for (const auto& [at, size, end] : chunk.compressible) {
      raw(bytes.substr(written, at - written));
      written = as_compressed(bytes.substr(end - size, size)) ? end : at;
    }
  }
  raw(bytes.substr(written));
}

void Encoder::write_long_string(std::string_view piece, std::size_t total, bool may_compress) {
  // Compression is given up if its blocks need more memory than this, or have saved little after kSample.
  constexpr std::size_t kMaxBlockBytes = 32UL << 20;
  constexpr std::size_t kSample = 4UL << 20;
  LongString& string = long_string_;
  if (string.left == 0) {
    string = {.left = total,
              .is_compressed =
                  options_.compress && may_compress && total <= UINT32_MAX && gain_.is_worth_trying(total)};
    if (!string.is_compressed) length(total);
  }
  string.left -= piece.size();
  if (!string.is_compressed) return raw(piece);
  // LZF expands incompressible data by less than 4 %.
  std::string block(piece.size() + piece.size() / 16 + kTail, '\0');
  block.resize(lzf_compress(piece.data(), static_cast<unsigned>(piece.size()), block.data(),
                            static_cast<unsigned>(block.size())));
  if (block.empty()) {
    write_blocks_uncompressed(total);
    return raw(piece);
  }
  block.shrink_to_fit();
  string.block_bytes += block.size();
  string.blocks.emplace_back(std::move(block), piece.size());
  const std::size_t seen = total - string.left;
  if (string.left > 0 && seen < kSample) return;
  if (string.block_bytes > std::min(seen - seen / 16, kMaxBlockBytes))
    return write_blocks_uncompressed(total);
  if (string.left > 0) return;
  gain_.note(total, total - string.block_bytes);
  byte((kSpecial << 6) | kLzf);
  length(string.block_bytes);
  length(total);
  for (const auto& [packed, size] : std::exchange(string.blocks, {})) raw(packed);
}

void Encoder::write_blocks_uncompressed(std::size_t total) {
  long_string_.is_compressed = false;
  gain_.note(total, 0);
  length(total);
  std::string piece;
  for (const auto& [packed, size] : std::exchange(long_string_.blocks, {})) {
    piece.resize(size);
    lzf_decompress(packed.data(), static_cast<unsigned>(packed.size()), piece.data(),
                   static_cast<unsigned>(size));
    raw(piece);
  }
}

void Encoder::integer(std::int64_t value) {
  if (as_small_integer(value)) return;
  std::array<char, 20> text;
  const std::size_t size = write_int64(text.data(), value);
  length(size);
  raw({text.data(), size});
}

}  // namespace skein::rdb
