// Takes handlers' requests of the process to the room that does each.
#pragma once

#include <skein/services/process_actions.h>

namespace skein {

class ActiveExpiry;
class ConditionSource;
class Cron;
class Front;
class InfoSource;
class LazyFree;
class Log;
class RoleChanges;
class SentinelHandover;
class Shutdown;
struct Departure;

class NodeActions final : public ProcessActions {
 public:
  struct Parts {
    Log& log;
    Front& front;
    SentinelHandover& sentinels;
    LazyFree& lazy_free;
    ActiveExpiry& expiry;
    RoleChanges& role_changes;
    Shutdown& shutdown;
    const Departure& departure;
    Cron& cron;
    InfoSource& info;
    ConditionSource& condition;
  };
  explicit NodeActions(Parts parts) : parts_(parts) {}

  Result<void> shut_down(const ShutdownRequest& request) override;
  [[nodiscard]] bool waits_to_shut_down() const override;
  bool abort_shutdown() override;
  void on_sentinel_hello(std::string_view text) override;
  void on_told_to_be_primary() override;
  void free_later(std::vector<DetachedTables> tables) override;
  [[nodiscard]] InfoFacts info_facts() override;
  void reset_statistics() override;
  [[nodiscard]] NodeCondition condition() override;
  [[nodiscard]] std::int64_t wall_micros() override;
  void log_notice(std::string_view line) override;
  void log_warning(std::string_view line) override;
  void log_of_script(int level, std::string_view line) override;
  void log_outsider(std::string_view cause, std::string_view line) override;
  void sleep(microseconds time) override;
  [[noreturn]] void crash(bool by_assert) override;
  void set_active_expire(bool on) override;
  void pause_cron(bool on) override;

 private:
  Parts parts_;
};

}  // namespace skein
