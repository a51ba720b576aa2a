// Persists a Sentinel's state in its configuration file, as redis-sentinel does. If that file is not
// writable, the state goes to `sentinel-<port>.state` in `dir`.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include <skein/base/result.h>
#include <skein/config/parse.h>

namespace skein {

class SentinelStateStore {
 public:
  using Statements = std::vector<std::vector<std::string>>;

  // A function that makes final changes to the configuration file's text before it is written.
  using LastEdit = std::function<std::string(std::string)>;

  SentinelStateStore(std::string config_file, std::string state_file, LastEdit last_edit = std::identity())
      : config_file_(std::move(config_file)),
        state_file_(std::move(state_file)),
        last_edit_(std::move(last_edit)) {}

  // Returns the lines to apply at startup: the configuration's `lines`, merged with the state file. If a
  // state file exists, `notice` gets a log message that says whether it was used.
  [[nodiscard]] Result<std::vector<ForeignLine>> read(std::vector<ForeignLine> lines, std::string& notice);

  // Saves the state durably. If it succeeds and trouble() is not empty, the state went to the state file.
  [[nodiscard]] Result<void> save(const Statements& statements);
  // Returns why the last write of the configuration file failed, or an empty string if it succeeded.
  [[nodiscard]] const std::string& trouble() const { return trouble_; }
  [[nodiscard]] const std::string& state_file() const { return state_file_; }

 private:
  [[nodiscard]] Result<void> write_config(const Statements& statements) const;
  [[nodiscard]] Result<void> write_state_file(const Statements& statements) const;
  [[nodiscard]] Result<void> remove_state_file() const;

  std::string config_file_;
  std::string state_file_;
  LastEdit last_edit_;
  Statements configured_;  // The `sentinel` lines that the configuration file currently contains.
  std::string trouble_;
};

}  // namespace skein
