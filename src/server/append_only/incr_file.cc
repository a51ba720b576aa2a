#include "incr_file.h"

#include <algorithm>
#include <span>
#include <string>

#include <fmt/format.h>

#include <skein/resp/request_text.h>

namespace skein {

namespace {

// Returns true if these bytes could fill a sector with zeros, which is how a sector lost in a power failure
// looks.
bool has_zero_run(std::string_view bytes) {
  // The threshold is half a 512-byte sector, because a sector's zeros may be split between two buffers.
  constexpr std::size_t kRun = 256;
  for (std::size_t at = kRun - 1; at < bytes.size(); at += kRun) {
    if (bytes[at] != 0) continue;
    const std::size_t begin = bytes.substr(0, at).find_last_not_of('\0') + 1;
    const std::size_t end = std::min(bytes.find_first_not_of('\0', at), bytes.size());
    if (end - begin >= kRun) return true;
    at = end;
  }
  return false;
}

}  // namespace

IncrFile::IncrFile(AppendFile file, std::string secret, int db)
    : file_(std::move(file)),
      secret_(std::move(secret)),
      begin_(append_only::ChecksumRecord::begin_line(secret_)) {
  if (db >= 0) request_text::append(select_, {"SELECT", fmt::format("{}", db)});
}

Result<void> IncrFile::write(std::vector<std::string_view>& pieces, const Position& end, bool checksums) {
  append_only::Block block = block_;
  const std::size_t prefix = has_begun_ ? 0 : 2;
  if (!has_begun_) {
    pieces.insert(pieces.begin(), {begin_, select_});
    block.add(select_);
  }
  std::int64_t length = 0;
  for (const std::string_view piece : std::span(pieces).subspan(prefix)) {
    length += static_cast<std::int64_t>(piece.size());
    block.add(piece);
    checksums = checksums || has_zero_run(piece);
  }
  const bool is_exact = end_offset_ && *end_offset_ + length == end.offset && end_id_ == end.id;
  checksums = checksums || (keeps_offset_exact_ && length > 0 && !is_exact);
  // A record for an empty block marks the file as closed, so the next write needs a new #SKEIN:begin line.
  const bool closes = checksums && block.size() == 0;
  std::string seal;
  if (checksums) {
    seal = block.seal(secret_, end.id.view(), end.offset, synced_.load());
    pieces.push_back(seal);
  }
  auto written = file_.append(pieces);
  if (checksums) pieces.pop_back();
  pieces.erase(pieces.begin(), pieces.begin() + static_cast<std::ptrdiff_t>(prefix));
  if (!written) return written;
  block_ = block;
  has_checksum_ = checksums;
  if (checksums) end_id_ = end.id;
  if (checksums || length > 0) end_offset_ = end.offset;
  has_begun_ = !closes;
  select_.clear();
  return {};
}

Result<void> IncrFile::record_position(const Position& end) {
  std::vector<std::string_view> nothing;
  if (auto written = write(nothing, end, true); !written) return written;
  // If more data is appended later, it must start with a new #SKEIN:begin line.
  has_begun_ = false;
  return {};
}

Result<void> IncrFile::close(const Position& end) {
  if (auto written = record_position(end); !written) return written;
  return sync(size());
}

Result<void> IncrFile::sync(std::uint64_t size) {
  auto synced = file_.sync();
  if (synced) synced_ = std::max(synced_.load(), size);
  return synced;
}

}  // namespace skein
