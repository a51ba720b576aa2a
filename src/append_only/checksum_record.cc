#include <skein/append_only/checksum_record.h>

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/base/random.h>
#include <skein/base/text.h>

namespace skein::append_only {

namespace {

constexpr std::size_t kSumDigits = 16;
constexpr std::string_view kLineEnd = "\r\n";

// Removes the next field and the space after it from `line`, and returns the field.
std::string_view take_word(std::string_view& line) {
  const std::string_view word = line.substr(0, line.find(' '));
  line.remove_prefix(std::min(word.size() + 1, line.size()));
  return word;
}

}  // namespace

std::string ChecksumRecord::begin_line(std::string_view secret) {
  return fmt::format("{} {}{}", kBegin, secret, kLineEnd);
}

std::string ChecksumRecord::make_secret() { return fmt::format("{:016x}", Random::from_system().next()); }

std::string ChecksumRecord::line(std::uint64_t sum) const {
  const std::string front =
      fmt::format("{}{} {} {} {} {} ", kMark, size, replid, offset.value, synced, secret);
  return fmt::format("{}{:016x}{}", front, crc64(sum, front), kLineEnd);
}

std::optional<ChecksumRecord> ChecksumRecord::read(std::string_view line) {
  if (!line.starts_with(kMark)) return std::nullopt;
  std::string_view words = line.substr(kMark.size());
  const auto size = parse_uint64(take_word(words));
  const std::string_view replid = take_word(words);
  const auto offset = parse_int64(take_word(words));
  // Records in the old format have no `synced` and `secret` fields.
  const bool is_old = words.find(' ') == std::string_view::npos;
  const auto synced = is_old ? 0 : parse_uint64(take_word(words));
  const std::string_view secret = is_old ? std::string_view() : take_word(words);
  // Accept any line ending. A record whose CRLF was converted to LF fails verification, but still proves that
  // the preceding data reached the disk.
  const std::size_t digits = std::min(words.find_first_of("\r\n"), words.size());
  if (!size || replid.empty() || !offset || !synced || digits != kSumDigits) return std::nullopt;
  return ChecksumRecord{*size, std::string(replid), ReplOffset{*offset}, *synced, std::string(secret)};
}

bool ChecksumRecord::fits(std::string_view line, std::uint64_t sum) {
  const std::size_t digits = line.size() - kSumDigits - kLineEnd.size();
  return line.substr(digits) == fmt::format("{:016x}{}", crc64(sum, line.substr(0, digits)), kLineEnd);
}

std::string ChecksumRecord::with_size(std::string_view line, std::uint64_t size) {
  return fmt::format("{}{}{}", kMark, size, line.substr(std::min(line.find(' '), line.size())));
}

bool find_record(std::string_view bytes, std::string_view secret, const VisitRecord& visit) {
  if (secret.empty()) return false;
  for (std::size_t found = 0; (found = bytes.find(secret, found)) != std::string_view::npos; ++found) {
    const std::size_t from = found - std::min(found, ChecksumRecord::kLongestLine);
    const std::size_t mark = bytes.substr(from, found - from).rfind(ChecksumRecord::kMark);
    if (mark == std::string_view::npos) continue;
    const std::string_view line = bytes.substr(from + mark, ChecksumRecord::kLongestLine);
    const auto seal = ChecksumRecord::read(line.substr(0, line.find('\n') + 1));
    if (seal && seal->secret == secret && visit(from + mark, *seal)) return true;
  }
  return false;
}

void Block::add(std::string_view bytes) {
  size_ += bytes.size();
  sum_ = crc64(sum_, bytes);
}

std::string Block::seal(std::string_view secret, std::string_view replid, ReplOffset offset,
                        std::uint64_t synced) {
  return ChecksumRecord{std::exchange(size_, 0), std::string(replid), offset, synced, std::string(secret)}
      .line(std::exchange(sum_, 0));
}

}  // namespace skein::append_only
