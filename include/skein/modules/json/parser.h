// Converts untrusted JSON text and CBOR to the packed form. These functions may run on any thread.
#pragma once

#include <string_view>

#include <skein/modules/json/builder.h>

namespace skein::json {

// simdjson cannot parse 4 GiB, so no document may grow that far.
inline constexpr std::size_t kMaxTextSize = UINT32_MAX - 1024;
// Parsing temporarily allocates about this many bytes for each byte of text.
inline constexpr std::size_t kParserMemoryFactor = 8;

inline constexpr char kNestedTooDeeply[] = "recursion limit exceeded";

struct ParseOutcome {
  const char* error = nullptr;  // A static text. After an error, the builder's content is unusable.
  std::size_t depth = 0;        // The greatest number of nested containers.
};

// Each of these adds one value to `out`.
[[nodiscard]] ParseOutcome parse_text(std::string_view text, std::size_t max_depth, Builder& out);
// Parses the CBOR that Redis 8.8 stores.
[[nodiscard]] ParseOutcome parse_cbor(std::string_view bytes, Builder& out);

[[nodiscard]] bool is_utf8(std::string_view text);

}  // namespace skein::json
