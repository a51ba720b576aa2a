#include <skein/resp/reply_writer.h>

#include <algorithm>
#include <array>

#include <skein/base/short_copy.h>
#include <skein/base/text.h>

namespace skein {

namespace {

// The digits of a number and the line end. An entry is copied with one store.
struct NumberLine {
  std::array<char, 7> text;
  std::uint8_t size;
};

constexpr auto kNumberLines = [] {
  std::array<NumberLine, 1024> lines{};
  for (std::size_t number = 0; number < lines.size(); ++number) {
    NumberLine& line = lines[number];
    for (std::size_t unit = 1000; unit > 0; unit /= 10) {
      if (number >= unit || unit == 1) line.text[line.size++] = static_cast<char>('0' + number / unit % 10);
    }
    line.text[line.size++] = '\r';
    line.text[line.size++] = '\n';
  }
  return lines;
}();

// Writes a line such as "$12\r\n", and returns its end. Needs 24 bytes at `to`.
[[gnu::always_inline]] inline char* put_number_line(char* to, char kind, std::int64_t value) {
  *to++ = kind;
  if (static_cast<std::uint64_t>(value) < kNumberLines.size()) {
    const NumberLine& line = kNumberLines[static_cast<std::size_t>(value)];
    std::memcpy(to, &line, sizeof line);
    return to + line.size;
  }
  to += write_int64(to, value);
  *to++ = '\r';
  *to++ = '\n';
  return to;
}

// The value is copied last, so that a call of memcpy is a tail call.
[[gnu::always_inline]] inline void put_bulk(Output& output, char* to, std::string_view value) {
  to = put_number_line(to, '$', std::ssize(value));
  to[value.size()] = '\r';
  to[value.size() + 1] = '\n';
  output.commit(to + value.size() + 2);
  copy_short(to, value);
}

}  // namespace

void ReplyWriter::bulk(std::string_view value) {
  if (muted_ || value.size() >= kNumberLines.size() || !output_->has_room(value.size() + kHeadRoom))
      [[unlikely]]
    return any_bulk(value);
  put_bulk(*output_, output_->reserve(value.size() + kHeadRoom), value);
}

void ReplyWriter::any_bulk(std::string_view value) {
  if (muted_) return;
  const bool fits = value.size() < kLargeBulk && output_->has_room(value.size() + kHeadRoom);
  if (value.size() >= kUndivided && !fits) return large_bulk(value);
  put_bulk(*output_, output_->reserve(value.size() + kHeadRoom), value);
}

void ReplyWriter::line(char kind, std::string_view text) {
  if (muted_) return;
  char* p = output_->reserve(text.size() + 3);
  *p++ = kind;
  copy_short(p, text);
  p += text.size();
  *p++ = '\r';
  *p++ = '\n';
  output_->commit(p);
}

void ReplyWriter::number_line(char kind, std::int64_t value) {
  if (muted_ || static_cast<std::uint64_t>(value) >= kNumberLines.size() || !output_->has_room(kHeadRoom))
    return any_number_line(kind, value);
  output_->commit(put_number_line(output_->reserve(kHeadRoom), kind, value));
}

void ReplyWriter::any_number_line(char kind, std::int64_t value) {
  if (!muted_) output_->commit(put_number_line(output_->reserve(kHeadRoom), kind, value));
}

std::string_view error_code_of(std::string_view error) {
  for (std::size_t i = 0; i < std::min(error.size(), kLongestErrorCode + 1); ++i) {
    if (error[i] == ' ' || error[i] == '\r' || error[i] == '\n') return error.substr(0, i);
  }
  return "ERR";
}

void ReplyWriter::error(std::string_view text) {
  ++errors_;
  last_code_size_ = static_cast<std::uint8_t>(error_code_of(text).copy(last_code_, sizeof last_code_));
  // find_first_of would call memchr for each character of the text.
  if (text.find('\r') == std::string_view::npos && text.find('\n') == std::string_view::npos) {
    line('-', text);
    return;
  }
  std::string one_line(text);
  for (char& c : one_line) {
    if (c == '\r' || c == '\n') c = ' ';
  }
  line('-', one_line);
}

void ReplyWriter::bulk_integer(std::int64_t value) {
  char digits[20];
  bulk({digits, write_int64(digits, value)});
}

// Fills the block that is begun. One that has to be made anyway has room for the whole value, if blocks are
// as large as that.
void ReplyWriter::large_bulk(std::string_view value, bool is_stored) {
  if (muted_) return;
  if (value.size() < kLargeBulk && !output_->has_room(kHeadRoom)) output_->reserve(value.size() + kHeadRoom);
  number_line('$', static_cast<std::int64_t>(value.size()));
  is_stored ? output_->append_stored(value) : output_->append(value);
  raw("\r\n");
}

void ReplyWriter::real(double value, DoubleFormat format) {
  std::array<char, kMaxDoubleText> buffer;
  real_text(format_double(buffer, value, format));
}

void ReplyWriter::verbatim(std::string_view kind, std::string_view text) {
  if (protocol_ == 2) {
    bulk(text);
    return;
  }
  number_line('=', static_cast<std::int64_t>(text.size() + 4));
  raw(kind.substr(0, 3));
  raw(":");
  raw(text);
  raw("\r\n");
}

void ReplyWriter::big_number(std::string_view digits) {
  if (protocol_ == 2) {
    bulk(digits);
  } else {
    line('(', digits);
  }
}

}  // namespace skein
