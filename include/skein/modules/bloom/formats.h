// The serialized forms of a Bloom filter: the module value in RDB files, and the chunks of BF.SCANDUMP.
//
// The first chunk is a header, which has cursor 1. The bitmaps follow in chunks that each lie within one
// layer. The cursor of such a chunk is 1 plus the number of bitmap bytes up to its end.
#pragma once

#include <string>

#include <skein/modules/bloom/filter.h>

namespace skein::bloom {

inline constexpr std::int64_t kHeaderCursor = 1;

struct Header {
  bool scales = true;
  std::uint32_t expansion = 0;
  std::vector<LayerInfo> layers;
};

[[nodiscard]] std::string encode_header(const Filter& filter);
// Returns nullopt unless the header describes a valid filter.
[[nodiscard]] std::optional<Header> decode_header(std::string_view bytes);

// Returns up to `limit` bytes that follow `cursor`. The result is empty at the end.
[[nodiscard]] std::string_view read_chunk(const Filter& filter, std::int64_t cursor, std::size_t limit);
// Returns false, without a change, unless the chunk lies within one layer.
[[nodiscard]] bool write_chunk(Filter& filter, std::int64_t cursor, std::string_view bytes);

}  // namespace skein::bloom
