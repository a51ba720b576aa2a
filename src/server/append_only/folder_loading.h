// Loads what an append-only folder holds: the base, then the increments, in slices, so that the node serves
// other events meanwhile.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <asio/io_context.hpp>

#include <skein/append_only/manifest.h>
#include <skein/server/snapshots/loading.h>

#include "log_replay.h"

namespace skein {

class AppendFolder;
class JobThread;
class Log;
struct Settings;

class FolderLoading {
 public:
  struct Parts {
    asio::io_context& loop;
    const Settings& settings;
    LogReplay::Parts replay;
    Loading& loading;
    JobThread& jobs;
    Log& logger;
  };
  struct Loaded {
    Result<void> outcome;
    // The base's facts beside its keys, and where the data stands in which history, if that is certain.
    RdbFacts facts;
    std::string secret{};  // of the last file's seals, if it has one
    // To be written at the end of the last file, which somebody has edited: the history that stood there has
    // ended.
    std::string edit_line{};
    bool is_whole = true;  // false: rdb-skip-unsupported has left something of the base out
  };
  explicit FolderLoading(Parts parts) : parts_(parts) {}

  // `done` comes once, from the event loop. The keyspace is empty.
  void begin(const AppendFolder& folder, const append_only::Manifest& manifest,
             std::function<void(Loaded)> done);
  // The same as the first thing of a process: the last file is mended where the machine has stopped while it
  // was written.
  void begin_at_start(const AppendFolder& folder, const append_only::Manifest& manifest,
                      std::function<void(Loaded)> done);
  // As `begin`, finished when it returns.
  Loaded load_now(const AppendFolder& folder, const append_only::Manifest& manifest);

 private:
  struct File {
    std::string path;
    std::uint64_t size = 0;
    std::uint64_t at = 0;  // where its commands begin
  };
  [[nodiscard]] Result<void> cut_torn_end(const std::string& path, std::optional<std::uint64_t> torn) const;
  void load_base(const std::string& path, bool may_go_on);
  void on_base(const Loading::Loaded& loaded);
  void replay_next();
  void go_on();
  [[nodiscard]] Result<void> end_file();
  // Takes the history of the replication stream from the last file's end.
  void take_history(const append_only::LogReader& reader);
  void note_edits(const File& file, const append_only::Edits& edits);
  [[nodiscard]] Result<void> cut(const File& file, std::uint64_t whole) const;
  [[nodiscard]] Error refuse_file(const File& file, std::string_view why) const;
  [[nodiscard]] bool is_last() const;
  void end(Result<void> outcome);

  Parts parts_;
  std::function<void(Loaded)> done_;
  std::vector<File> files_;  // of commands, the next first
  std::size_t next_ = 0;
  bool has_base_ = false;  // the first of them
  std::unique_ptr<LogReplay> replay_;
  RdbFacts facts_;
  std::string secret_;
  append_only::Edits edits_;  // of the files read so far
  std::vector<std::string> edited_;
  bool is_changed_ = false;  // the list of files, or a file's length, by others than servers
  bool breaks_history_ = false;
  std::string manifest_;
  std::uint64_t done_bytes_ = 0;
  bool replays_ = false;
  bool is_whole_ = true;
  bool at_once_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace skein
