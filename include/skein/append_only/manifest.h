// The manifest of a multi-part AOF, which lists the files in load order.
//
// Each file has a line in the format of Redis 7.0: "file <name> seq <number> type <b, i or h>". There is at
// most one base file, followed by incremental files in ascending order. History files are waiting to be
// deleted.
//
// Skein adds comment lines, which Redis drops when it rewrites the manifest. They show whether the manifest
// and its files are still as the server wrote them; src/persist/README.md#the-append-only-file lists them. A
// manifest without files means that the initial rewrite has not finished.
//
// This class does no I/O. The caller must write a changed manifest to disk before it relies on the change.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <skein/base/result.h>

namespace skein::append_only {

struct ListedFile {
  enum class Kind : char { kBase = 'b', kIncrement = 'i', kHistory = 'h' };

  std::string name;  // The name is relative to the AOF directory.
  std::int64_t seq = 0;
  Kind kind = Kind::kIncrement;
  bool operator==(const ListedFile&) const = default;
};

// Identifies the contents of a file that is no longer written. Its ends are enough for that, because they
// have the file's own checksums, and its creation time or its random secret.
struct FileDigest {
  static constexpr std::uint64_t kEndBytes = 4096;

  std::uint64_t size = 0;
  std::uint64_t checksum = 0;  // The CRC-32C of the first kEndBytes, followed by that of the last.
  bool operator==(const FileDigest&) const = default;
};

class Manifest {
 public:
  // `name` is `appendfilename`, the prefix for the names of new files.
  explicit Manifest(std::string name) : name_(std::move(name)) {}
  // Parses a manifest. An error gives the line number and the problem.
  [[nodiscard]] static Result<Manifest> parse(std::string name, std::string_view text);
  [[nodiscard]] std::string text() const;
  [[nodiscard]] bool empty() const { return !base_ && increments_.empty(); }
  // Returns whether the #sum line is missing, because Redis wrote the manifest or an operator edited it.
  [[nodiscard]] bool lacks_checksum() const { return lacks_checksum_; }
  // Returns the machine's boot ID at the time the files were written, or an empty string if it is unknown.
  [[nodiscard]] const std::string& boot() const { return boot_; }
  void set_boot(std::string id) { boot_ = std::move(id); }
  // Returns the size of the last incremental file when it was last closed, or 0 if it is unknown. The file
  // should never be shorter than this.
  [[nodiscard]] std::uint64_t closed_size() const { return closed_size_; }
  void set_closed_size(std::uint64_t size) { closed_size_ = size; }
  // Returns the secret of the checksum records in the last incremental file, which identifies that file while
  // it grows, or an empty string if it is unknown.
  [[nodiscard]] const std::string& last_secret() const { return last_secret_; }
  void set_last_secret(std::string secret) { last_secret_ = std::move(secret); }

  // Returns the files that are no longer written: the base, and every incremental file but the last.
  [[nodiscard]] std::vector<ListedFile> completed_files() const;
  [[nodiscard]] std::optional<FileDigest> digest(const ListedFile& file) const;
  // Sets or clears the digest of a completed file.
  void set_digest(const ListedFile& file, std::optional<FileDigest> digest);

  [[nodiscard]] const std::optional<ListedFile>& base() const { return base_; }
  [[nodiscard]] const std::vector<ListedFile>& increments() const { return increments_; }
  [[nodiscard]] const std::vector<ListedFile>& history() const { return history_; }

  [[nodiscard]] bool names(std::string_view file) const;

  // Adopts a single-file AOF from before Redis 7 as the base file.
  void take_over(std::string file);
  // Adds an incremental file, which receives all later writes.
  const ListedFile& add_incr_file();
  // Adds the base file of a rewrite. The old base and all but the last `kept` incremental files become
  // history.
  const ListedFile& replace_base(bool is_rdb, std::size_t kept);
  // Removes the entries of the obsolete (history) files.
  void forget_history() { history_.clear(); }

 private:
  // Adds a parsed entry. Returns an error message, or null on success.
  [[nodiscard]] const char* add(ListedFile file);
  // Reads one of Skein's comment lines other than #sum, and ignores any other line.
  void read_comment(std::string_view line);
  // Returns a file name with the next free sequence number. The names of obsolete (history) files are
  // skipped, because their pending deletion would remove a new file of the same name.
  [[nodiscard]] std::string new_name(std::int64_t& seq, std::string_view end) const;

  std::string name_;
  bool lacks_checksum_ = false;
  std::string boot_;
  std::uint64_t closed_size_ = 0;
  std::string last_secret_;
  std::map<std::pair<ListedFile::Kind, std::int64_t>, FileDigest> digests_;  // By type and sequence number.
  std::optional<ListedFile> base_;
  std::vector<ListedFile> increments_;
  std::vector<ListedFile> history_;
  // The last sequence numbers that were assigned.
  std::int64_t base_seq_ = 0;
  std::int64_t increment_seq_ = 0;
};

}  // namespace skein::append_only
