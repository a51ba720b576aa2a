#include <skein/replication/saved_backlog.h>

#include <algorithm>
#include <cstdint>
#include <limits>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/base/text.h>

namespace skein {

namespace {

constexpr std::string_view kBacklogMagic = "skein-backlog";
constexpr std::size_t kBacklogChecksumDigits = 16;

std::string backlog_checksum(std::string_view text) { return fmt::format("{:016x}", crc64(0, text)); }

std::optional<History::Former> take_backlog_position(std::string_view& header) {
  const auto id = ReplicationId::parse(take_until(' ', header));
  const auto offset = parse_int64(take_until(' ', header));
  if (!id || !offset || *offset < 0) return std::nullopt;
  return History::Former{*id, ReplOffset{*offset}};
}

}  // namespace

std::optional<SavedBacklog> copy_backlog(const History& history, ReplicationLog& log) {
  if (!log.is_open()) return std::nullopt;
  SavedBacklog saved{history.id, log.end(), history.earlier, {}};
  if (history.former) saved.former_ids.push_back(*history.former);
  const std::size_t size = std::min(log.backlog_length(), SavedBacklog::kMaxBytes);
  const ReplicationLog::Reader reader = log.read_from(log.end() + -static_cast<std::int64_t>(size));
  std::vector<std::string_view> pieces;
  reader.pieces(std::numeric_limits<std::size_t>::max(), pieces);
  saved.bytes.reserve(size);
  for (const std::string_view piece : pieces) saved.bytes += piece;
  return saved;
}

bool restore_backlog(const SavedBacklog& saved, History& history, ReplicationLog& log) {
  if (saved.id != history.id || saved.end != log.end() || !log.is_open() || log.readers() > 0) return false;
  log.set_reserve(saved.bytes.size());
  log.restart(saved.end, saved.bytes);
  if (saved.former_ids.empty()) return true;
  history.former = saved.former_ids.back();
  history.earlier.assign(saved.former_ids.begin(), saved.former_ids.end() - 1);
  return true;
}

std::string encode_backlog_file(const SavedBacklog& saved) {
  std::string file = fmt::format("{} {} {}", kBacklogMagic, saved.id.view(), saved.end.value);
  for (const auto& [id, until] : saved.former_ids) file += fmt::format(" {} {}", id.view(), until.value);
  file.reserve(file.size() + 1 + saved.bytes.size() + kBacklogChecksumDigits);
  file.append("\n").append(saved.bytes);
  file += backlog_checksum(file);
  return file;
}

Result<SavedBacklog> parse_backlog_file(std::string_view file) {
  std::string_view text = file.substr(0, file.size() - std::min(file.size(), kBacklogChecksumDigits));
  if (file.substr(text.size()) != backlog_checksum(text)) return Error("its checksum does not match");
  std::string_view header = take_until('\n', text);
  const auto end = take_until(' ', header) == kBacklogMagic ? take_backlog_position(header) : std::nullopt;
  if (!end || static_cast<std::int64_t>(text.size()) > end->until.value)
    return Error("its header is invalid");
  SavedBacklog saved{end->id, end->until, {}, std::string(text)};
  while (!header.empty()) {
    const auto former = take_backlog_position(header);
    if (!former || former->until > saved.end || saved.former_ids.size() > History::kMaxEarlier)
      return Error("its header is invalid");
    saved.former_ids.push_back(*former);
  }
  return saved;
}

}  // namespace skein
