// Turns lengths, strings and numbers into an RDB file's bytes.
//
// With a sink they leave in pieces of some 64 KiB, summed up on the way; without one they are
// kept until taken.
//
// A background snapshot uses two encoders. The main thread's only notes which strings to compress, and the
// writer thread's compresses them as it writes the first one's chunks.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/redis_version.h>
#include <skein/base/result.h>
#include <skein/persist/byte_sink.h>
#include <skein/persist/snapshot_format.h>

#include "compression_gain.h"

namespace skein::rdb {

class Encoder {
 public:
  struct Options {
    bool compress = true;
    bool checksum = false;
    BacklenForm backlen = BacklenForm::kPadded;
    bool makes_chunks = false;  // Compression is left to the encoder that gets take_chunk()'s results.
  };
  Encoder(ByteSink* sink, Options options);

  [[nodiscard]] BacklenForm backlen() const { return options_.backlen; }

  void byte(std::uint8_t value) {
    make_room(1);
    buffer_[used_++] = static_cast<char>(value);
  }
  template <typename T>
  void little_endian(T value) {
    make_room(sizeof value);
    __builtin_memcpy(buffer_.get() + used_, &value, sizeof value);
    used_ += sizeof value;
  }
  void raw(std::string_view bytes);
  void length(std::uint64_t value);
  // In its shortest form: an integer, compressed, or as it is.
  void string(std::string_view bytes);
  void integer(std::int64_t value);

  // If this is not null, the parts of the value that is being encoded go there (see write_parts).
  [[nodiscard]] PartDeferral* deferral() const { return deferral_; }
  void set_deferral(PartDeferral* deferral) { deferral_ = deferral; }
  // Like string(), for a string value or the next array of a FrozenBytes, whose bytes may be deferred.
  void array(std::string_view bytes);
  // Returns what has been encoded, and starts over. Requires `makes_chunks`.
  [[nodiscard]] SnapshotChunk take_chunk();
  [[nodiscard]] std::size_t kept_bytes() const {
    return long_string_.blocks.empty() ? 0 : long_string_.block_bytes;
  }
  // Requires a sink.
  void write_chunk(const SnapshotChunk& chunk, bool may_compress);

  // Hands everything to the sink. The first error of the sink stays, and nothing is written after it.
  Result<void> flush();
  [[nodiscard]] bool failed() const { return !status_; }
  [[nodiscard]] const Result<void>& status() const { return status_; }
  // Of everything up to the last flush.
  [[nodiscard]] std::uint64_t checksum() const { return checksum_; }
  // The bytes kept without a sink: `view` shows them; `start_over` forgets them, but keeps their room.
  void start_over() { used_ = 0; }
  [[nodiscard]] std::string_view view() const { return {buffer_.get(), used_}; }

 private:
  static constexpr std::size_t kPiece = 64UL * 1024;
  static constexpr std::size_t kTail = 64;

  // A string that arrives in several chunks. LZF blocks can be concatenated, but their total size comes
  // first, so they are kept until the string ends.
  struct LongString {
    std::size_t left = 0;
    bool is_compressed = false;
    std::vector<std::pair<std::string, std::size_t>> blocks{};  // Each with its uncompressed size.
    std::size_t block_bytes = 0;
  };

  void write_long_string(std::string_view piece, std::size_t total, bool may_compress);
  void write_blocks_uncompressed(std::size_t total);
  void make_room(std::size_t size) {
    if (capacity_ - used_ < size) [[unlikely]]
      overflow(size);
  }
  void overflow(std::size_t size);
  void emit(std::string_view bytes);
  [[nodiscard]] bool as_small_integer(std::int64_t value);
  [[nodiscard]] bool as_compressed(std::string_view bytes);

  ByteSink* sink_;
  Options options_;
  std::unique_ptr<char[]> buffer_;
  std::size_t used_ = 0;
  std::size_t capacity_ = 0;
  std::unique_ptr<char[]> packed_;
  std::size_t packed_size_ = 0;
  CompressionGain gain_;
  std::uint64_t checksum_ = 0;
  Result<void> status_;
  PartDeferral* deferral_ = nullptr;
  SnapshotChunk chunk_;  // The description of the bytes in `buffer_`, with `makes_chunks`.
  LongString long_string_;
};

}  // namespace skein::rdb
