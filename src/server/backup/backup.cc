#include "backup.h"

#include <atomic>
#include <future>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/base/text.h>
#include <skein/disk/new_file.h>

#include "dump_scanner.h"
#include "layout.h"
#include "manifest.h"
#include "progress.h"

namespace skein {

namespace {

constexpr std::size_t kParallelDownloads = 8;
// A primary sends a newline every second while it prepares the snapshot.
constexpr seconds kDownloadTimeout{120};

// Receives one primary's RDB file. The reply to SYNC is "$<length>" or "$EOF:<mark>" on a line of its own,
// and in the second form the data ends with the mark.
class Download {
 public:
  Download(const LiveShard& shard, std::atomic<std::uint64_t>& progress)
      : shard_(shard), progress_(progress), scanner_(shard.slots, {}) {}

  Result<BackupFile> run(const Login& login, const std::filesystem::path& path) {
    auto file = NewFile::create(path.string() + ".tmp", true);
    if (!file) return file.error();
    if (auto requested = request(login); !requested) return requested.error();
    if (auto received = receive(*file); !received) return received.error();
    if (auto complete = scanner_.finish(); !complete) return complete.error();
    if (auto committed = file->commit(path.string()); !committed) return committed.error();
    return BackupFile{
        path, shard_.slots, name_of(shard_), scanner_.keys(), scanner_.bytes(), scanner_.checksum()};
  }

 private:
  Result<void> read_more() {
    const auto bytes = client_.read();
    if (!bytes)
      return Error("the connection was lost or timed out during the transfer. See that server's log");
    input_ += *bytes;
    return {};
  }

  Result<void> request(const Login& login) {
    constexpr std::size_t kLongestHeader = 1024;
    if (auto connected = client_.connect(login, shard_.address); !connected) return connected;
    if (auto set = client_.call({"REPLCONF", "capa", "eof", "rdb-only", "1"}); !set) return set.error();
    if (auto sent = client_.send("SYNC\r\n"); !sent) return sent;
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
      const std::size_t usable = mark_.empty()
                                     ? std::min<std::uint64_t>(input_.size(), length_ - scanner_.bytes())
                                     : input_.size() - std::min(input_.size(), mark_.size());
      const std::string_view data(input_.data(), usable);
      if (auto valid = scanner_.feed(data); !valid) return valid;
      if (auto written = file.write(data); !written) return written;
      progress_ += usable;
      input_.erase(0, usable);
      if (mark_.empty() ? scanner_.bytes() == length_ : input_ == mark_) return {};
      if (auto more = read_more(); !more) return more;
    }
  }

  const LiveShard& shard_;
  std::atomic<std::uint64_t>& progress_;
  BlockingClient client_{kDownloadTimeout};
  DumpScanner scanner_;
  std::string input_;
  std::string mark_;
  std::uint64_t length_ = 0;
};

Result<std::vector<BackupFile>> download_all(const Login& login, const std::vector<LiveShard>& shards,
                                             const std::filesystem::path& directory) {
  std::vector<Result<BackupFile>> outcomes(shards.size(), BackupFile{});
  std::atomic<std::size_t> next = 0;
  std::atomic<std::uint64_t> bytes = 0;
  const auto work = [&] {
    for (std::size_t i = next++; i < shards.size(); i = next++) {
      outcomes[i] = Download(shards[i], bytes).run(login, directory / name_of_shard_file(i));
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
  std::vector<BackupFile> files;
  for (std::size_t i = 0; i < shards.size(); ++i) {
    if (!outcomes[i]) return outcomes[i].error().within(name_of(shards[i]));
    files.push_back(*outcomes[i]);
  }
  return files;
}

Result<void> write_backup(const Login& login, const std::vector<LiveShard>& shards,
                          const std::filesystem::path& directory) {
  const UnixMillis created = read_wall_clock();
  fmt::print(stderr, "Waiting for {}, which can take repl-diskless-sync-delay to start\n",
             counted(shards.size(), "snapshot", "snapshots"));
  const auto files = download_all(login, shards, directory);
  if (!files) return files.error();
  const auto now = read_layout(login);
  if (!now) return now.error().within("slots may have moved during the backup");
  if (!is_same_layout(shards, *now))
    return Error("slots moved during the backup, through resharding or a failover. Run it again");
  if (auto written = write_manifest(directory, *files, created); !written) return written;
  std::uint64_t keys = 0;
  for (const BackupFile& file : *files) {
    fmt::print("{}: {} keys, {} bytes, from {}\n", file.path.filename().string(), file.keys,
               file.bytes.value_or(0), file.node);
    keys += file.keys;
  }
  fmt::print("Backed up {} from {} to {}\n", counted(keys, "key", "keys"),
             counted(files->size(), "shard", "shards"), directory.string());
  return {};
}

}  // namespace

Result<void> back_up(const Login& login, const std::filesystem::path& directory) {
  const auto shards = read_layout(login);
  if (!shards) return shards.error();
  std::error_code error;
  // The files hold all data, so other users must not read them.
  if (std::filesystem::create_directories(directory, error))
    std::filesystem::permissions(directory, std::filesystem::perms::owner_all, error);
  // These are left behind if the command is interrupted.
  for (std::size_t i = 0; !error && i < shards->size(); ++i)
    std::filesystem::remove(directory / (name_of_shard_file(i) + ".tmp"), error);
  if (!error && !std::filesystem::is_empty(directory, error) && !error)
    return Error(directory.string() + " is not empty. Name a new directory");
  if (error) return Error(fmt::format("cannot use {}: {}", directory.string(), error.message()));
  auto written = write_backup(login, *shards, directory);
  for (std::size_t i = 0; !written && i < shards->size(); ++i)
    std::filesystem::remove(directory / name_of_shard_file(i), error);
  return written;
}

}  // namespace skein
