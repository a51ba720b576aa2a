#include "backup.h"

#include <atomic>
#include <future>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/base/text.h>
#include <skein/disk/new_file.h>
#include <skein/replication/valkey_version.h>

#include "backup_directory.h"
#include "dump_scanner.h"
#include "layout.h"
#include "libraries.h"
#include "node_replies.h"
#include "progress.h"

namespace skein {

namespace {

constexpr std::size_t kParallelDownloads = 8;
// The timeout for each read from the primary. A slow snapshot does not trigger the timeout, because a primary
// sends a newline every second while it prepares the snapshot.
constexpr seconds kDownloadTimeout{120};

struct DownloadedShard {
  DumpSummary dump;
  bool is_recovering = false;  // The primary has restarted, and an absent node may have newer data.
};

// Receives one primary's RDB file. The reply to SYNC is "$<length>" or "$EOF:<mark>" on a line of its own,
// and in the second form the data ends with the mark.
class Download {
 public:
  Download(const LiveShard& shard, std::atomic<std::uint64_t>& progress)
      : shard_(shard), progress_(progress), scanner_(shard.slots, read_wall_clock(), {}) {}

  Result<DownloadedShard> run(const Login& login, const std::filesystem::path& path) {
    auto file = NewFile::create(path.string(), true);
    if (!file) return file.error();
    if (auto requested = request(login); !requested) return requested.error();
    if (auto received = receive(*file); !received) return received.error();
    if (auto complete = scanner_.finish(); !complete) return complete.error();
    if (auto committed = file->commit(path.string()); !committed) return committed.error();
    return DownloadedShard{scanner_.summary(), is_recovering_};
  }

 private:
  Result<void> read_more() {
    const auto bytes = client_->read();
    if (!bytes) return bytes.error().within("during the transfer");
    input_ += *bytes;
    return {};
  }

  Result<void> read_recovery_state() {
    if (shard_.node_id.empty()) return {};
    const auto info = client_->call({"INFO", "cluster"});
    if (info) {
      const std::string state = value_in_info(info->text, "recovery_state");
      is_recovering_ = !state.empty() && state != "none";
      return {};
    }
    if (!is_unavailable_command(info.error())) return info.error();
    print_warning(fmt::format(
        "cannot check whether {} is recovering from a restart and lacks keys. Allow +info for this user",
        name_of(shard_)));
    return {};
  }

  Result<void> request(const Login& login) {
    constexpr std::size_t kLongestHeader = 1024;
    auto primary = connect_to_primary(login, shard_, kDownloadTimeout);
    if (!primary) return primary.error();
    client_ = std::move(primary->client);
    if (auto known = read_recovery_state(); !known) return known;
    // Announce a version, so that Valkey sends an RDB format that can hold hash field TTLs. Redis rejects
    // this option, so an error reply is ignored.
    if (auto told = client_->ask({{"REPLCONF", "version", kVersionForValkey}}); !told) return told.error();
    if (auto set = client_->call({"REPLCONF", "capa", "eof", "rdb-only", "1"}); !set) return set.error();
    if (auto sent = client_->send("SYNC\r\n"); !sent) return sent;
    while (input_.find("\r\n") == std::string::npos && input_.size() < kLongestHeader) {
      if (auto more = read_more(); !more) return more;
      input_.erase(0, input_.find_first_not_of('\n'));
    }
    const std::string header = input_.substr(0, std::min(input_.find("\r\n"), kLongestHeader));
    input_.erase(0, header.size() + 2);
    if (header.starts_with("$EOF:")) mark_ = header.substr(header.find(':') + 1);
    if (header.starts_with('$')) length_ = parse_uint64(header.substr(1)).value_or(0);
    if (mark_.empty() && length_ == 0) return Error("SYNC failed with " + quote(header));
    return {};
  }

  Result<void> receive(NewFile& file) {
    for (;;) {
      const std::size_t usable =
          mark_.empty() ? std::min<std::uint64_t>(input_.size(), length_ - scanner_.summary().bytes)
                        : input_.size() - std::min(input_.size(), mark_.size());
      const std::string_view data(input_.data(), usable);
      if (auto valid = scanner_.feed(data); !valid) return valid;
      if (auto written = file.write(data); !written) return written;
      progress_ += usable;
      input_.erase(0, usable);
      if (mark_.empty() ? scanner_.summary().bytes == length_ : input_ == mark_) return {};
      if (auto more = read_more(); !more) return more;
    }
  }

  const LiveShard& shard_;
  std::atomic<std::uint64_t>& progress_;
  std::unique_ptr<BlockingClient> client_;
  DumpScanner scanner_;
  std::string input_;
  std::string mark_;
  std::uint64_t length_ = 0;
  bool is_recovering_ = false;
};

// A shard that has loaded data only gets a warning, because its recovery stays open for as long as a replica
// is down and no client writes.
Result<void> report_recovery(const LiveShard& shard, const DumpSummary& dump, Completeness& completeness) {
  const std::string what = fmt::format(
      "{} has restarted with {} and is still recovering, so a node that is down may have newer data. Start that node, or see CLUSTER DOCTOR",
      name_of(shard), counted(dump.keys, "key", "keys"));
  if (dump.keys == 0) return completeness.note_missing(what);
  print_warning(what);
  return {};
}

Result<std::vector<DownloadedShard>> download_all(const Login& login, const std::vector<LiveShard>& shards,
                                                  const BackupDirectory& directory) {
  std::vector<Result<DownloadedShard>> outcomes(shards.size(), DownloadedShard{});
  std::atomic<std::size_t> next = 0;
  std::atomic<std::uint64_t> bytes = 0;
  const auto work = [&] {
    for (std::size_t i = next++; i < shards.size(); i = next++) {
      outcomes[i] = Download(shards[i], bytes).run(login, directory.download_path(i));
      if (!outcomes[i]) next = shards.size();
    }
  };
  std::vector<std::future<void>> workers;
  while (workers.size() < std::min(shards.size(), kParallelDownloads))
    workers.push_back(std::async(std::launch::async, work));
  ProgressLine progress("Receiving", 0);
  for (const std::future<void>& worker : workers) {
    while (worker.wait_for(milliseconds{100}) != std::future_status::ready) progress.update(bytes);
  }
  std::vector<DownloadedShard> files;
  for (std::size_t i = 0; i < shards.size(); ++i) {
    if (!outcomes[i]) return outcomes[i].error().within(name_of(shards[i]));
    files.push_back(*outcomes[i]);
  }
  return files;
}

}  // namespace

Result<void> back_up(const Login& login, const std::filesystem::path& path, Completeness& completeness) {
  const auto shards = read_layout(login, &completeness);
  if (!shards) return shards.error();
  BackupDirectory directory(path);
  if (auto opened = directory.open(); !opened) return opened;
  const UnixMillis created = read_wall_clock();
  fmt::print(stderr, "Waiting for {}, which can take repl-diskless-sync-delay to start\n",
             counted(shards->size(), "snapshot", "snapshots"));
  const auto dumps = download_all(login, *shards, directory);
  if (!dumps) return dumps.error();
  const auto unchanged = is_layout_unchanged(login, *shards);
  if (!unchanged) return unchanged.error().within("slots may have moved during the backup");
  if (!*unchanged)
    return Error("slots moved during the backup, through resharding or a failover. Run it again");

  backup::Manifest manifest;
  LibraryVersions libraries;
  for (std::size_t i = 0; i < shards->size(); ++i) {
    const LiveShard& shard = (*shards)[i];
    const DumpSummary& dump = (*dumps)[i].dump;
    if ((*dumps)[i].is_recovering) {
      if (auto allowed = report_recovery(shard, dump, completeness); !allowed) return allowed;
    }
    manifest.push_back({.name = backup::name_of_shard_file(i),
                        .slots = shard.slots,
                        .node = name_of(shard),
                        .keys = dump.keys - dump.expired_keys,
                        .foreign_keys = dump.foreign_keys,
                        .bytes = dump.bytes,
                        .crc32c = dump.crc32c});
    libraries.add(name_of(shard), dump.libraries);
    warn_of_unfinished_restore(name_of(shard), dump, completeness);
  }
  libraries.warn_of_differences();
  if (auto committed = directory.commit(manifest, created); !committed) return committed;
  std::uint64_t keys = 0;
  for (const backup::ShardFile& file : manifest) {
    fmt::print("{}: {} keys, {} bytes, from {}\n", file.name, *file.keys, *file.bytes, file.node);
    keys += *file.keys;
  }
  fmt::print("Backed up {} from {} to {}\n", counted(keys, "key", "keys"),
             counted(manifest.size(), "shard", "shards"), path.string());
  return {};
}

}  // namespace skein
