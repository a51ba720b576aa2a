// Reads the commands of one AOF file from disk, starting at a given offset.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <skein/append_only/aof_parser.h>
#include <skein/base/owned_bytes.h>
#include <skein/disk/file_reader.h>
#include <skein/persist/rdb_writer.h>

namespace skein {

// Errors include this advice when an AOF has a command, option or payload that Skein does not support.
inline constexpr std::string_view kUnsupportedAdvice =
    "On the server that wrote the file, stop all writes and run CONFIG SET "
    "aof-use-rdb-preamble yes, then BGREWRITEAOF. 'rdb-skip-unsupported yes' can "
    "skip unsupported keys in the resulting base file, but it never skips commands";

class CommandFile {
 public:
  // Opens the file for reading from offset `at`, which must be after the RDB preamble if there is one.
  // `edits` describes the manual edits found in the preceding files.
  static Result<CommandFile> open(const std::string& path, std::uint64_t at, std::uint64_t until = UINT64_MAX,
                                  append_only::Edits edits = {});

  // Reads about one megabyte and passes its commands to `take`. Returns true at the end of the file. No
  // commands are delivered after a parse error. The arguments stay valid until the next call.
  Result<bool> step(const append_only::AofParser::Take& take);

  [[nodiscard]] const append_only::AofParser& reader() const { return reader_; }
  void collect_flaws() { reader_.collect_flaws(); }
  // These two offsets count from the start of the file. The offsets of reader() count from the `at` that was
  // passed to `open`.
  [[nodiscard]] std::uint64_t offset() const { return begin_ + reader_.offset(); }
  [[nodiscard]] std::uint64_t valid_until() const { return begin_ + reader_.valid_until(); }
  // After the last step, returns true if the file is corrupt and not merely truncated.
  [[nodiscard]] bool is_damaged() const {
    return reader_.is_damaged({bytes_.data() + used_, filled_ - used_});
  }
  // After the last step, returns true if only empty lines follow the last complete command.
  [[nodiscard]] bool ends_blank() const;
  // Returns the number of bytes read so far.
  [[nodiscard]] std::uint64_t read() const { return read_ - begin_; }

 private:
  CommandFile(FileReader file, std::uint64_t at, std::uint64_t until, append_only::Edits edits)
      : file_(std::move(file)), reader_(std::move(edits)), begin_(at), read_(at), until_(until) {}

  FileReader file_;
  append_only::AofParser reader_;
  OwnedBytes bytes_;
  std::size_t filled_ = 0;
  std::size_t used_ = 0;  // This many buffered bytes have been parsed. The rest begin the next command.
  std::uint64_t begin_;
  std::uint64_t read_;
  std::uint64_t until_;
};

// Returns the replication ID and offset at the end of the file, by adding the number of bytes after the last
// checksum record to that record's offset. The result is exact if other servers may have the same stream (see
// IncrFile::keep_offset_exact).
[[nodiscard]] std::optional<RdbFacts::Replication> find_unsealed_end(const append_only::AofParser& reader);

// Returns true if the file starts with an RDB header. A base file contains either an RDB snapshot or
// commands, and an AOF from before Redis 7 can contain both.
[[nodiscard]] bool begins_with_snapshot(const std::string& path);

// Returns the offset of the first occurrence of `text` between the file offsets `from` and `until`.
[[nodiscard]] std::optional<std::uint64_t> find_in_file(const FileReader& file, std::uint64_t from,
                                                        std::uint64_t until, std::string_view text);

// Calls `visit` for each checksum record after offset `from`, and stops when `visit` returns true. Returns
// false if `visit` never returned true.
using RecordVisitor = std::function<bool(std::uint64_t at, const append_only::ChecksumRecord&)>;
[[nodiscard]] bool find_checksum_record(const std::string& path, std::uint64_t from, std::string_view secret,
                                        const RecordVisitor& visit);

}  // namespace skein
