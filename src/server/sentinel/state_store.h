// Where a Sentinel keeps what it must know after a restart: in its configuration file, as redis-sentinel
// does, or where that cannot be written, in `sentinel-<port>.state` in its folder.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <skein/base/result.h>
#include <skein/config/parse.h>

namespace skein {

class SentinelStateStore {
 public:
  using Statements = std::vector<std::vector<std::string>>;

  // The text of the configuration file passes through it before it is written.
  using LastEdit = std::function<std::string(std::string)>;

  SentinelStateStore(std::string config_file, std::string state_file, LastEdit last_edit = std::identity())
      : config_file_(std::move(config_file)),
        state_file_(std::move(state_file)),
        last_edit_(std::move(last_edit)) {}

  // What counts at a start: the lines of the configuration, and what was kept beside it. `notice` says
  // whether the other file was read, or why not; empty: there is none.
  [[nodiscard]] Result<std::vector<ForeignLine>> read(std::vector<ForeignLine> lines, std::string& notice);

  // On the disk when it returns without an error: the other file has it where `trouble` says something.
  [[nodiscard]] Result<void> save(const Statements& statements);
  // Why the configuration file was not written the last time; empty: it was.
  [[nodiscard]] const std::string& trouble() const { return trouble_; }
  [[nodiscard]] const std::string& state_file() const { return state_file_; }

 private:
  [[nodiscard]] Result<void> write_config(const Statements& statements) const;
  [[nodiscard]] Result<void> write_beside(const Statements& statements) const;
  [[nodiscard]] Result<void> remove_state_file() const;

  std::string config_file_;
  std::string state_file_;
  LastEdit last_edit_;
  Statements given_;  // by the configuration file, as long as it is not written
  std::string trouble_;
};

}  // namespace skein
