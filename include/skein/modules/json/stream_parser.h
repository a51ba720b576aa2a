// Parses a document that arrives in pieces, directly into its stored form. Besides the document, that takes
// memory only for a fixed window of the input, and for a second copy of the string that is being read.
#pragma once

#include <memory>

#include <skein/modules/json/document.h>

namespace skein::json {

// Up to this size, parsing a text at once is faster, and its temporary memory is negligible.
inline constexpr std::size_t kMaxUnstreamedText = 2UL * 1024 * 1024;

inline constexpr char kNoMemoryToParse[] = "not enough memory to parse a JSON document";

struct StreamOptions {
  Layout layout{};
  std::size_t max_depth = kMaxLoadedDepth;
  bool checks_memory = true;         // Whether to fail with kNoMemoryToParse before memory runs out.
  std::size_t window = 30UL * 1024;  // The most input that is parsed at once.
};

class StreamParser {
 public:
  virtual ~StreamParser() = default;

  // Returns null, or a static text that says what is wrong. Nothing may be called after an error.
  [[nodiscard]] virtual const char* feed(std::string_view piece, bool is_last) = 0;
  // These require that the last piece has been fed. store() is like store_document(), and can be called once.
  [[nodiscard]] virtual Value root() const = 0;
  [[nodiscard]] virtual Entry* store(std::string_view key, Entry* entry) = 0;
};

[[nodiscard]] std::unique_ptr<StreamParser> make_text_stream_parser(const StreamOptions& options);
[[nodiscard]] std::unique_ptr<StreamParser> make_cbor_stream_parser(const StreamOptions& options);

}  // namespace skein::json
