// Lets a standalone primary that has crashed copy the dataset of a replica before it serves. PrimaryRecovery
// chooses that replica, which sends the data over its own authenticated link. The primary opens no
// connection.
//
// While the server runs, this class keeps the note up to date from which the next start learns whether to
// wait.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include <asio/io_context.hpp>

#include <skein/replication/primary_recovery.h>
#include <skein/server/replication/full_sync.h>

namespace skein {

class AppendOnly;
class LoadedFiles;
class Replication;
class Role;
class SentinelHandover;
class Session;
class SessionRegistry;
struct InfoFacts;
struct NodeCondition;

class CrashRecovery {
 public:
  struct Parts {
    asio::io_context& loop;
    FullSync::Parts sync;
    const Role& role;
    SessionRegistry& sessions;
    Replication& replication;
    const AppendOnly& append_only;
    SentinelHandover& sentinels;
    LoadedFiles& loaded_files;
  };
  explicit CrashRecovery(const Parts& parts) : parts_(parts) {}

  // Call it once the files are loaded. `done` is called when the server may serve, which is before this
  // function returns if there is nothing to wait for. Clients get LOADING until then.
  void begin(std::function<void()> done);
  // Call it on every cron tick.
  void on_cron();
  // Call it whenever the role, the replication ID or the replicas may have changed.
  void update_note();
  // Abandons a copy and leaves the note as it is, because the server is exiting.
  void stop();
  // Makes the next start serve the files without a recovery.
  void discard_note();

  [[nodiscard]] bool is_under_way() const { return recovery_.has_value(); }
  // These two implement the functions of the same names in ProcessActions.
  [[nodiscard]] bool on_recovery_offer(const Session& session, std::string_view text);
  [[nodiscard]] bool on_recovery_data(const Session& session, std::string_view bytes);
  void on_closed(const Session& session);

  void fill(InfoFacts& facts) const;
  void fill(NodeCondition& node) const;

 private:
  struct Copy {
    std::string replica;
    DataStamp data;
    std::optional<std::uint64_t> sender;  // The ID of its session, until all data has arrived.
    std::shared_ptr<FullSync> sync;
  };

  [[nodiscard]] bool is_persistent_standalone() const;
  [[nodiscard]] bool has_restored_files() const;
  void mark_own_rdb() const;
  void on_installed(const FullSync::Installed& installed);
  void fail_copy(std::string_view why);
  void finish_if_done();

  Parts parts_;
  std::optional<PrimaryRecovery> recovery_;
  std::optional<Copy> copy_;
  std::function<void()> done_;
  bool has_copied_ = false;
  bool keeps_note_ = false;       // The server is past its recovery, and is not exiting.
  std::set<std::string> synced_;  // The addresses of the replicas that the note counts.
};

}  // namespace skein
