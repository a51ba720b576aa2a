// Compares the completed files of an AOF with the digests in its manifest. A file that was emptied, cut
// between two commands or replaced can still be parsed, so only the manifest shows that data is missing.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <skein/append_only/manifest.h>

namespace skein {

struct ChangedFile {
  std::string path;
  std::uint64_t size = 0;
  std::uint64_t recorded_size = 0;

  // Returns a sentence that names the file and the change.
  [[nodiscard]] std::string describe() const;
};

// Returns nullopt if the file cannot be read. It reads only the two ends of the file.
[[nodiscard]] std::optional<append_only::FileDigest> read_digest(const std::string& path);

// Returns the completed files that differ from their digests. `directory` is empty or ends with '/'.
[[nodiscard]] std::vector<ChangedFile> find_changed_files(const std::string& directory,
                                                          const append_only::Manifest& manifest);

// Returns an error if files have been emptied and no other file has changed. That is as bad as a missing
// file. If another file has changed too, an operator may have moved the commands there.
[[nodiscard]] Result<void> check_not_emptied(const std::vector<ChangedFile>& changed,
                                             const std::string& manifest_path);

}  // namespace skein
