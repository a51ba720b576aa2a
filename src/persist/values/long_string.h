// Reads a long RDB string as its bytes arrive, so that its encoded form is never buffered.
#pragma once

#include <functional>

#include <skein/base/owned_bytes.h>
#include <skein/persist/lzf_decoder.h>

#include "rdb_reader.h"

namespace skein::rdb {

class LongString {
 public:
  // A string is long if it has more bytes than this, before or after decompression.
  static constexpr std::size_t kThreshold = 1024UL * 1024;

  // Receives decoded bytes. Returns null, or an error that ends the reading.
  using TakePiece = std::function<const char*(std::string_view piece)>;

  explicit LongString(const StringHead& head) : head_(head), left_(head.size) {}

  [[nodiscard]] bool is_complete() const { return left_ == 0; }
  [[nodiscard]] bool is_compressed() const { return head_.coding == StringHead::Coding::kCompressed; }
  [[nodiscard]] std::uint64_t size() const { return head_.plain; }

  // Returns the prefix of `input` that belongs to the string, and counts it as read. Unless the string is
  // being skipped, pass that prefix to decode() or collect(), which return null or an error.
  [[nodiscard]] std::string_view advance(std::string_view input);
  [[nodiscard]] const char* decode(std::string_view encoded, const TakePiece& take);
  [[nodiscard]] const char* collect(std::string_view encoded);
  [[nodiscard]] std::string_view collected() const { return {bytes_.data(), bytes_ ? decoded_ : 0}; }

 private:
  [[nodiscard]] std::size_t capacity_for(std::size_t needed) const;

  StringHead head_;
  std::uint64_t left_;
  std::size_t decoded_ = 0;
  LzfStream lzf_;
  OwnedBytes bytes_;
};

}  // namespace skein::rdb
