// Rows of the directive table: network, process, access, statistics.
#pragma once

#include <array>

#include "checks.h"
#include "rows.h"
#include "specials.h"

namespace skein {

inline constexpr std::string_view kLogLevelWords[] = {"debug", "verbose", "notice", "warning", "nothing"};
inline constexpr std::string_view kLogFormatWords[] = {"legacy", "logfmt", "json"};
inline constexpr std::string_view kLogTimestampWords[] = {"legacy", "iso8601", "milliseconds"};
inline constexpr std::string_view kSlotStatsWords[] = {"no", "yes", "cpu", "net", "mem"};
inline constexpr std::string_view kSupervisedWords[] = {"upstart", "systemd", "auto", "no"};
inline constexpr std::string_view kSyslogWords[] = {"user",   "local0", "local1", "local2", "local3",
                                                    "local4", "local5", "local6", "local7"};
inline constexpr std::string_view kOomWords[] = {"no", "yes", "relative", "absolute"};
inline constexpr std::string_view kShutdownWords[] = {"default", "save", "nosave",  "now",
                                                      "force",   "safe", "failover"};
inline constexpr std::string_view kPermitWords[] = {"no", "yes", "local"};
inline constexpr std::string_view kPubsubWords[] = {"allchannels", "resetchannels"};
inline constexpr std::string_view kSanitizeWords[] = {"no", "yes", "clients"};

// "yes" and "relative" are one setting, shown as "yes".
inline constexpr NumberField kOomScoreAdjField{[](const Settings& s) {
                                                 return static_cast<std::int64_t>(s.oom_score_adj);
                                               },
                                               [](Settings& s, std::int64_t value) {
                                                 const auto wanted = static_cast<OomScoreAdj>(value);
                                                 s.oom_score_adj = wanted == OomScoreAdj::kRelative
                                                                       ? OomScoreAdj::kYes
                                                                       : wanted;
                                               }};

// The loop cannot run less than once or more than 500 times a second.
inline constexpr NumberField kHzField{[](const Settings& s) -> std::int64_t { return s.hz; },
                                      [](Settings& s, std::int64_t value) {
                                        s.hz = static_cast<int>(value < 1 ? 1 : value > 500 ? 500 : value);
                                      }};

constexpr Row with_field(Row row, NumberField field) {
  row.number = field;
  return row;
}

template <auto Member>
constexpr Row shutdown_bits(std::string_view name) {
  Row row = choice<Member>(name, "default", kShutdownWords);
  return row.as(ValueKind::kEnumBits).trait(kManyWords).checked(check_shutdown_words);
}

using S = Settings;

inline constexpr std::array kNetworkRows{
    /// The addresses to listen on; an address with a `-` prefix is skipped if it is unavailable.
    special("bind", "* -::*", kBindField).local().trait(kManyWords).acts(SettingAction::kListen),
    /// The local address that outgoing connections to other servers use.
    text<&S::bind_source_addr>("bind-source-addr", "").local().checked(check_host),
    /// The TCP port for clients without TLS; 0 disables it.
    integer<&S::port>("port", "6379", 0, kPortMax).local().acts(SettingAction::kListen),
    /// The TCP port for [metrics, probes and the dashboard](../guide/monitoring.md); 0 disables it. Skein
    /// only.
    integer<&S::metrics_port>("metrics-port", "0", 0, kPortMax).local().acts(SettingAction::kListenForHttp),
    /// The addresses on which `metrics-port` listens, in the syntax of `bind`. Skein only.
    special("metrics-bind", kDefaultMetricsBind, kMetricsBindField)
        .local()
        .trait(kManyWords)
        .acts(SettingAction::kListenForHttp),
    /// Additional host names by which `metrics-port` may be reached without a password. Skein only.
    special("metrics-hosts", "", kMetricsHostsField).trait(kManyWords),
    /// Serves HTTPS on `metrics-port` with `tls-cert-file`. Clients need no certificate. Skein only.
    boolean<&S::metrics_tls>("metrics-tls", "no"),
    /// The length of the kernel's queue of connections that have not been accepted yet.
    integer<&S::tcp_backlog>("tcp-backlog", "511", 0, kIntMax).at_start(),
    /// The path of a Unix socket on which the server also accepts clients.
    text<&S::unixsocket>("unixsocket", "").at_start(),
    /// The file permissions of the Unix socket; with 0, the umask decides.
    integer<&S::unixsocketperm>("unixsocketperm", "0", 0, 0777).as(ValueKind::kOctal).at_start(),
    /// Rejects clients from other hosts while the default user has no password.
    boolean<&S::protected_mode>("protected-mode", "yes"),
    /// Disconnects a client that has been idle for this many seconds; 0 disables the timeout.
    integer<&S::timeout>("timeout", "0", 0, kIntMax),
    /// Sends TCP keepalive probes after this many idle seconds; 0 disables them.
    integer<&S::tcp_keepalive>("tcp-keepalive", "300", 0, kIntMax),
    /// The number of connected clients at which new connections are rejected.
    integer<&S::maxclients>("maxclients", "10000", 1, kUintMax).acts(SettingAction::kClientLimit),
    /// The number of connections that one plaintext listener accepts per event loop iteration.
    integer<&S::max_new_connections_per_cycle>("max-new-connections-per-cycle", "10", 1, 1000),
    /// The number of connections that one TLS listener accepts per event loop iteration.
    integer<&S::max_new_tls_connections_per_cycle>("max-new-tls-connections-per-cycle", "1", 1, 1000),
    /// In Redis 8 and Valkey, the number of commands whose keys are prefetched together.
    integer<&S::prefetch_batch_max_size>("prefetch-batch-max-size", "16", 0, 128)
        .no_effect("Skein always prefetches for up to 16 commands"),
    /// The `SO_MARK` value of listening sockets, for firewall and routing rules; 0 sets none.
    integer<&S::socket_mark_id>("socket-mark-id", "0", 0, kUintMax).at_start(),
    /// Disconnects a client whose unprocessed input exceeds this size.
    memory<&S::client_query_buffer_limit>("client-query-buffer-limit", "1073741824", kMebibyte, kLongMax),
    /// The maximum size of one command argument or string value.
    memory<&S::proto_max_bulk_len>("proto-max-bulk-len", "536870912", kMebibyte, kLongMax),
    /// Disconnects the largest clients when all clients together use more than this size or percentage of
    /// `maxmemory`; 0 means no limit.
    memory<&S::maxmemory_clients>("maxmemory-clients", "0", -100, kLongMax).as(ValueKind::kMemoryOrPercent),
    /// Takes `<class> <hard> <soft> <seconds>`, and disconnects a client whose pending output exceeds the
    /// hard limit, or exceeds the soft limit for that long. A replica in a full sync gets
    /// [more room](differences.md#on-the-primary).
    special("client-output-buffer-limit",
            "normal 0 0 0 slave 268435456 67108864 60 pubsub 33554432 8388608 60", kOutputLimitField)
        .trait(kManyWords | kRepeats)
        .needs(4),
    /// The number of keys tracked for client-side caching above which keys are invalidated early; 0 means no
    /// limit.
    integer<&S::tracking_table_max_keys>("tracking-table-max-keys", "1000000", 0, kLongMax),
    /// The number of threads that serve client sockets, including the main thread, and at most one per
    /// available CPU core.
    integer<&S::io_threads>("io-threads", "1", 1, 128).at_start(),
    /// In Redis 7, makes the I/O threads read requests as well as write replies.
    boolean<&S::io_threads_do_reads>("io-threads-do-reads", "no")
        .at_start()
        .holds("yes")
        .no_effect("Skein's I/O threads always do both"),
};

inline constexpr std::array kProcessRows{
    /// Detaches the server from the terminal and runs it in the background.
    boolean<&S::daemonize>("daemonize", "no").at_start(),
    /// The service manager to notify when the server is ready; `auto` detects it from the environment.
    choice<&S::supervised>("supervised", "no", kSupervisedWords).at_start(),
    /// The file that receives the process ID; a daemonized server defaults to `/var/run/redis.pid`.
    text<&S::pidfile>("pidfile", "").at_start(),
    /// The working directory, which holds the data files and defaults to where the server was started.
    text<&S::dir>("dir", "").trait(kProtected | kNotWhileLoading).acts(SettingAction::kEnterDirectory),
    /// The file to log to; if empty, the server logs to standard output.
    text<&S::logfile>("logfile", "").at_start().trait(kEmptyIsValue),
    /// The lowest severity that is logged.
    choice<&S::loglevel>("loglevel", "notice", kLogLevelWords).acts(SettingAction::kLogLevel),
    /// Writes log lines in Redis's format, as `key=value` pairs, or as JSON objects. From Valkey.
    choice<&S::log_format>("log-format", "legacy", kLogFormatWords).acts(SettingAction::kLogLevel),
    /// The format of the time in log lines; `milliseconds` means Unix time. From Valkey.
    choice<&S::log_timestamp_format>("log-timestamp-format", "legacy", kLogTimestampWords)
        .acts(SettingAction::kLogLevel),
    /// Replaces key names, channel names, user names and other quoted text in the log with `*redacted*`.
    boolean<&S::hide_user_data_from_log>("hide-user-data-from-log", "no").acts(SettingAction::kLogLevel),
    /// The locale by which `SORT ALPHA` and Lua compare strings; if empty, the environment decides.
    text<&S::locale_collate>("locale-collate", "")
        .trait(kEmptyIsValue)
        .checked(check_locale)
        .acts(SettingAction::kLocale),
    /// Also sends log lines to syslog.
    boolean<&S::syslog_enabled>("syslog-enabled", "no").at_start(),
    /// The program name in syslog messages.
    text<&S::syslog_ident>("syslog-ident", "redis").at_start().trait(kEmptyIsValue),
    /// The facility of syslog messages.
    choice<&S::syslog_facility>("syslog-facility", "local0", kSyslogWords).at_start(),
    /// Prints the startup logo even if the log does not go to a terminal.
    boolean<&S::always_show_logo>("always-show-logo", "no").at_start(),
    /// Replaces the command line that `ps` shows with `proc-title-template`.
    boolean<&S::set_proc_title>("set-proc-title", "yes").at_start(),
    /// The format of the process title, with variables in braces.
    text<&S::proc_title_template>("proc-title-template", "{title} {listen-addr} {server-mode}")
        .trait(kEmptyIsValue)
        .checked(check_title),
    /// How many seconds a shutdown waits for a handover or for replicas to catch up; 0 skips both.
    integer<&S::shutdown_timeout>("shutdown-timeout", "10", 0, kIntMax),
    /// Makes a primary ask one of its Sentinels for a failover before it shuts down. Skein only.
    boolean<&S::sentinel_handover_on_shutdown>("sentinel-handover-on-shutdown", "yes"),
    /// The `SHUTDOWN` options that apply when the server receives SIGINT.
    shutdown_bits<&S::shutdown_on_sigint>("shutdown-on-sigint"),
    /// The `SHUTDOWN` options that apply when the server receives SIGTERM.
    shutdown_bits<&S::shutdown_on_sigterm>("shutdown-on-sigterm"),
    /// Writes a crash report to the log when the server crashes.
    boolean<&S::crash_log_enabled>("crash-log-enabled", "yes").acts(SettingAction::kCrashReports),
    /// In Redis, runs a memory test after a crash.
    boolean<&S::crash_memcheck_enabled>("crash-memcheck-enabled", "yes")
        .holds("no")
        .no_effect("Skein exits immediately after a crash; use --test-memory to test memory"),
    /// Exits with an error status instead of aborting after a failed assertion.
    boolean<&S::use_exit_on_panic>("use-exit-on-panic", "no")
        .trait(kHidden)
        .acts(SettingAction::kCrashReports),
    /// Turns off transparent huge pages for the process. `no` requests them for the dataset.
    boolean<&S::disable_thp>("disable-thp", "yes").at_start(),
    /// Applies `oom-score-adj-values`, either as absolute values or relative to the value at startup (`yes`,
    /// `relative`).
    with_field(choice<&S::oom_score_adj>("oom-score-adj", "no", kOomWords), kOomScoreAdjField)
        .acts(SettingAction::kOomScore),
    /// The Linux OOM killer adjustments for a primary and a replica. The third value, for Redis's child
    /// processes, has no effect.
    special("oom-score-adj-values", "0 200 800", kOomValuesField)
        .trait(kManyWords)
        .needs(3)
        .acts(SettingAction::kOomScore),
    /// The CPUs that the main thread may run on, for example `0-3,8-14:2`.
    text<&S::server_cpulist>("server_cpulist", "")
        .also("server-cpulist")
        .at_start()
        .trait(kAcceptsCurrentValue),
    /// The CPUs that background threads may run on.
    text<&S::bio_cpulist>("bio_cpulist", "").also("bio-cpulist").at_start().trait(kAcceptsCurrentValue),
    /// The CPUs that the writer thread of an AOF rewrite may run on.
    text<&S::aof_rewrite_cpulist>("aof_rewrite_cpulist", "")
        .also("aof-rewrite-cpulist")
        .at_start()
        .trait(kAcceptsCurrentValue),
    /// The CPUs that the writer thread of other snapshots may run on.
    text<&S::bgsave_cpulist>("bgsave_cpulist", "")
        .also("bgsave-cpulist")
        .at_start()
        .trait(kAcceptsCurrentValue),
    /// The startup warnings to suppress: `slow-clocksource`. Other names are ignored.
    text<&S::ignore_warnings>("ignore-warnings", "").trait(kEmptyIsValue),
    /// Logs a stack trace when the event loop stalls for this many milliseconds; 0 disables it.
    integer<&S::watchdog_period>("watchdog-period", "0", 0, kIntMax)
        .trait(kHidden)
        .acts(SettingAction::kWatchdog),
};

inline constexpr std::array kAccessRows{
    /// The password of the default user.
    text<&S::requirepass>("requirepass", "").trait(kSensitive),
    /// Takes `<command> <new name>` and renames the command, or disables it if the new name is `""`.
    file_only("rename-command", 2).trait(kRepeats),
    /// The file that defines the ACL users, as an alternative to `user` lines.
    text<&S::aclfile>("aclfile", "").at_start(),
    /// Takes `<name> <rules>` and defines an ACL user, with the same rules as `ACL SETUSER`.
    file_only("user", 1).trait(kRepeats | kNoComment),
    /// Gives new ACL users access to all Pub/Sub channels (`allchannels`) or to none.
    choice<&S::acl_pubsub_default>("acl-pubsub-default", "resetchannels", kPubsubWords),
    /// Makes `KEYS`, `SCAN`, `RANDOMKEY` and broadcast tracking name only keys that the user may read. Skein
    /// only.
    boolean<&S::acl_filter_keys>("acl-filter-keys", "yes"),
    /// The number of entries that `ACL LOG` keeps.
    integer<&S::acllog_max_len>("acllog-max-len", "128", 0, kLongMax),
    /// Allows all clients, or only local ones, to change protected directives such as `dir`.
    choice<&S::enable_protected_configs>("enable-protected-configs", "no", kPermitWords).at_start(),
    /// Allows all clients, or only local ones, to run `DEBUG`.
    choice<&S::enable_debug_command>("enable-debug-command", "no", kPermitWords).at_start(),
    /// Allows all clients, or only local ones, to call `MODULE LOAD` and its related subcommands, although
    /// Skein cannot load modules.
    choice<&S::enable_module_command>("enable-module-command", "no", kPermitWords).at_start(),
    /// In Redis, enables full validation of RDB files and `RESTORE` payloads.
    choice<&S::sanitize_dump_payload>("sanitize-dump-payload", "no", kSanitizeWords)
        .holds("yes")
        .no_effect("Skein always validates the data that it loads"),
};

inline constexpr std::array kStatisticsRows{
    /// Adds commands that take at least this many microseconds to the slow log; -1 disables it.
    integer<&S::slowlog_log_slower_than>("slowlog-log-slower-than", "10000", -1, kLongMax)
        .also("commandlog-execution-slower-than"),
    /// The number of entries that the slow log keeps.
    integer<&S::slowlog_max_len>("slowlog-max-len", "128", 0, kLongMax)
        .also("commandlog-slow-execution-max-len"),
    /// Adds requests of at least this many bytes to `COMMANDLOG`; -1 disables this. Values below 262144 add
    /// some work to every command. From Valkey.
    integer<&S::commandlog_request_larger_than>("commandlog-request-larger-than", "1048576", -1, kLongMax),
    /// The number of large requests that `COMMANDLOG` keeps. From Valkey.
    integer<&S::commandlog_large_request_max_len>("commandlog-large-request-max-len", "128", 0, kLongMax),
    /// Adds commands with a reply of at least this many bytes to `COMMANDLOG`; -1 disables this. Values below
    /// 262144 add some work to every command. From Valkey.
    integer<&S::commandlog_reply_larger_than>("commandlog-reply-larger-than", "1048576", -1, kLongMax),
    /// The number of large replies that `COMMANDLOG` keeps. From Valkey.
    integer<&S::commandlog_large_reply_max_len>("commandlog-large-reply-max-len", "128", 0, kLongMax),
    /// Counts CPU time (`cpu`), client traffic (`net`) or both (`yes`) per slot, for `CLUSTER SLOT-STATS`.
    /// `mem` has no effect.
    choice<&S::cluster_slot_stats_enabled>("cluster-slot-stats-enabled", "no", kSlotStatsWords)
        .as(ValueKind::kEnumBits)
        .trait(kManyWords),
    /// Records events that take at least this many milliseconds for `LATENCY`; 0 disables it.
    integer<&S::latency_monitor_threshold>("latency-monitor-threshold", "0", 0, kLongMax),
    /// Keeps a latency histogram for each command.
    boolean<&S::latency_tracking>("latency-tracking", "yes").acts(SettingAction::kLatencyTracking),
    /// The percentiles that `INFO latencystats` reports.
    special("latency-tracking-info-percentiles", "50 99 99.9", kPercentilesField).trait(kManyWords),
};

inline constexpr std::array kFileRows{
    /// Reads the configuration files that match a path or glob pattern.
    file_only("include", 1).trait(kRepeats),
    /// In old Redis versions, limited the number of elements in a compact list.
    ignored("list-max-ziplist-entries"),
    /// In old Redis versions, limited the element size in a compact list.
    ignored("list-max-ziplist-value"),
    /// In old Redis versions, replicated a script's writes instead of its source, which Skein always does.
    ignored("lua-replicate-commands"),
};

}  // namespace skein
