#include <skein/server/append_only/command_file.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <span>
#include <utility>

#include <skein/keyspace/access_clock.h>
#include <skein/persist/rdb_loader.h>

namespace skein {

namespace {
constexpr std::size_t kFileReadSize = 1024UL * 1024;
}

Result<CommandFile> CommandFile::open(const std::string& path, std::uint64_t at, std::uint64_t until,
                                      append_only::Edits edits) {
  auto file = FileReader::open(path);
  if (!file) return file.error();
  return CommandFile(std::move(*file), at, until, std::move(edits));
}

Result<bool> CommandFile::step(const append_only::AofParser::Take& take) {
  filled_ -= used_;
  if (used_ > 0) std::memmove(bytes_.data(), bytes_.data() + used_, filled_);
  used_ = 0;
  // The buffer has the size of the incomplete command and one more read. A corrupt length prefix cannot make
  // it larger than the file.
  const std::uint64_t unread = file_.size() - std::min(read_, file_.size());
  const std::size_t command = std::clamp<std::uint64_t>(reader_.wanted(), filled_, filled_ + unread);
  const bool is_long = command > kFileReadSize;
  const std::size_t size = std::max(command, kFileReadSize) + kFileReadSize;
  if (allocation_size(size) != bytes_.capacity()) bytes_.reallocate(size, filled_);
  const std::size_t room = std::min<std::uint64_t>(command - filled_ + kFileReadSize, until_ - read_);
  const auto got = file_.read_at(read_, std::span(bytes_.data() + filled_, room));
  if (!got) return got.error();
  if (*got == 0) return true;
  read_ += *got;
  filled_ += *got;
  used_ = reader_.read(
      {bytes_.data(), filled_}, take,
      [this](std::uint64_t from, std::uint64_t until, std::string_view text) {
        const auto found = find_in_file(file_, begin_ + from, begin_ + until, text);
        return found ? std::optional(*found - begin_) : std::nullopt;
      },
      is_long ? 1 : SIZE_MAX);
  // A long command ends the step, and what follows it is read again. MULTI copies its commands, so the buffer
  // must shrink before EXEC makes a third copy.
  if (is_long && used_ > 0) read_ -= std::exchange(filled_, used_) - used_;
  return false;
}

bool CommandFile::ends_blank() const {
  const std::string_view rest(bytes_.data() + used_, filled_ - used_);
  return reader_.offset() == reader_.valid_until() &&
         rest.find_first_not_of("\r\n") == std::string_view::npos;
}

std::optional<RdbFacts::Replication> find_unsealed_end(const append_only::AofParser& reader) {
  const auto& seal = reader.last_record();
  const auto id = seal ? ReplicationId::parse(seal->replid) : std::nullopt;
  if (!id || reader.valid_until() < reader.block_begin()) return std::nullopt;
  const auto tail = static_cast<std::int64_t>(reader.valid_until() - reader.block_begin());
  return RdbFacts::Replication{.id = *id, .offset = seal->offset + tail};
}

bool begins_with_snapshot(const std::string& path) {
  std::array<char, 16> head{};
  const auto file = FileReader::open(path);
  return file && file->read_at(0, head) && begins_as_snapshot({head.data(), head.size()});
}

std::optional<std::uint64_t> find_in_file(const FileReader& file, std::uint64_t from, std::uint64_t until,
                                          std::string_view text) {
  std::vector<char> bytes(kFileReadSize);
  for (std::uint64_t at = from; at + text.size() <= until;) {
    const auto got =
        file.read_at(at, std::span(bytes.data(), std::min<std::uint64_t>(kFileReadSize, until - at)));
    if (!got || *got < text.size()) return std::nullopt;
    const std::size_t found = std::string_view(bytes.data(), *got).find(text);
    if (found != std::string_view::npos) return at + found;
    at += *got - text.size() + 1;  // Overlap the chunks, because a match can span two of them.
  }
  return std::nullopt;
}

bool find_checksum_record(const std::string& path, std::uint64_t from, std::string_view secret,
                          const RecordVisitor& visit) {
  const auto file = FileReader::open(path);
  if (!file) return false;
  std::vector<char> bytes(kFileReadSize);
  std::size_t kept = 0;  // This many bytes are carried over, because a record can span two chunks.
  for (std::uint64_t at = from;;) {
    const auto got = file->read_at(at + kept, std::span(bytes.data() + kept, bytes.size() - kept));
    if (!got || *got == 0) return false;
    const std::string_view piece(bytes.data(), kept + *got);
    const auto visit_here = [&](std::size_t place, const append_only::ChecksumRecord& seal) {
      return visit(at + place, seal);
    };
    if (append_only::find_record(piece, secret, visit_here)) return true;
    kept = std::min(piece.size(), append_only::ChecksumRecord::kLongestLine);
    at += piece.size() - kept;
    std::memmove(bytes.data(), piece.data() + piece.size() - kept, kept);
  }
}

}  // namespace skein
