#include <skein/resp/reply.h>

#include <optional>
#include <utility>

#include <skein/base/text.h>

namespace skein {

namespace {

constexpr int kMaxReplyDepth = 8;

// Consumes one line and returns it without its CRLF. Returns nullopt if the line is incomplete.
std::optional<std::string_view> take_line(std::string_view& left) {
  const std::size_t end = left.find("\r\n");
  if (end == std::string_view::npos) return std::nullopt;
  const std::string_view line = left.substr(0, end);
  left.remove_prefix(end + 2);
  return line;
}

enum class ParseOutcome : std::uint8_t { kComplete, kIncomplete, kInvalid };

ParseOutcome read_text(std::string_view& left, std::int64_t size, Reply& reply) {
  if (size < 0) return ParseOutcome::kComplete;
  const auto length = static_cast<std::size_t>(size);
  if (left.size() < length + 2) return ParseOutcome::kIncomplete;
  reply.kind = Reply::Kind::kText;
  reply.text = left.substr(0, length);
  left.remove_prefix(length + 2);
  return ParseOutcome::kComplete;
}

// `parts_left` is the number of array elements that the reply may still have.
ParseOutcome read_reply(std::string_view& left, Reply& reply, int depth, std::int64_t& parts_left) {
  const auto line = take_line(left);
  if (!line) return ParseOutcome::kIncomplete;
  if (line->empty() || depth > kMaxReplyDepth) return ParseOutcome::kInvalid;
  const std::string_view rest = line->substr(1);
  const auto number = parse_int64(rest);
  switch (line->front()) {
    case '+':
    case '-':
      reply.kind = line->front() == '+' ? Reply::Kind::kStatus : Reply::Kind::kError;
      reply.text = rest;
      return ParseOutcome::kComplete;
    case ':':
      if (!number) return ParseOutcome::kInvalid;
      reply.kind = Reply::Kind::kNumber;
      reply.number = *number;
      return ParseOutcome::kComplete;
    case '$': return number ? read_text(left, *number, reply) : ParseOutcome::kInvalid;
    case '*':
      if (!number) return ParseOutcome::kInvalid;
      if (*number < 0) return ParseOutcome::kComplete;
      if (*number > parts_left) return ParseOutcome::kInvalid;
      parts_left -= *number;
      reply.kind = Reply::Kind::kList;
      for (std::int64_t i = 0; i < *number; ++i) {
        Reply part;
        if (const ParseOutcome outcome = read_reply(left, part, depth + 1, parts_left);
            outcome != ParseOutcome::kComplete)
          return outcome;
        reply.parts.push_back(std::move(part));
      }
      return ParseOutcome::kComplete;
    default: return ParseOutcome::kInvalid;
  }
}

}  // namespace

Result<void> ReplyReader::read(std::string_view bytes, const std::function<void(const Reply&)>& on_reply) {
  buffer_ += bytes;
  std::string_view left = buffer_;
  while (!left.empty()) {
    std::string_view after = left;
    Reply reply;
    auto parts_left = static_cast<std::int64_t>(max_parts_);
    const ParseOutcome outcome = read_reply(after, reply, 0, parts_left);
    if (outcome == ParseOutcome::kInvalid) return Error("the reply is invalid RESP or has too many parts");
    if (outcome == ParseOutcome::kIncomplete) break;
    left = after;
    on_reply(reply);
  }
  buffer_.erase(0, buffer_.size() - left.size());
  if (buffer_.size() > max_bytes_) return Error("the reply is too long");
  return {};
}

}  // namespace skein
