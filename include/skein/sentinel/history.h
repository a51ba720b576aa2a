// A server's replication history as INFO reports it: its current and previous replication IDs and offsets.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace skein::sentinel {

struct History {
  std::string id;
  std::uint64_t end = 0;           // The current replication offset (master_repl_offset).
  std::string previous_id;         // The previous replication ID (master_replid2), or empty.
  std::uint64_t previous_end = 0;  // The last offset under the previous replication ID.
  // False if the server has no replication backlog, in which case writes do not advance its offset.
  bool has_backlog = false;
  bool is_untouched = false;  // No client has written since the process started.
  bool has_keys = false;
  bool has_loaded_aof = false;  // The server is known to have loaded keys from an AOF.
  bool keeps_copy_if_demoted = false;
  // Only Skein reports the remaining fields.
  std::optional<std::uint64_t> last_write{};  // The stream has no writes between this offset and `end`.
  // Where the AOF ended from which the server has restarted, if that did not restore a replication ID.
  std::string origin_id{};
  std::uint64_t origin_end = 0;

  // Returns whether the server may have accepted writes under its current replication ID. False positives are
  // possible, because PINGs to replicas also advance the offset.
  [[nodiscard]] bool has_grown() const {
    return previous_id.empty() || (!is_untouched && (!has_backlog || end > previous_end));
  }
  // Returns whether the server has no keys and has inherited no writes from an earlier replication ID. Such a
  // server started empty, or from a snapshot taken before its first write.
  [[nodiscard]] bool is_blank() const {
    return !has_keys && (previous_id.empty() || (previous_end == 0 && !has_grown()));
  }
  // Returns whether a server with an AOF is known to have loaded no keys. Redis counts only those in the
  // AOF's base file.
  [[nodiscard]] bool started_empty() const { return last_write && !has_loaded_aof; }
};

}  // namespace skein::sentinel
