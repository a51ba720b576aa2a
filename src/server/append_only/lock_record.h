// Defines the record that Skein stores in the lock file of the AOF directory. Redis does not read or change
// it.
//
// The record is one line that fits in a disk sector, so it is written atomically even during a power failure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <skein/disk/file_stamp.h>

namespace skein {

struct LockRecord {
  // This identifies the RDB file that the server last saved or loaded.
  std::optional<FileStamp> dump{};
  // This marker says that a full sync has replaced the dataset, and the AOF still contains the old one.
  struct Replaced {
    std::uint64_t files = 0;  // The marker applies only to AOF files with this fingerprint.
    bool is_in_dump = false;  // The RDB file contains the new dataset or a later state of it.
    friend bool operator==(const Replaced&, const Replaced&) = default;
  };
  std::optional<Replaced> replaced{};
  // This marker says that an RDB file continues the data of a closed AOF, without missing any of its writes.
  struct Continued {
    std::uint64_t files = 0;  // The marker applies only to AOF files with this AofDirectory::stamp().
    FileStamp rdb{};
    bool is_later = false;  // The RDB file was written while the AOF was off.
    friend bool operator==(const Continued&, const Continued&) = default;
  };
  std::optional<Continued> continued{};
  // The AOF was turned on while the server ran, and the server has neither turned it off nor stopped cleanly.
  bool stays_on = false;

  [[nodiscard]] std::string text() const;
  // Returns nullopt if the text is not a record or its checksum does not match.
  [[nodiscard]] static std::optional<LockRecord> parse(std::string_view text);
  friend bool operator==(const LockRecord&, const LockRecord&) = default;
};

// Returns the contents of a lock file: the record, or spaces if there is none, and a line naming the lock
// holder.
[[nodiscard]] std::string encode_lock_file(const std::optional<LockRecord>& note, std::string_view host,
                                           int process);
// Returns the lock holder, such as "process 12 on host a", or an empty string if the file does not name one.
[[nodiscard]] std::string parse_lock_holder(std::string_view lock_file);

}  // namespace skein
