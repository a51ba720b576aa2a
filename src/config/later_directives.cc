#include <skein/config/later_directives.h>

#include <algorithm>

#include <skein/base/text.h>

namespace skein {

namespace {

constexpr LaterDirective tuning(std::string_view name, std::string_view seen_in, std::string_view usual) {
  return {.name = name, .seen_in = seen_in, .usual = usual};
}
constexpr LaterDirective new_name(std::string_view name, std::string_view seen_in, std::string_view same_as) {
  return {.name = name, .seen_in = seen_in, .same_as = same_as};
}
constexpr LaterDirective feature(std::string_view name, std::string_view seen_in, std::string_view usual,
                                 std::string_view lacking) {
  return {.name = name, .seen_in = seen_in, .lacking = lacking, .usual = usual};
}

constexpr LaterDirective kLater[] = {
    tuning("cluster-ping-interval", "Redis 7.2", "0"),
    tuning("cluster-compatibility-sample-ratio", "Redis 8.0", "0"),
    tuning("replica-full-sync-buffer-limit", "Redis 8.0", "0"),
    tuning("repl-rdb-channel", "Redis 8.0", "yes"),
    tuning("aof-load-corrupt-tail-max-size", "Redis 8.6", "0"),
    tuning("cluster-slot-migration-handoff-max-lag-bytes", "Redis 8.6", "1048576"),
    tuning("cluster-slot-migration-write-pause-timeout", "Redis 8.6", "10000"),
    tuning("cluster-slot-migration-sync-buffer-drain-timeout", "Redis 8.6", "60000"),
    tuning("cluster-slot-migration-max-archived-tasks", "Redis 8.6", "32"),
    tuning("lookahead", "Redis 8.6", "16"),
    tuning("lazyexpire-nested-arbitrary-keys", "Redis 8.6", "yes"),
    tuning("vset-force-single-threaded-execution", "Redis 8.6", "no"),
    tuning("key-memory-histograms", "Redis 8.6", "no"),
    tuning("stream-idmp-duration", "Redis 8.6", "100"),
    tuning("stream-idmp-maxsize", "Redis 8.6", "100"),
    tuning("array-slice-size", "Redis 8.8", "4096"),
    tuning("array-sparse-kmax", "Redis 8.8", "10"),
    tuning("array-sparse-kmin", "Redis 8.8", "5"),
    tuning("slowlog-entry-max-argc", "Redis 8.8", "32"),
    tuning("slowlog-entry-max-string-len", "Redis 8.8", "128"),
    tuning("cluster-blacklist-ttl", "Valkey 8.1", "60"),
    tuning("debug-context", "Valkey 8.1", ""),
    tuning("enable-debug-assert", "Valkey 8.1", "no"),
    tuning("dual-channel-replication-enabled", "Valkey 8.1", "no"),
    tuning("events-per-io-thread", "Valkey 8.1", "2"),
    tuning("extended-redis-compatibility", "Valkey 8.1", "no"),
    new_name("lua-enable-insecure-api", "Valkey 8.1", "lua-enable-deprecated-api"),
    new_name("sentinel primary-reboot-down-after-period", "Valkey 8.1",
             "sentinel master-reboot-down-after-period"),
    new_name("primaryauth", "Valkey 8.1", "masterauth"),
    new_name("primaryuser", "Valkey 8.1", "masteruser"),
    feature("unixsocketgroup", "Valkey 8.1", "", "the socket has the group of the process"),
    tuning("active-defrag-cycle-us", "Valkey 8.1", "500"),
    tuning("cluster-manual-failover-timeout", "Valkey 8.1", "5000"),
    feature("import-mode", "Valkey 8.1", "no", "a primary always expires and evicts keys"),
    tuning("rdb-version-check", "Valkey 8.1", "strict"),
    tuning("rdma-bind", "Valkey 8.1", ""),
    tuning("rdma-completion-vector", "Valkey 8.1", "-1"),
    feature("rdma-port", "Valkey 8.1", "0", "RDMA is not supported"),
    tuning("rdma-rx-size", "Valkey 8.1", "1048576"),
    tuning("min-io-threads-avoid-copy-reply", "Valkey 9.0", "7"),
    tuning("min-string-size-avoid-copy-reply", "Valkey 9.0", "16384"),
    tuning("min-string-size-avoid-copy-reply-threaded", "Valkey 9.0", "65536"),
    tuning("mptcp", "Valkey 9.0", "no"),
    tuning("repl-mptcp", "Valkey 9.0", "no"),
    tuning("cluster-config-save-behavior", "Valkey 9.1", "sync"),
    tuning("cluster-message-gossip-perc", "Valkey 9.1", "10"),
    tuning("io-threads-always-active", "Valkey 9.1", "no"),
    tuning("hash-seed", "Valkey 9.1", ""),
};

}  // namespace

std::span<const LaterDirective> later_directives() { return kLater; }

const LaterDirective* find_later_directive(std::string_view name) {
  const auto* const found = std::ranges::find_if(kLater, [&](const LaterDirective& later) {
    return equals_ignore_case(later.name, name);
  });
  return found == std::end(kLater) ? nullptr : found;
}

LaterVerdict judge_later_line(const LaterDirective& directive, std::span<const std::string> values) {
  if (values.size() == 1 && equals_ignore_case(values[0], directive.usual)) return LaterVerdict::kUsual;
  return directive.lacking.empty() ? LaterVerdict::kPassedOver : LaterVerdict::kRefused;
}

}  // namespace skein
