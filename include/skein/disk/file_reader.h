// A file that is read from anywhere and does not change meanwhile.
//
// Opened once: that another file takes its name later, or that the name goes, changes nothing.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include <skein/base/result.h>
#include <skein/disk/descriptor.h>

namespace skein {

class FileReader {
 public:
  static Result<FileReader> open(const std::string& path);

  [[nodiscard]] std::uint64_t size() const { return size_; }
  // As many bytes as there are from `offset` on, or fit.
  Result<std::size_t> read_at(std::uint64_t offset, std::span<char> into) const;
  // The same behind what this function gave last, also of a pipe.
  Result<std::size_t> read_next(std::span<char> into) const;

 private:
  FileReader(int descriptor, std::uint64_t size) : descriptor_(descriptor), size_(size) {}

  Descriptor descriptor_;
  std::uint64_t size_;
};

// Fails, naming the file, if it is too large to be a nodes.conf or an AOF manifest. Call this before reading
// such a file into memory. A missing file passes.
[[nodiscard]] Result<void> check_state_file_size(const std::string& path);

}  // namespace skein
