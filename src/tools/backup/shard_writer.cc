#include "shard_writer.h"

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/base/clock.h>
#include <skein/base/text.h>
#include <skein/replication/peer_verdict.h>
#include <skein/server/restore_marker.h>

#include "node_replies.h"

namespace skein {

namespace {

// Returns whether a value is too large to send safely in one command. A value of up to 512 KiB fits into the
// lowest possible proto-max-bulk-len, and RESTORE builds it in milliseconds.
bool is_large_value(const Entry& entry) { return entry.memory() > std::size_t{512} << 10; }

std::int64_t minute_of(UnixMillis time) { return time.value / 60'000; }

// Chooses the format of RESTORE payloads from the target server's version, because servers differ in how they
// encode hash field TTLs and some listpack lengths.
Result<RdbAudience> read_audience(ShardLink& link) {
  auto version = link.read_info("server", "valkey_version");
  const bool is_valkey = version && !version->empty();
  if (version && !is_valkey) version = link.read_info("server", "redis_version");
  if (!version) return version.error();
  std::string_view rest = *version;
  const auto major = static_cast<int>(parse_uint64(take_until('.', rest)).value_or(0));
  const auto minor = static_cast<int>(parse_uint64(take_until('.', rest)).value_or(0));
  if (is_valkey) return audience_of_valkey(major, minor);
  return audience_of(std::pair(major, minor) >= std::pair(8, 8) ? RdbFormat::kRedis88 : RdbFormat::kRedis);
}

}  // namespace

Result<std::uint64_t> ShardWriter::count_evictions() {
  const auto evicted = link_.read_info("stats", "evicted_keys");
  if (!evicted) return evicted.error();
  return parse_uint64(*evicted).value_or(0);
}

Result<void> ShardWriter::begin() {
  const auto audience = read_audience(link_);
  if (!audience) return audience.error();
  dumper_.emplace(false, *audience);
  const auto evictions = count_evictions();
  if (!evictions) return evictions.error();
  evictions_before_ = *evictions;
  return {};
}

Result<void> ShardWriter::check_module(ModuleIndex index, std::string_view origin) {
  const BuiltinModule& module = kBuiltinModules[index];
  const auto probe = link_.call({module.probe_command});
  if (!probe && mentions(probe.error(), "builtin-modules")) {
    print_warning(fmt::format("clients of {} can use the {}'s {} only if builtin-modules includes {}",
                              name_of(link_.shard()), origin, module.values, module.name));
  } else if (!probe && mentions(probe.error(), "unknown command")) {
    return Error(fmt::format("{} cannot load the {}'s {}. Upgrade that server", name_of(link_.shard()),
                             origin, module.values));
  }
  const auto replica = link_.read_info("replication", fmt::format("replica_without_{}", module.name));
  if (!replica) return replica.error();
  if (replica->empty()) return {};
  return Error(describe_module_refusal(ModuleSet::only(index), *replica)).within(name_of(link_.shard()));
}

void ShardWriter::write_whole(const Entry& entry) {
  if (entry.has_expiry()) {
    link_.add(
        {"RESTORE", entry.key(), Digits(entry.expiry().value), dumper_->dump(entry), "REPLACE", "ABSTTL"});
  } else if (entry.type() == ValueType::kString) {
    Entry::Scratch scratch;
    link_.add({"SET", entry.key(), entry.bytes(scratch)});
  } else {
    link_.add({"RESTORE", entry.key(), "0", dumper_->dump(entry), "REPLACE"});
  }
}

// Writes a large collection as many small commands, and falls back to one RESTORE if the server rejects those
// commands. Permissions are not checked in advance, because the ACL user may not be allowed to query them. A
// string is always sent in one command.
Result<void> ShardWriter::write_large(const Entry& entry) {
  if (entry.type() != ValueType::kString && !refused_in_pieces_.contains(entry.encoding())) {
    link_.add({"UNLINK", entry.key()});
    auto sent = link_.flush();
    if (!sent) link_.add({"DEL", entry.key()});  // Fall back to DEL if the server rejects UNLINK.
    append_only::write_key_commands(entry, {}, link_);
    sent = link_.flush();
    if (sent || !is_unavailable_command(sent.error())) return sent;
    refused_in_pieces_.insert(entry.encoding());
    print_warning(fmt::format(
        "{}. Each large {} is sent with one RESTORE instead of in pieces, which blocks that server and can cause a failover",
        sent.error().message(), name_of(entry.type())));
  }
  write_whole(entry);
  auto sent = link_.flush();
  if (sent || !(mentions(sent.error(), "See that server's log") || mentions(sent.error(), "Protocol error")))
    return sent;
  return Error(
      sent.error().message() +
      ". The value was sent as one argument, so check proto-max-bulk-len and client-query-buffer-limit");
}

Result<void> ShardWriter::write(int db, const Entry& entry, UnixMillis now) {
  // Count the written keys by the minute in which they expire, for verify(). Keys that expire more than this
  // many minutes from now are counted as expiring at that horizon, which limits the size of the map.
  constexpr std::int64_t kHorizonMinutes = 3000;
  const std::int64_t horizon = minute_of(now) + kHorizonMinutes;
  // Do not count a hash with field TTLs, because the key disappears when its last field expires.
  if (!entry.has_expiring_fields())
    ++keys_by_expiry_minute_[entry.has_expiry() ? std::min(minute_of(entry.expiry()), horizon) : horizon];
  return replace(db, entry);
}

Result<void> ShardWriter::remove(int db, std::string_view key) {
  if (auto selected = link_.select(db); !selected) return selected;
  link_.add({"UNLINK", key});
  return link_.has_failed() ? link_.flush() : Result<void>();
}

Result<void> ShardWriter::replace(int db, const Entry& entry) {
  if (auto selected = link_.select(db); !selected) return selected;
  if (!is_large_value(entry)) {
    write_whole(entry);
    return link_.has_failed() ? link_.flush() : Result<void>();
  }
  if (auto flushed = link_.flush(); !flushed) return flushed;
  if (auto written = write_large(entry); !written)
    return written.error().within("key " + quote(entry.key().substr(0, 128)));
  return {};
}

Result<void> ShardWriter::remove_partial(int db, const Entry& entry) {
  if (!is_large_value(entry)) return {};
  if (auto flushed = link_.flush(); !flushed) return flushed;
  // If the server rejects SELECT, there is nothing to delete, because the interrupted restore could not write
  // to this database either.
  if (auto selected = link_.select(db); !selected)
    return mentions(selected.error(), "SELECT failed") ? Result<void>() : selected;
  link_.add({"DEL", entry.key()});
  return link_.flush();
}

Result<std::uint64_t> ShardWriter::count_keys(const std::set<int>& databases) {
  std::uint64_t keys = 0;
  for (const int db : databases) {
    if (auto selected = link_.select(db); !selected)
      return selected.error().within(fmt::format(
          "the backup has keys outside database 0, and needs a standalone server with database {}", db));
    if (restored_.count() < kSlotCount) continue;
    const auto size = link_.call({"DBSIZE"});
    if (!size) return size.error();
    keys += static_cast<std::uint64_t>(size->number);
  }
  for (std::uint16_t slot = 0; restored_.count() < kSlotCount && slot < kSlotCount; ++slot) {
    if (!restored_.has(Slot{slot}) || !link_.shard().slots.has(Slot{slot})) continue;
    const auto size = link_.call({"CLUSTER", "COUNTKEYSINSLOT", Digits(slot)});
    if (!size) return size.error();
    keys += static_cast<std::uint64_t>(size->number);
  }
  return keys;
}

// WAIT and WAITAOF only cover writes up to the last one on the same connection, and this connection may have
// been reopened since the keys were restored.
void ShardWriter::write_temporary_key() {
  std::string key;
  for (int i = 0; key.empty() || !link_.shard().slots.has(slot_of_key(key)); ++i)
    key = fmt::format("{}:{}", backup::kRestoreMarker, i);
  link_.add({"SET", key, "", "EX", "60"});
  link_.add({"DEL", key});
}

bool ShardWriter::await_fsync() {
  write_temporary_key();
  const auto synced = link_.call({"WAITAOF", "1", "0", "30000"});
  return synced && !synced->parts.empty() && synced->parts.front().number == 1;
}

Result<bool> ShardWriter::wait_for_replicas(std::size_t wanted, milliseconds timeout) {
  write_temporary_key();
  const auto count = static_cast<std::int64_t>(wanted);
  const auto reached = link_.call({"WAIT", Digits(count), Digits(timeout.count())});
  if (!reached) return reached.error();
  return reached->number >= count;
}

Result<void> ShardWriter::await_replicas() {
  std::size_t wanted = link_.shard().replicas;
  // Outside a cluster, only INFO lists the replicas.
  if (link_.shard().config_epoch.empty()) {
    const auto info = link_.call({"INFO", "replication"});
    if (!info) return info.error();
    wanted = parse_replicas(info->text).size();
  }
  if (wanted == 0 || have_replicas_lagged_) return {};
  const auto reached = wait_for_replicas(wanted, seconds{30});
  if (!reached && !is_unavailable_command(reached.error())) return reached.error();
  have_replicas_lagged_ = !reached || !*reached;
  if (!reached) {
    print_warning(reached.error().message() + ". Without +wait, the replicas may not have all keys yet");
  } else if (have_replicas_lagged_) {
    print_warning(fmt::format("some replicas of {} do not have all keys yet", name_of(link_.shard())));
  }
  return {};
}

Result<void> ShardWriter::verify(const std::set<int>& databases, std::uint64_t other_keys) {
  if (auto flushed = link_.flush(); !flushed) return flushed;
  if (auto connected = link_.connect(); !connected) return connected;
  const auto evictions = count_evictions();
  if (!evictions) return evictions.error();
  if (*evictions > evictions_before_)
    return Error(fmt::format("{} evicted {} keys, because its maxmemory is too low", name_of(link_.shard()),
                             *evictions - evictions_before_));
  const auto found = count_keys(databases);
  if (!found) return found.error();
  // The server's clock decides which keys have expired.
  const auto time = link_.read_info("server", "server_time_usec");
  if (!time) return time.error();
  const auto micros = parse_int64(*time);
  const std::int64_t may_have_expired = minute_of(micros ? UnixMillis{*micros / 1000} : read_wall_clock());
  std::uint64_t expected = other_keys;
  for (const auto& [minute, keys] : keys_by_expiry_minute_) expected += minute > may_have_expired ? keys : 0;
  if (*found >= expected) return {};
  return Error(
      fmt::format("{} has {} keys, but should have at least {}. Another client may have deleted some",
                  name_of(link_.shard()), *found, expected));
}

}  // namespace skein
