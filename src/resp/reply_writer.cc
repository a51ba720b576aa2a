#include <skein/resp/reply_writer.h>

#include <algorithm>
#include <array>

#include <skein/base/text.h>

namespace skein {

char* ReplyWriter::write_number(char* out, std::int64_t value) { return out + write_int64(out, value); }

void ReplyWriter::line(char kind, std::string_view text) {
  if (muted_) return;
  char* p = output_->reserve(text.size() + 3);
  *p++ = kind;
  std::memcpy(p, text.data(), text.size());
  p += text.size();
  *p++ = '\r';
  *p++ = '\n';
  output_->commit(p);
}

void ReplyWriter::number_line(char kind, std::int64_t value) {
  if (muted_) return;
  char* p = output_->reserve(kHeadRoom);
  *p++ = kind;
  p = write_number(p, value);
  *p++ = '\r';
  *p++ = '\n';
  output_->commit(p);
}

std::string_view error_code_of(std::string_view error) {
  const std::size_t end = error.substr(0, kLongestErrorCode + 1).find_first_of(" \r\n");
  return end == std::string_view::npos ? "ERR" : error.substr(0, end);
}

void ReplyWriter::error(std::string_view text) {
  ++errors_;
  last_code_size_ = static_cast<std::uint8_t>(error_code_of(text).copy(last_code_, sizeof last_code_));
  if (text.find_first_of("\r\n") == std::string_view::npos) {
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
