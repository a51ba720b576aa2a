// Loads an AOF: first the base file, then the incremental files. It works in short time slices, so that the
// server can handle other events meanwhile.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <asio/io_context.hpp>

#include <skein/append_only/manifest.h>
#include <skein/server/snapshots/loading.h>

#include "aof_replay.h"

namespace skein {

class AofDirectory;
class JobThread;
class Log;
struct Settings;

class AofLoader {
 public:
  struct Parts {
    asio::io_context& loop;
    const Settings& settings;
    AofReplay::Parts replay;
    Loading& loading;
    JobThread& jobs;
    Log& logger;
  };
  struct Loaded {
    Result<void> outcome;
    // This holds the base file's metadata, and the replication ID and offset of the dataset if they are
    // certain.
    RdbFacts facts;
    std::string secret{};  // This is the token in the last file's checksum records, if it has any.
    // If the AOF was edited or one of its files has changed, the caller must append this line to the last AOF
    // file. The line declares that the replication ID stored in that file is no longer valid.
    std::string edit_line{};
    bool is_whole = true;  // This is false if rdb-skip-unsupported skipped part of the base file.
  };
  explicit AofLoader(Parts parts) : parts_(parts) {}

  // Starts loading into the keyspace, which must be empty. Calls `done` once, when loading has ended.
  void begin(const AofDirectory& folder, const append_only::Manifest& manifest,
             std::function<void(Loaded)> done);
  // Like `begin`, but for server startup: it compares the files with the manifest, and truncates the last
  // file if a power failure left a torn write.
  void begin_at_start(const AofDirectory& folder, const append_only::Manifest& manifest,
                      std::function<void(Loaded)> done);
  // Like `begin`, but blocks until loading has finished.
  Loaded load_now(const AofDirectory& folder, const append_only::Manifest& manifest);

 private:
  struct File {
    std::string path;
    std::uint64_t size = 0;
    std::uint64_t at = 0;  // The commands start at this offset, after any RDB preamble.
  };
  // The result of checking the AOF's files against the digests and sizes in the manifest. Only the load at
  // startup makes this check, so a later reload sees the default values.
  struct Comparison {
    std::string last_secret;      // The last file should have this secret.
    bool has_other_file = false;  // A file was replaced or changed after the server wrote it.
    bool is_short = false;        // The last file is shorter than when it was closed.
  };
  [[nodiscard]] Result<void> compare_files(const AofDirectory& folder, const append_only::Manifest& manifest);
  void note_changed_file(std::string_view change);
  [[nodiscard]] Result<void> repair_torn_end(const std::string& path,
                                             std::optional<std::uint64_t> torn) const;
  void load_base(const std::string& path, bool may_go_on);
  void on_base(const Loading::Loaded& loaded);
  void replay_next();
  void resume();
  [[nodiscard]] Result<void> end_file();
  // Restores the replication ID and offset from the checksum record at the end of the file.
  void restore_position(const append_only::AofParser& reader);
  void note_edits(const File& file, const append_only::Edits& edits);
  [[nodiscard]] Result<void> cut(const File& file, std::uint64_t whole) const;
  [[nodiscard]] Error refuse_file(const File& file, std::string_view why) const;
  [[nodiscard]] bool is_last() const;
  void end(Result<void> outcome);

  Parts parts_;
  std::function<void(Loaded)> done_;
  std::vector<File> files_;  // The files are listed in load order.
  std::size_t next_ = 0;
  bool has_base_ = false;  // The first entry of `files_` is a base file.
  std::unique_ptr<AofReplay> replay_;
  RdbFacts facts_;
  std::string secret_;
  append_only::Edits edits_;  // This describes the manual edits found in the files read so far.
  std::vector<std::string> edited_;
  Comparison comparison_;
  bool is_changed_ = false;  // Something other than a server changed the manifest or the last file's length.
  bool needs_new_id_ = false;
  std::string manifest_;
  std::uint64_t done_bytes_ = 0;
  bool replays_ = false;
  bool is_whole_ = true;
  bool blocking_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace skein
