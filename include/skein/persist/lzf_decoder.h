// Decompresses LZF data. Unlike liblzf, which copies short runs byte by byte, it copies in blocks.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace skein::rdb {

// Returns whether `input` is valid and decompresses to exactly the size of `output`. The input may be
// untrusted.
[[nodiscard]] bool decode_lzf(std::string_view input, std::span<char> output);

// Decompresses data that arrives in pieces, in constant memory.
class LzfStream {
 public:
  // Consumes a prefix of `input`, and returns the next output, which is valid until the next call. The output
  // is empty once more input is needed. Returns nothing if the data is invalid.
  [[nodiscard]] std::optional<std::string_view> next(std::string_view& input);
  [[nodiscard]] bool has_unused_input() const { return !input_.empty(); }

 private:
  std::string input_;
  std::string output_;  // It starts with the earlier output that back references can reach.
  std::size_t written_ = 0;
};

}  // namespace skein::rdb
