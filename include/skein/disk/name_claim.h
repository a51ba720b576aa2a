// Tells processes of one machine that they use the same name in the same folder. It forbids nothing, makes no
// file, and ends with its process.
#pragma once

#include <string>
#include <string_view>

namespace skein {

class NameClaim {
 public:
  NameClaim(const std::string& folder, std::string_view name);
  ~NameClaim();
  NameClaim(const NameClaim&) = delete;
  NameClaim& operator=(const NameClaim&) = delete;

  // Whether somebody else has claimed it, too.
  [[nodiscard]] bool is_shared() const;

 private:
  int descriptor_;
  long place_;  // the byte of the folder that is locked for this name
};

}  // namespace skein
