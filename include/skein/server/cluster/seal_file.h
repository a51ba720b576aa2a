// Reads and writes the seal file beside nodes.conf. All functions block, and only one thread may use an
// object.
#pragma once

#include <optional>
#include <string>

#include <skein/cluster/node/shard_record/seal.h>
#include <skein/disk/descriptor.h>

namespace skein {

class SealFile {
 public:
  // Returns nullopt if the file is missing or erased.
  [[nodiscard]] static Result<std::optional<insync::Seal>> read(const std::string& path);
  // Replaces the seal durably. After an error, the file may hold the old seal, the new one or none.
  [[nodiscard]] Result<void> write(const std::string& path, const insync::Seal& seal);
  // Durably removes any seal that this object has written.
  [[nodiscard]] Result<void> erase();

 private:
  [[nodiscard]] bool is_at(const std::string& path) const;

  Descriptor file_;  // It is open while the file may hold a seal from this object.
  std::string path_;
};

}  // namespace skein
