// Decompresses LZF data. Unlike liblzf, which copies short runs byte by byte, it copies in blocks.
#pragma once

#include <span>
#include <string_view>

namespace skein::rdb {

// Returns whether `input` is valid and decompresses to exactly the size of `output`. The input may be
// untrusted.
[[nodiscard]] bool decode_lzf(std::string_view input, std::span<char> output);

}  // namespace skein::rdb
