// Decides which databases and keys of the source are copied, and into which database. Does no I/O, and may be
// used from any thread.
#pragma once

#include <string>
#include <string_view>

#include <skein/config/command_line.h>

namespace skein::copy {

class Selection {
 public:
  // `options` must outlive this object.
  explicit Selection(const CopyOptions& options) : options_(options) {}

  [[nodiscard]] bool has_database(int source_db) const {
    return options_.source_dbs.empty() || options_.source_dbs.contains(source_db);
  }
  // The marker's name is always selected, so that a copy into the source is noticed.
  [[nodiscard]] bool has_key(std::string_view key) const;
  [[nodiscard]] bool has_filters() const { return !options_.matches.empty() || !options_.excludes.empty(); }
  [[nodiscard]] bool merges_databases() const { return options_.source_dbs.size() > 1; }
  [[nodiscard]] int target_db(int source_db) const { return options_.source_dbs.empty() ? source_db : 0; }

  // Returns the options on one line and in a fixed order, or "all keys".
  [[nodiscard]] std::string text() const;

 private:
  const CopyOptions& options_;
};

}  // namespace skein::copy
