#include <skein/server/sentinel/sentinel_runner.h>

#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>
#include <algorithm>
#include <csignal>

#include <fmt/format.h>
#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/base/host_text.h>
#include <skein/net/name_lookup.h>
#include <skein/server/log/log.h>
#include <skein/server/sentinel/config_lines.h>
#include <skein/server/sentinel/connection.h>

#include "state_store.h"

namespace skein {

using sentinel::Level;

SentinelRunner::SentinelRunner(asio::io_context& loop, const Settings& settings, Log& logger,
                               std::string config_file, Hooks hooks)
    : loop_(loop),
      settings_(settings),
      log_(logger),
      hooks_(std::move(hooks)),
      store_(std::make_unique<SentinelStateStore>(std::move(config_file), sentinel_state_file(settings),
                                                  hooks_.with_users)),
      sentinel_(Random::from_system(), read_clocks()),
      timer_(loop) {}

SentinelRunner::~SentinelRunner() = default;

Result<void> SentinelRunner::read(std::vector<ForeignLine> lines) {
  sentinel_.settings().requirepass = settings_.requirepass;
  std::string notice;
  auto all = store_->read(std::move(lines), notice);
  if (!all) return all.error();
  if (!notice.empty()) log_.warning(notice);
  return apply_sentinel_lines(sentinel_, std::move(*all));
}

Result<void> SentinelRunner::start() {
  auto effects = sentinel_.start(settings_.replication_port(), read_clocks());
  if (auto saved = save_state(); !saved) return saved;
  carry_out(std::move(effects));
  tick_later();
  return {};
}

bool SentinelRunner::can_run(const std::string& path) { return is_executable_script(path); }

void SentinelRunner::tick_later() {
  timer_.expires_after(sentinel_.until_next_tick());
  timer_.async_wait([this](const asio::error_code& cancelled) {
    if (!cancelled) tick();
  });
}

void SentinelRunner::tick() {
  collect_scripts();
  sentinel_.set_stopping(hooks_.is_stopping(), read_boot_clock());
  carry_out(sentinel_.tick(read_clocks()));
  tick_later();
}

bool SentinelRunner::carry_out(sentinel::Effects effects) {
  bool is_saved = true;
  for (const sentinel::Effect& effect : effects) {
    if (const auto* open = std::get_if<sentinel::Open>(&effect)) {
      this->open(*open);
    } else if (const auto* close = std::get_if<sentinel::Close>(&effect)) {
      this->close({close->link, close->channel});
    } else if (const auto* send = std::get_if<sentinel::Send>(&effect)) {
      if (const auto found = connections_.find({send->link, send->channel}); found != connections_.end())
        found->second->send(send->words);
    } else if (const auto* event = std::get_if<sentinel::Event>(&effect)) {
      write_log(*event);
      if (event->level != Level::kDebug) hooks_.publish(event->type, event->text);
    } else if (const auto* say = std::get_if<sentinel::Say>(&effect)) {
      write_log(say->level, say->text);
    } else if (std::holds_alternative<sentinel::Save>(effect)) {
      // Skip the write if the state on disk is current, so that several changes in one batch cost one write.
      if (sentinel_.generate_lines() != saved_) is_saved = save_state().has_value();
    } else if (const auto* asked = std::get_if<sentinel::Resolve>(&effect)) {
      resolve(asked->host);
    } else if (const auto* script = std::get_if<sentinel::StartScript>(&effect)) {
      start_script(*script);
    } else if (const auto* killed = std::get_if<sentinel::KillScript>(&effect)) {
      if (const auto found = scripts_.find(killed->script); found != scripts_.end())
        ::kill(found->second, SIGKILL);
    } else if (std::holds_alternative<sentinel::Crash>(effect)) {
      hooks_.crash();
    }
  }
  return is_saved;
}

// Event logging is rate limited, because any client that can PUBLISH on a monitored server can trigger
// events.
void SentinelRunner::write_log(const sentinel::Event& event) {
  constexpr int kBurst = 1000;
  const LogLevel level = event.level == Level::kDebug     ? LogLevel::kDebug
                         : event.level == Level::kVerbose ? LogLevel::kVerbose
                         : event.level == Level::kNotice  ? LogLevel::kNotice
                                                          : LogLevel::kWarning;
  log_.rate_limited("Sentinel events", level, fmt::format("{} {}", event.type, event.text), kBurst);
}

void SentinelRunner::write_log(Level level, std::string_view text) {
  switch (level) {
    case Level::kDebug: return log_.debug(text);
    case Level::kVerbose: return log_.verbose(text);
    case Level::kNotice: return log_.notice(text);
    case Level::kWarning: return log_.warning(text);
  }
}

Result<void> SentinelRunner::save_state() {
  const bool was_writable = store_->trouble().empty();
  auto statements = sentinel_.generate_lines();
  auto saved = store_->save(statements);
  if (saved) saved_ = std::move(statements);
  sentinel_.set_save_error(store_->trouble(), saved ? store_->state_file() : "");
  if (!saved) {
    log_.warning(fmt::format("WARNING: Sentinel was not able to save the new configuration on disk!!!: {}",
                             saved.error().message()));
  } else if (store_->trouble().empty()) {
    log_.notice("Sentinel new configuration saved on disk");
  } else if (was_writable) {
    log_.warning(
        fmt::format("The configuration file cannot be written ({}): saving the Sentinel state to {} instead, "
                    "which is loaded at the next start",
                    store_->trouble(), store_->state_file()));
  }
  return saved;
}

void SentinelRunner::open(const sentinel::Open& open) {
  const Key key{open.link, open.channel};
  SentinelConnection::Hooks hooks;
  hooks.on_reply = [this, key](const Reply& reply) {
    carry_out(sentinel_.on_reply(key.first, key.second, reply, read_clocks()));
  };
  hooks.on_closed = [this, key, host = open.to.host](const std::string& why) {
    if (why.contains("tls-verify-host"))
      log_.rate_limited("refused certificates", LogLevel::kWarning,
                        fmt::format("Cannot connect to {}: {}", host, why));
    connections_.erase(key);
    carry_out(sentinel_.on_closed(key.first, key.second, read_clocks()));
  };
  const auto connection = std::make_shared<SentinelConnection>(loop_.get_executor(), std::move(hooks));
  connections_[key] = connection;
  connection->open(open.to.ip.empty() ? open.to.host : open.to.ip, static_cast<std::uint16_t>(open.to.port),
                   settings_, open.to.host);
}

void SentinelRunner::close(const Key& key) {
  const auto found = connections_.find(key);
  if (found == connections_.end()) return;
  found->second->close();
  connections_.erase(found);
}

void SentinelRunner::resolve(const std::string& host) {
  if (is_ip_address(host) || lookups_.contains(host)) return;
  auto& lookup = lookups_[host];
  lookup = std::make_unique<NameLookup>(loop_.get_executor());
  lookup->start(host, 0, [this, host](const NameLookup::Places& places, const std::string&) {
    // The result is handled later, because the lookup must not be destroyed inside its own callback.
    asio::post(loop_, [this, host, places] {
      lookups_.erase(host);
      carry_out(sentinel_.on_resolved(host, places.empty() ? "" : places.front().address().to_string(),
                                      read_clocks()));
    });
  });
}

void SentinelRunner::start_script(const sentinel::StartScript& start) {
  std::vector<char*> words;
  words.reserve(start.words.size() + 1);
  for (const std::string& word : start.words) words.push_back(const_cast<char*>(word.c_str()));
  words.push_back(nullptr);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  // The script must not inherit this process's blocked or ignored signals.
  sigset_t none;
  sigset_t all;
  ::sigemptyset(&none);
  ::sigfillset(&all);
  ::posix_spawnattr_setsigmask(&attributes, &none);
  ::posix_spawnattr_setsigdefault(&attributes, &all);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  // The script inherits no file descriptors other than stdin, stdout and stderr.
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  pid_t process = 0;
  const int failed = ::posix_spawn(&process, words[0], &files, &attributes, words.data(), environ);
  ::posix_spawn_file_actions_destroy(&files);
  ::posix_spawnattr_destroy(&attributes);
  if (failed == 0) scripts_[start.script] = process;
  carry_out(failed == 0 ? sentinel_.on_script_started(start.script, process, read_clocks())
                        : sentinel_.on_script_failed(start.script, read_clocks()));
}

bool SentinelRunner::runs_script(int process) const {
  return std::any_of(scripts_.begin(), scripts_.end(),
                     [&](const auto& one) { return one.second == process; });
}

void SentinelRunner::collect_scripts() {
  for (auto script = scripts_.begin(); script != scripts_.end();) {
    int status = 0;
    if (::waitpid(script->second, &status, WNOHANG) != script->second) {
      ++script;
      continue;
    }
    const auto id = script->first;
    script = scripts_.erase(script);
    carry_out(sentinel_.on_script_ended(id, WIFSIGNALED(status) ? WTERMSIG(status) : 0,
                                        WIFEXITED(status) ? WEXITSTATUS(status) : 0, read_clocks()));
  }
}

}  // namespace skein
