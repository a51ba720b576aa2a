// Writes the keys of a restore or a live copy to one primary, and checks afterwards that they are there.
#pragma once

#include <map>
#include <optional>
#include <set>

#include <skein/persist/dump_payload.h>

#include "shard_link.h"

namespace skein {

class ShardWriter {
 public:
  // Only the keys in the `restored` slots are counted.
  ShardWriter(const Login& login, const LiveShard& shard, const SlotBitmap& restored,
              ShardLink::Use use = {"restore", seconds{120}})
      : link_(login, shard, use), restored_(restored) {}

  [[nodiscard]] ShardLink& link() { return link_; }

  // Must be called before the first write.
  Result<void> begin();
  // Fails if the primary or one of its replicas could not load the module's values. `origin` names where they
  // come from.
  Result<void> check_module(ModuleIndex index, std::string_view origin);
  // An error of these functions may belong to an earlier key, because writes are pipelined.
  Result<void> replace(int db, const Entry& entry);
  Result<void> remove(int db, std::string_view key);
  // Like replace(), but also counts the key for verify().
  Result<void> write(int db, const Entry& entry, UnixMillis now);
  // Deletes a large key that has expired in the backup. An interrupted restore may have written only some of
  // its elements and no TTL, so the key would never expire by itself.
  Result<void> remove_partial(int db, const Entry& entry);
  // Resets the number of keys that verify() expects. Call it when later writes may overwrite earlier keys,
  // which would otherwise be counted twice.
  void forget_written_keys() { keys_by_expiry_minute_.clear(); }

  Result<std::uint64_t> count_keys(const std::set<int>& databases);
  // Returns whether this many replicas have confirmed all writes in time.
  Result<bool> wait_for_replicas(std::size_t wanted, milliseconds timeout);
  // Waits until the replicas have all writes. A timeout prints a warning and is not an error.
  Result<void> await_replicas();
  // Returns whether WAITAOF has confirmed that all writes are on the primary's disk.
  [[nodiscard]] bool await_fsync();
  // Fails if the primary has restarted, lost its slots, evicted keys, or has fewer keys than were written
  // plus `other_keys`. Keys that may have expired are not counted.
  Result<void> verify(const std::set<int>& databases, std::uint64_t other_keys);

 private:
  void write_temporary_key();
  void write_whole(const Entry& entry);
  Result<void> write_large(const Entry& entry);
  Result<std::uint64_t> count_evictions();

  ShardLink link_;
  SlotBitmap restored_;
  std::optional<ValueDumper> dumper_;
  std::set<Encoding> refused_in_pieces_;
  bool have_replicas_lagged_ = false;
  std::uint64_t evictions_before_ = 0;
  std::map<std::int64_t, std::uint64_t> keys_by_expiry_minute_;
};

}  // namespace skein
