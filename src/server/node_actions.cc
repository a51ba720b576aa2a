#include "node_actions.h"

#include <csignal>
#include <cstdlib>
#include <ctime>

#include <skein/base/clock.h>
#include <skein/server/log/log.h>
#include <skein/server/sentinel/sentinel_handover.h>

#include "cron.h"
#include "front.h"
#include "life/departure.h"
#include "life/role_changes.h"
#include "life/shutdown.h"
#include "node/active_expiry.h"
#include "node/lazy_free.h"
#include "reports/condition_source.h"
#include "reports/info_source.h"

namespace skein {

Result<void> NodeActions::shut_down(const ShutdownRequest& request) { return parts_.shutdown.begin(request); }
bool NodeActions::waits_to_shut_down() const { return parts_.departure.ending.is_under_way(); }
bool NodeActions::abort_shutdown() { return parts_.shutdown.abort(); }
void NodeActions::on_sentinel_hello(std::string_view text) {
  parts_.sentinels.watchers().on_hello(text, parts_.front.facts.now.mono);
}
void NodeActions::on_told_to_be_primary() { parts_.role_changes.end_resignation(); }
void NodeActions::free_later(std::vector<DetachedTables> tables) {
  parts_.lazy_free.free_tables(std::move(tables));
}

InfoFacts NodeActions::info_facts() { return parts_.info.facts(); }
void NodeActions::reset_statistics() { parts_.info.reset_statistics(); }
NodeCondition NodeActions::condition() { return parts_.condition.condition(); }

// DEBUG SLEEP stops everything, the bus as well: others are meant to see this node as failed.
void NodeActions::sleep(microseconds time) {
  timespec left{time.count() / 1'000'000, (time.count() % 1'000'000) * 1000};
  while (nanosleep(&left, &left) != 0) {
  }
}

void NodeActions::crash(bool by_assert) {
  if (by_assert) std::abort();
  std::raise(SIGSEGV);
  std::_Exit(1);
}

void NodeActions::log_notice(std::string_view line) { parts_.log.notice(line); }
void NodeActions::log_warning(std::string_view line) { parts_.log.warning(line); }
void NodeActions::log_of_script(int level, std::string_view line) {
  constexpr void (Log::*kByLevel[])(std::string_view) = {&Log::debug, &Log::verbose, &Log::notice,
                                                         &Log::warning};
  (parts_.log.*kByLevel[level])(line);
}
void NodeActions::log_outsider(std::string_view cause, std::string_view line) {
  parts_.log.outsider(cause, LogLevel::kWarning, line);
}
std::int64_t NodeActions::wall_micros() { return read_wall_micros(); }
void NodeActions::set_active_expire(bool on) { parts_.expiry.set_on(on); }
void NodeActions::pause_cron(bool on) { parts_.cron.pause(on); }

}  // namespace skein
