// A Sentinel's settings, both global and per monitored primary.
#pragma once

#include <array>
#include <map>
#include <string>
#include <string_view>

#include <skein/base/time.h>

namespace skein::sentinel {

// The timing parameters that SENTINEL DEBUG gets and sets. The defaults match redis-sentinel, so that Skein
// and Redis Sentinels can monitor the same primary together.
struct Periods {
  milliseconds info{10'000};
  milliseconds ping{1000};
  milliseconds ask{1000};  // The interval for asking other Sentinels whether a primary is down.
  milliseconds publish{2000};
  milliseconds default_down_after{30'000};
  milliseconds default_failover_timeout{180'000};
  milliseconds tilt_trigger{2000};
  milliseconds tilt{30'000};
  milliseconds replica_reconfiguration{10'000};
  milliseconds min_reconnect{15'000};
  milliseconds election{10'000};
  milliseconds script_runtime{60'000};
  milliseconds script_retry{30'000};
};

struct PeriodName {
  std::string_view name;
  milliseconds Periods::*value;
};
// The names of the timing parameters, in the order in which SENTINEL DEBUG lists them.
inline constexpr std::array kPeriodNames{
    PeriodName{"INFO-PERIOD", &Periods::info},
    PeriodName{"PING-PERIOD", &Periods::ping},
    PeriodName{"ASK-PERIOD", &Periods::ask},
    PeriodName{"PUBLISH-PERIOD", &Periods::publish},
    PeriodName{"DEFAULT-DOWN-AFTER", &Periods::default_down_after},
    PeriodName{"DEFAULT-FAILOVER-TIMEOUT", &Periods::default_failover_timeout},
    PeriodName{"TILT-TRIGGER", &Periods::tilt_trigger},
    PeriodName{"TILT-PERIOD", &Periods::tilt},
    PeriodName{"SLAVE-RECONF-TIMEOUT", &Periods::replica_reconfiguration},
    PeriodName{"MIN-LINK-RECONNECT-PERIOD", &Periods::min_reconnect},
    PeriodName{"ELECTION-TIMEOUT", &Periods::election},
    PeriodName{"SCRIPT-MAX-RUNTIME", &Periods::script_runtime},
    PeriodName{"SCRIPT-RETRY-DELAY", &Periods::script_retry},
};

struct Settings {
  std::string announce_ip;  // If empty, the local address of each connection is announced.
  int announce_port = 0;    // If 0, the listening port is announced.
  bool deny_scripts_reconfig = true;
  bool resolve_hostnames = false;
  bool announce_hostnames = false;
  std::string user;  // The user for authenticating to other Sentinels (sentinel-user).
  std::string password;
  // This Sentinel's own password, which it sends to other Sentinels if sentinel-pass is not set.
  std::string requirepass;
  // The password for servers that have no auth-pass. It comes from SKEIN_PASSWORD, and is never saved.
  std::string default_auth_pass;
};

struct ShardSettings {
  unsigned quorum = 1;
  milliseconds down_after{30'000};
  milliseconds failover_timeout{180'000};
  milliseconds reboot_down_after{0};  // master-reboot-down-after-period; 0 disables the check.
  int parallel_syncs = 1;
  std::string notification_script;
  std::string client_reconfig_script;
  std::string user;
  std::string password;
  // Maps a standard command name in upper case to the name that the servers use instead (rename-command).
  std::map<std::string, std::string> renamed_commands;
};

}  // namespace skein::sentinel
