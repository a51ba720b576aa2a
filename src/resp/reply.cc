#include <skein/resp/reply.h>

#include <optional>
#include <utility>

#include <skein/base/text.h>

namespace skein {

namespace {

constexpr int kDeepest = 8;

// Consumes one line and returns it without its CRLF. Returns nullopt if the line is incomplete.
std::optional<std::string_view> take_line(std::string_view& left) {
  const std::size_t end = left.find("\r\n");
  if (end == std::string_view::npos) return std::nullopt;
  const std::string_view line = left.substr(0, end);
  left.remove_prefix(end + 2);
  return line;
}

enum class Outcome : std::uint8_t { kWhole, kPart, kNonsense };

Outcome read_text(std::string_view& left, std::int64_t size, Reply& reply) {
  if (size < 0) return Outcome::kWhole;
  const auto length = static_cast<std::size_t>(size);
  if (left.size() < length + 2) return Outcome::kPart;
  reply.kind = Reply::Kind::kText;
  reply.text = left.substr(0, length);
  left.remove_prefix(length + 2);
  return Outcome::kWhole;
}

// `parts_left` is the number of array elements that the reply may still have.
Outcome read_reply(std::string_view& left, Reply& reply, int depth, std::int64_t& room) {
  const auto line = take_line(left);
  if (!line) return Outcome::kPart;
  if (line->empty() || depth > kDeepest) return Outcome::kNonsense;
  const std::string_view rest = line->substr(1);
  const auto number = parse_int64(rest);
  switch (line->front()) {
    case '+':
    case '-':
      reply.kind = line->front() == '+' ? Reply::Kind::kStatus : Reply::Kind::kError;
      reply.text = rest;
      return Outcome::kWhole;
    case ':':
      if (!number) return Outcome::kNonsense;
      reply.kind = Reply::Kind::kNumber;
      reply.number = *number;
      return Outcome::kWhole;
    case '$': return number ? read_text(left, *number, reply) : Outcome::kNonsense;
    case '*':
      if (!number) return Outcome::kNonsense;
      if (*number < 0) return Outcome::kWhole;
      if (*number > room) return Outcome::kNonsense;
      room -= *number;
      reply.kind = Reply::Kind::kList;
      for (std::int64_t i = 0; i < *number; ++i) {
        Reply part;
        if (const Outcome outcome = read_reply(left, part, depth + 1, room); outcome != Outcome::kWhole)
          return outcome;
        reply.parts.push_back(std::move(part));
      }
      return Outcome::kWhole;
    default: return Outcome::kNonsense;
  }
}

}  // namespace

Result<void> ReplyReader::read(std::string_view bytes, const std::function<void(const Reply&)>& on_reply) {
  kept_ += bytes;
  std::string_view left = kept_;
  while (!left.empty()) {
    std::string_view behind = left;
    Reply reply;
    auto room = static_cast<std::int64_t>(most_parts_);
    const Outcome outcome = read_reply(behind, reply, 0, room);
    if (outcome == Outcome::kNonsense) return Error("the reply is invalid RESP or has too many parts");
    if (outcome == Outcome::kPart) break;
    left = behind;
    on_reply(reply);
  }
  kept_.erase(0, kept_.size() - left.size());
  if (kept_.size() > most_) return Error("the reply is too long");
  return {};
}

}  // namespace skein
