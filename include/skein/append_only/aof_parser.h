// Parses an AOF in chunks. The file contains RESP commands, and annotation lines that start with `#`.
//
// The parser reports the length of the valid prefix. In a truncated file, that prefix ends before the
// incomplete command, or before a MULTI without EXEC, so that commands appended later do not become part of
// the unfinished command or transaction.
//
// A block is the data between two checksum records (checksum_record.h). A block counts as manually edited if
// it can be parsed but its length differs from the recorded length. Disk corruption does not change lengths,
// so a block counts as corrupt in two cases: its length matches but its checksum does not, or it only appears
// too long because an earlier record was damaged or was parsed as part of a value.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/append_only/checksum_record.h>
#include <skein/append_only/edits.h>
#include <skein/resp/request_parser.h>

namespace skein::append_only {

class AofParser {
 public:
  // Receives each parsed command. The arguments are valid only during the call.
  using Take = std::function<void(const Arguments& command)>;
  // Returns the first offset of `text` in a range of the file. The parser uses this callback to search a
  // block of unexpected length for damaged checksum records.
  using Find = std::function<std::optional<std::uint64_t>(std::uint64_t from, std::uint64_t until,
                                                          std::string_view text)>;
  // A byte range that must be removed to make the file loadable.
  struct Flaw {
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
    std::uint64_t suspect_from = 0;  // The data from this offset on may differ from what was written.
  };

  // `edits` holds the edits that were found in the preceding files of the AOF.
  explicit AofParser(Edits edits = {}) : edits_(std::move(edits)) { edits_.begin_file(); }
  // Makes the parser continue past corruption while it can parse commands, and collect the bad ranges in
  // flaws().
  void collect_flaws() { collects_flaws_ = true; }

  // Parses `input` and returns the number of bytes consumed. The caller must pass the incomplete remainder
  // again at the start of the next chunk. After an error, nothing more is consumed. No command or line that
  // starts at or after `limit` is parsed.
  std::size_t read(std::string_view input, const Take& take, const Find& find = nullptr,
                   std::size_t limit = SIZE_MAX);
  // Returns a lower bound for the size of the incomplete command at which read() stopped.
  [[nodiscard]] std::size_t wanted() const { return parser_.in_request() ? parser_.wanted() : 0; }

  // Returns the total number of bytes consumed so far.
  [[nodiscard]] std::uint64_t offset() const { return offset_; }
  // Returns the length of the prefix that has only complete commands and transactions and no detected
  // corruption.
  [[nodiscard]] std::uint64_t valid_until() const { return multi_at_.value_or(command_begin()); }
  // Returns whether parsing stopped at offset() because of an error other than truncation.
  [[nodiscard]] bool is_broken() const { return !error_.empty(); }
  [[nodiscard]] const std::string& trouble() const { return error_; }
  // Returns whether the file is corrupt rather than truncated. Call it at the end of the file, with the bytes
  // that read() did not consume. A corrupt length prefix looks like truncation, but a later checksum record
  // proves that the command was written completely.
  [[nodiscard]] bool is_damaged(std::string_view rest) const;
  [[nodiscard]] const std::vector<Flaw>& flaws() const { return flaws_; }
  [[nodiscard]] const Edits& edits() const { return edits_; }

  // Returns the last checksum record. If an unedited file ends with this record, replication can resume at
  // the replication offset that the record stores.
  [[nodiscard]] const std::optional<ChecksumRecord>& last_record() const { return last_record_; }
  // Returns whether the file has commands other than SELECT.
  [[nodiscard]] bool has_writes() const { return has_writes_; }
  // Returns the replication offset in the first checksum record after the last such command, if there is one.
  [[nodiscard]] std::optional<ReplOffset> last_write() const { return last_write_; }
  [[nodiscard]] bool ends_with_record() const {
    return last_record_ && block_size_ == 0 && !edits_.are_new();
  }
  // Returns the Unix time in seconds from the last #TS annotation (aof-timestamp-enabled), or 0 if there was
  // none.
  [[nodiscard]] std::int64_t timestamp() const { return timestamp_; }
  // Returns the file offset of the last #TS annotation.
  [[nodiscard]] std::uint64_t timestamp_at() const { return timestamp_at_; }
  // Returns the random token (secret) that marks this file's checksum records, as given in the last
  // #SKEIN:begin line. The result is empty if there was no such line, or if the line had the old format
  // without a secret.
  [[nodiscard]] const std::string& secret() const { return secret_; }
  // Returns whether Skein wrote the bytes after the last #SKEIN record. Skein writes a #SKEIN:begin line
  // before it appends to a closed file, whereas Redis does not.
  [[nodiscard]] bool is_ours() const { return is_ours_; }
  // Returns the offset after the last #SKEIN record, where the block that the next checksum covers starts.
  [[nodiscard]] std::uint64_t block_begin() const { return offset_ - block_size_; }

 private:
  enum class Step : std::uint8_t { kGoOn, kIncomplete };
  // An annotation line that is neither a timestamp nor a checksum record.
  struct Line {
    std::uint64_t begin;
    std::uint64_t end;
    bool has_zeros;  // NUL bytes indicate lost disk sectors, which may have held commands.
  };

  // Returns the offset at which the current command starts. A partly written annotation directly before the
  // command counts as part of the command, so that a truncation removes both.
  [[nodiscard]] std::uint64_t command_begin() const { return torn_line_.value_or(offset_); }

  Step read_line(std::string_view input, std::size_t& at, const Find& find);
  Step read_blank(std::string_view input, std::size_t& at);
  void note_line(std::string_view line);
  void take_begin(std::string_view line);
  Step take_record(std::string_view line, const Find& find);
  // Given a block whose length differs from its checksum record, returns whether the cause is corruption that
  // hid an earlier record, rather than an edit.
  bool hides_damage(const ChecksumRecord& seal, const Find& find);
  Step read_command(std::string_view input, std::size_t& at, const Take& take);
  void track_multi(std::string_view name);
  Step fail(std::string trouble);
  Step fail_in_block(const char* what);
  // Adds the input up to `at` to the current block's length and checksum.
  void add_to_block(std::string_view input, std::size_t at);
  void begin_block(std::size_t at);

  RequestParser parser_;
  Arguments arguments_;
  std::uint64_t offset_ = 0;
  std::optional<std::uint64_t> torn_line_;
  std::optional<std::uint64_t> multi_at_;
  // The offset of the MULTI that was open at the start of the current block, if any.
  std::optional<std::uint64_t> multi_at_block_;
  std::string error_;
  std::vector<Flaw> flaws_;
  bool collects_flaws_ = false;
  Edits edits_;
  std::optional<ChecksumRecord> last_record_;
  bool has_writes_ = false;
  std::optional<ReplOffset> last_write_;
  std::string secret_;
  bool is_ours_ = false;
  std::int64_t timestamp_ = 0;
  std::uint64_t timestamp_at_ = 0;
  // These fields hold the current block's length, its checksum, and how much of the current input chunk they
  // cover.
  std::uint64_t block_size_ = 0;
  std::uint64_t sum_ = 0;
  std::size_t summed_ = 0;
  std::vector<Line> lines_;
};

}  // namespace skein::append_only
