// A file that grows at its end. What could not be written as a whole is not there at all.
//
// One thread at a time.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include <skein/base/result.h>

namespace skein {

class AppendFile {
 public:
  // Empty, whatever had the name before.
  static Result<AppendFile> create(const std::string& path);
  // One that is there. Refuses while another process has it.
  static Result<AppendFile> open(const std::string& path);
  // Whether it is locked, so that `open` would refuse.
  [[nodiscard]] static bool is_held(const std::string& path);

  AppendFile(AppendFile&& other) noexcept;
  AppendFile& operator=(AppendFile&& other) = delete;
  ~AppendFile();

  // All of it, or nothing and an error: then it may be tried again.
  Result<void> append(std::span<const std::string_view> pieces);
  // What has been appended outlives the machine. After an error nobody knows what does: the file is not to be
  // written any more.
  Result<void> sync();
  [[nodiscard]] std::uint64_t size() const { return size_; }
  // Whether anybody can find it again: it has a name.
  [[nodiscard]] bool has_name() const;

 private:
  AppendFile(int descriptor, std::uint64_t size) : descriptor_(descriptor), size_(size) {}
  static Result<AppendFile> open(const std::string& path, int flags);

  int descriptor_;
  std::uint64_t size_;
  bool has_half_ = false;  // of something that could not be written, at its end
};

}  // namespace skein
