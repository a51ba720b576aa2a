// A server's note in the lock file of its append-only folder. Other servers neither read nor change it.
//
// One line, short enough to be written as a whole: also by a disk that is cut off.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <skein/disk/file_stamp.h>

namespace skein {

struct FolderNote {
  // The dump that the server has written or loaded last.
  std::optional<FileStamp> dump{};
  // Another data set has taken the place of what these files hold, and is not among them yet.
  struct Replaced {
    std::uint64_t files = 0;  // their fingerprint: of what came later this says nothing
    bool is_in_dump = false;  // the dump has it, or a later state of it
    friend bool operator==(const Replaced&, const Replaced&) = default;
  };
  std::optional<Replaced> replaced{};

  [[nodiscard]] std::string text() const;
  // Nothing: it is none, or torn.
  [[nodiscard]] static std::optional<FolderNote> parse(std::string_view text);
  friend bool operator==(const FolderNote&, const FolderNote&) = default;
};

// All that a lock file holds: the note, or blanks in its place, and a line that names the lock's holder.
[[nodiscard]] std::string text_of_lock_file(const std::optional<FolderNote>& note, std::string_view host,
                                            int process);
// "process 12 on host a"; empty: the text does not say.
[[nodiscard]] std::string holder_in(std::string_view lock_file);

}  // namespace skein
