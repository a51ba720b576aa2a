// The disk as the configuration parser sees it.
#pragma once

#include <skein/config/parse.h>

namespace skein {

// Reads configuration text to its end and normalizes it. Stops early if the input is too large or is not
// configuration text. `path` is empty for standard input.
[[nodiscard]] Result<std::string> read_config_text(int descriptor, const std::string& path);

class DiskConfigFiles final : public ConfigFiles {
 public:
  Result<std::string> read(const std::string& path) override;
  std::vector<std::string> expand(const std::string& pattern) override;
  Result<void> enter_directory(const std::string& path) override;
  std::string directory() override;
  bool is_client_certificate(const std::string& path) override;
};

// The same seen from another directory, without going there.
class ConfigFilesFrom final : public ConfigFiles {
 public:
  explicit ConfigFilesFrom(std::string directory) : directory_(std::move(directory)) {}

  Result<std::string> read(const std::string& path) override;
  std::vector<std::string> expand(const std::string& pattern) override;
  Result<void> enter_directory(const std::string& path) override;
  std::string directory() override { return directory_; }
  bool is_client_certificate(const std::string& path) override;

 private:
  [[nodiscard]] std::string from_here(const std::string& path) const;

  std::string directory_;
};

}  // namespace skein
