// The part of a StreamParser that does not depend on the format: it moves a window over the input.
//
// A subclass parses all children of the open container that end within the window as one batch. If there is
// none, it opens the next child, and continues inside it.
#pragma once

#include <string>

#include <skein/modules/json/stream_parser.h>

#include "assembler.h"

namespace skein::json {

class WindowedParser : public StreamParser {
 public:
  explicit WindowedParser(const StreamOptions& options) : options_(options), document_(options.layout) {}

  const char* feed(std::string_view piece, bool is_last) final;
  [[nodiscard]] Value root() const final { return document_.root(); }
  Entry* store(std::string_view key, Entry* entry) final { return document_.store(key, entry); }

 protected:
  // Enough for any escape sequence, character or item header that starts within the window.
  static constexpr std::size_t kLookahead = 16;

  // Consumes a prefix of `rest_` or changes the state. Unless the input ends there, `rest_` holds at least
  // the window and the lookahead. Both functions return null or an error.
  [[nodiscard]] virtual const char* step() = 0;
  [[nodiscard]] virtual const char* end() = 0;

  // Returns the input in which to look for a batch. The subclass adds the bytes that it looks at to
  // `searched_`.
  [[nodiscard]] std::string_view batch_window() const;
  // Moves an offset in `rest_` forward to the start of a UTF-8 character.
  [[nodiscard]] std::size_t align_to_character(std::size_t at) const;
  [[nodiscard]] const char* open(bool is_object);
  [[nodiscard]] const char* end_string();

  StreamOptions options_;
  Assembler document_;
  std::string_view rest_;
  std::size_t searched_ = 0;

 private:
  [[nodiscard]] bool has_memory();

  std::string buffer_;
  std::size_t received_ = 0;
  std::size_t checked_at_ = 0;
};

}  // namespace skein::json
