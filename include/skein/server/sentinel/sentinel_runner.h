// Performs the I/O for the Sentinel state machine: it manages connections, runs scripts, publishes events and
// saves the state to disk.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include <skein/base/result.h>
#include <skein/config/parse.h>
#include <skein/sentinel/sentinel.h>
#include <skein/services/sentinel_actions.h>

namespace skein {

class Log;
class SentinelConnection;
class SentinelStateStore;

class SentinelRunner final : public SentinelActions {
 public:
  struct Hooks {
    std::function<void(std::string_view channel, std::string_view text)> publish;
    std::function<void()> crash;
    // Returns the given configuration file text, updated with the current ACL users.
    std::function<std::string(std::string)> with_users;
    std::function<bool()> is_stopping;
  };
  SentinelRunner(asio::io_context& loop, const Settings& settings, Log& logger, std::string config_file,
                 Hooks hooks);
  ~SentinelRunner() override;

  // Applies the configuration's `sentinel` lines, which may be listed in any order. An error names the
  // offending line.
  [[nodiscard]] Result<void> read(std::vector<ForeignLine> lines);
  // Starts monitoring. Returns an error for the log if the state cannot be saved, because a Sentinel that
  // forgets its votes on restart is unsafe.
  [[nodiscard]] Result<void> start();

  [[nodiscard]] sentinel::Sentinel& sentinel() override { return sentinel_; }
  bool carry_out(sentinel::Effects effects) override;
  Result<void> save_state() override;
  [[nodiscard]] bool can_run(const std::string& path) override;
  [[nodiscard]] bool runs_script(int process) const;

 private:
  using Key = std::pair<sentinel::LinkId, sentinel::Channel>;

  void tick_later();
  void tick();
  void open(const sentinel::Open& open);
  void close(const Key& key);
  void write_log(sentinel::Level level, std::string_view text);
  void write_log(const sentinel::Event& event);
  void resolve(const std::string& host);
  void start_script(const sentinel::StartScript& start);
  void collect_scripts();

  asio::io_context& loop_;
  const Settings& settings_;
  Log& log_;
  Hooks hooks_;
  std::unique_ptr<SentinelStateStore> store_;
  sentinel::Sentinel sentinel_;
  std::vector<std::vector<std::string>> saved_;  // The `sentinel` lines that were last saved to disk.
  asio::steady_timer timer_;
  std::map<Key, std::shared_ptr<SentinelConnection>> connections_;
  std::map<std::string, std::unique_ptr<class NameLookup>> lookups_;
  std::map<sentinel::ScriptId, int> scripts_;  // The process ID of each running script.
};

}  // namespace skein
