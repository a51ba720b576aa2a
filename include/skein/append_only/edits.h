// Detects manual edits to an AOF that has checksum records.
//
// A file counts as edited if a block's length differs from its record, or a record refers to an offset at
// which no record ends any more. An edited AOF is loaded but gets a new replication ID, because replicas with
// the old ID have different data. The server then appends this annotation:
//
//   #edited <checksum of all earlier edits>\r\n
//
// This annotation stops the same edits from being reported at the next start. Redis ignores the line.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

namespace skein::append_only {

class Edits {
 public:
  static constexpr std::string_view kMark = "#edited ";

  // Starts the next file of the AOF. Edits that were found in earlier files still count.
  void begin_file();

  // Records that the block before offset `at` is parsable, but that its `size` differs from its checksum
  // record.
  void note_block(std::uint64_t at, std::uint64_t size, std::uint64_t sum);
  // Records an edit when the secret (the per-file token in checksum records) changes at offset `at`. A server
  // uses one secret per file, so the change means that two files were concatenated.
  void note_other_secret(std::uint64_t at, std::string_view secret);
  // Records a checksum record that ends at offset `end`. Its fsynced length, `synced`, must be the end of an
  // earlier record; otherwise the file was edited.
  void note_record(std::uint64_t end, std::uint64_t synced);
  // Examines an annotation line. A matching #edited line means that the edits so far were already handled by
  // changing the replication ID.
  void note_line(std::string_view line);

  // Returns whether there are edits that no later #edited line covers.
  [[nodiscard]] bool are_new() const { return are_new_; }
  // Returns the offset at which the first new edit in this file was detected.
  [[nodiscard]] std::optional<std::uint64_t> first_at() const { return first_at_; }
  // Returns the #edited line that covers all edits found so far.
  [[nodiscard]] std::string line() const;

 private:
  void add(std::uint64_t at, std::string_view what);

  std::uint64_t sum_ = 0;
  bool are_new_ = false;
  std::optional<std::uint64_t> first_at_;
  // The end offsets of the checksum records, starting with the last fsynced one.
  std::deque<std::uint64_t> ends_;
};

}  // namespace skein::append_only
