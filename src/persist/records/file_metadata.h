// Collects the AUX fields and function libraries of an RDB file.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include <skein/base/ids.h>
#include <skein/persist/rdb_writer.h>

namespace skein::rdb {

class FileMetadata {
 public:
  // Records an AUX field. Unknown fields and invalid values are ignored, because they are not user data.
  // `databases` is this server's number of databases.
  void take_aux(std::string_view name, std::string_view value, std::uint64_t databases);
  void take_library(std::string_view code) { facts_.functions.emplace_back(code); }

  [[nodiscard]] const RdbFacts& facts() const { return facts_; }

 private:
  std::optional<ReplicationId> replication_id_;
  std::optional<std::int64_t> replication_offset_;
  std::optional<ReplicationId> former_id_;
  std::optional<std::int64_t> former_offset_;
  std::int64_t stream_db_ = 0;
  RdbFacts facts_;
};

}  // namespace skein::rdb
