// Detects that two processes on one machine use the same file name in the same directory. It takes a shared
// lock on one byte of the directory, so it blocks nothing, creates no file, and is released on exit.
#pragma once

#include <string>
#include <string_view>

#include <skein/disk/descriptor.h>

namespace skein {

class NameClaim {
 public:
  NameClaim(const std::string& directory, std::string_view name);

  // Returns whether another process has claimed the same name.
  [[nodiscard]] bool is_shared() const;

 private:
  Descriptor descriptor_;
  long offset_;  // The offset of the locked byte, which is a hash of the name.
};

}  // namespace skein
