// Rows of the directive table: replication, cluster, Sentinel, TLS.
#pragma once

#include <array>

#include "rows_server.h"

namespace skein {

inline constexpr std::string_view kDisklessLoadWords[] = {"disabled", "on-empty-db", "swapdb"};
inline constexpr std::string_view kPropagationWords[] = {"ignore", "panic", "panic-on-replicas"};
inline constexpr std::string_view kEndpointWords[] = {"ip", "hostname", "unknown-endpoint"};
inline constexpr std::string_view kFailbackWords[] = {"no", "restart", "yes"};
inline constexpr std::string_view kTlsAuthWords[] = {"no", "yes", "optional"};
inline constexpr std::string_view kSecretModeWords[] = {"accept", "require"};

// A smaller backlog than 16 KiB would not hold what is written while a replica reconnects.
inline constexpr NumberField kBacklogField{[](const Settings& s) {
                                             return static_cast<std::int64_t>(s.repl_backlog_size);
                                           },
                                           [](Settings& s, std::int64_t value) {
                                             s.repl_backlog_size =
                                                 static_cast<std::uint64_t>(value < 16384 ? 16384 : value);
                                           }};

// An operator's word takes back what replicas have done to it.
inline constexpr NumberField kOldestPeerField{[](const Settings& s) {
                                                return static_cast<std::int64_t>(s.oldest_peer());
                                              },
                                              [](Settings& s, std::int64_t value) {
                                                s.oldest_peer_given = static_cast<PeerAge>(value);
                                                s.oldest_peer_found = PeerAge::kCurrent;
                                              }};

inline constexpr std::array kReplicationRows{
    special("replicaof", "", kReplicaofField).also("slaveof").at_start().trait(kManyWords).needs(2).acts(),
    text<&S::masteruser>("masteruser", "").trait(kSensitive).acts(),
    text<&S::masterauth>("masterauth", "").trait(kSensitive).acts(),
    boolean<&S::replica_serve_stale_data>("replica-serve-stale-data", "yes")
        .also("slave-serve-stale-data")
        .acts(),
    boolean<&S::replica_read_only>("replica-read-only", "yes").also("slave-read-only").acts(),
    boolean<&S::replica_lazy_flush>("replica-lazy-flush", "no").also("slave-lazy-flush").acts(),
    boolean<&S::replica_ignore_maxmemory>("replica-ignore-maxmemory", "yes")
        .also("slave-ignore-maxmemory")
        .acts(),
    boolean<&S::replica_announced>("replica-announced", "yes").acts(),
    boolean<&S::replica_ignore_disk_write_errors>("replica-ignore-disk-write-errors", "no").acts(),
    integer<&S::replica_priority>("replica-priority", "100", 0, kIntMax).also("slave-priority").acts(),
    text<&S::replica_announce_ip>("replica-announce-ip", "")
        .checked(check_host)
        .also("slave-announce-ip")
        .acts(),
    integer<&S::replica_announce_port>("replica-announce-port", "0", 0, kPortMax)
        .also("slave-announce-port")
        .acts(),
    boolean<&S::repl_diskless_sync>("repl-diskless-sync", "yes").acts(),
    integer<&S::repl_diskless_sync_delay>("repl-diskless-sync-delay", "5", 0, kIntMax).acts(),
    integer<&S::repl_diskless_sync_max_replicas>("repl-diskless-sync-max-replicas", "0", 0, kIntMax).acts(),
    choice<&S::repl_diskless_load>("repl-diskless-load", "disabled", kDisklessLoadWords)
        .trait(kNotWhileLoading)
        .acts()
        .noted("what comes is checked to its last byte before it replaces anything, whatever this says"),
    boolean<&S::repl_disable_tcp_nodelay>("repl-disable-tcp-nodelay", "no").acts(),
    integer<&S::repl_ping_replica_period>("repl-ping-replica-period", "10", 1, kIntMax)
        .also("repl-ping-slave-period")
        .acts(),
    integer<&S::repl_timeout>("repl-timeout", "60", 1, kIntMax).acts(),
    with_field(memory<&S::repl_backlog_size>("repl-backlog-size", "1048576", 1, kLongMax), kBacklogField)
        .acts()
        .noted("taken as at least 16 KiB"),
    integer<&S::repl_backlog_ttl>("repl-backlog-ttl", "3600", 0, kLongMax).acts(),
    integer<&S::min_replicas_to_write>("min-replicas-to-write", "0", 0, kIntMax)
        .also("min-slaves-to-write")
        .acts(),
    integer<&S::min_replicas_max_lag>("min-replicas-max-lag", "10", 0, kIntMax)
        .also("min-slaves-max-lag")
        .acts(),
    choice<&S::propagation_error_behavior>("propagation-error-behavior", "ignore", kPropagationWords).acts(),
    with_field(choice<&S::oldest_peer_given>("oldest-peer", "none", kPeerAgeWords), kOldestPeerField)
        .acts(SettingAction::kOldestPeer)
        .noted(
            "not redis's: data that this version of Redis cannot hold is refused; a replica in sync lowers it"),
};

inline constexpr std::array kClusterRows{
    boolean<&S::cluster_enabled>("cluster-enabled", "no").at_start().acts(),
    text<&S::cluster_config_file>("cluster-config-file", "nodes.conf").at_start().trait(kEmptyIsValue).acts(),
    integer<&S::cluster_node_timeout>("cluster-node-timeout", "15000", 0, kLongMax)
        .acts()
        .noted("milliseconds"),
    integer<&S::cluster_port>("cluster-port", "0", 0, kPortMax).at_start().acts().noted("0: port + 10000"),
    text<&S::cluster_announce_ip>("cluster-announce-ip", "").checked(check_host).acts(),
    text<&S::cluster_announce_hostname>("cluster-announce-hostname", "").checked(check_hostname).acts(),
    integer<&S::cluster_announce_port>("cluster-announce-port", "0", 0, kPortMax).acts(),
    integer<&S::cluster_announce_tls_port>("cluster-announce-tls-port", "0", 0, kPortMax).acts(),
    integer<&S::cluster_announce_bus_port>("cluster-announce-bus-port", "0", 0, kPortMax).acts(),
    choice<&S::cluster_preferred_endpoint_type>("cluster-preferred-endpoint-type", "ip", kEndpointWords)
        .acts(),
    boolean<&S::cluster_require_full_coverage>("cluster-require-full-coverage", "yes").acts(),
    boolean<&S::cluster_allow_reads_when_down>("cluster-allow-reads-when-down", "no").acts(),
    boolean<&S::cluster_allow_pubsubshard_when_down>("cluster-allow-pubsubshard-when-down", "yes").acts(),
    boolean<&S::cluster_allow_replica_migration>("cluster-allow-replica-migration", "yes").acts(),
    integer<&S::cluster_migration_barrier>("cluster-migration-barrier", "1", 0, kIntMax).acts(),
    boolean<&S::cluster_replica_no_failover>("cluster-replica-no-failover", "no")
        .also("cluster-slave-no-failover")
        .acts(),
    integer<&S::cluster_replica_validity_factor>("cluster-replica-validity-factor", "10", 0, kIntMax)
        .also("cluster-slave-validity-factor")
        .acts(),
    memory<&S::cluster_link_sendbuf_limit>("cluster-link-sendbuf-limit", "0", 0, UINT64_MAX)
        .acts()
        .noted("0: still at most 64 MiB"),
    special("cluster-databases", "1", kClusterDatabasesField)
        .acts()
        .noted("Valkey's, which valkey-cli asks for; always 1"),
    special("cluster-seeds", "", kClusterSeedsField)
        .trait(kManyWords | kRepeats)
        .acts()
        .noted("not redis's: host:port[@bus-port] of the nodes that form a cluster by themselves"),
    integer<&S::cluster_shards>("cluster-shards", "0", 0, kMostSeeds)
        .acts()
        .noted(
            "not redis's: the primaries among the seeds; 0: as many as leave each its replicas, and three at least"),
    integer<&S::cluster_replicas>("cluster-replicas", "1", 0, kMostSeeds)
        .acts()
        .noted("not redis's: a node with seeds that comes later follows a primary that has fewer replicas"),
    boolean<&S::cluster_handover_on_shutdown>("cluster-handover-on-shutdown", "yes")
        .acts()
        .noted("not redis's: a primary that ends lets a replica in sync take over first"),
    choice<&S::cluster_failback>("cluster-failback", "restart", kFailbackWords)
        .acts()
        .noted(
            "not redis's: this replica takes over if that evens out the primaries across hosts; restart: only the role that it gave up at its own shutdown"),
    text<&S::availability_zone>("availability-zone", "")
        .acts()
        .noted("Valkey's: nodes of one zone count as one host for cluster-failback and CLUSTER DOCTOR"),
    boolean<&S::notify_cluster_wide>("notify-cluster-wide", "no")
        .acts()
        .noted("not redis's: what notify-keyspace-events tells is heard on each node of the cluster"),
    special("cluster-secret", "", kClusterSecretField)
        .trait(kManyWords | kSensitive | kNoComment)
        .acts(SettingAction::kBusSecret)
        .noted(
            "not redis's: signs the packets of the bus; of two secrets the first signs, and both are taken"),
    text<&S::cluster_secret_file>("cluster-secret-file", "")
        .trait(kNamesFile)
        .acts(SettingAction::kBusSecret)
        .noted("not redis's: a file with the words of cluster-secret"),
    choice<&S::cluster_secret_mode>("cluster-secret-mode", "require", kSecretModeWords)
        .acts()
        .noted("not redis's: accept takes unsigned packets too, while a cluster is being moved to a secret"),
};

// The words after "sentinel" are counted from the second part of the name on.
inline constexpr std::array kSentinelRows{
    file_only("sentinel", 1).trait(kRepeats).noted("<setting> ..., as below; in Sentinel mode only").acts(),
    file_only("sentinel monitor", 4).noted("<name> <ip> <port> <quorum>").acts(),
    file_only("sentinel down-after-milliseconds", 2).noted("<name> <milliseconds>").acts(),
    file_only("sentinel parallel-syncs", 2).noted("<name> <count>").acts(),
    file_only("sentinel failover-timeout", 2).noted("<name> <milliseconds>").acts(),
    file_only("sentinel deny-scripts-reconfig", 1).noted("yes or no").acts(),
    file_only("sentinel auth-pass", 2).trait(kSensitive).noted("<name> <password>").acts(),
    file_only("sentinel auth-user", 2).trait(kSensitive).noted("<name> <user>").acts(),
    file_only("sentinel notification-script", 2).noted("<name> <path>").acts(),
    file_only("sentinel client-reconfig-script", 2).noted("<name> <path>").acts(),
    file_only("sentinel rename-command", 3).noted("<name> <command> <new name>").acts(),
    file_only("sentinel announce-ip", 1).noted("<ip>").acts(),
    file_only("sentinel announce-port", 1).noted("<port>").acts(),
    file_only("sentinel sentinel-user", 1).trait(kSensitive).noted("<user>").acts(),
    file_only("sentinel sentinel-pass", 1).trait(kSensitive).noted("<password>").acts(),
    file_only("sentinel resolve-hostnames", 1).noted("yes or no").acts(),
    file_only("sentinel announce-hostnames", 1).noted("yes or no").acts(),
    file_only("sentinel master-reboot-down-after-period", 2).noted("<name> <milliseconds>").acts(),
    file_only("sentinel myid", 1).noted("state: <id>").acts(),
    file_only("sentinel current-epoch", 1).noted("state: <epoch>").acts(),
    file_only("sentinel config-epoch", 2).noted("state: <name> <epoch>").acts(),
    file_only("sentinel leader-epoch", 2).noted("state: <name> <epoch>").acts(),
    file_only("sentinel known-replica", 3)
        .also("sentinel known-slave")
        .noted("state: <name> <ip> <port>")
        .acts(),
    file_only("sentinel known-sentinel", 3).noted("state: <name> <ip> <port> [id]").acts(),
};

constexpr Row of_certificates(Row row) { return row.acts(SettingAction::kCertificates); }

inline constexpr std::array kTlsRows{
    integer<&S::tls_port>("tls-port", "0", 0, kPortMax).acts(SettingAction::kListen),
    boolean<&S::tls_share_port>("tls-share-port", "no")
        .acts(SettingAction::kListen)
        .noted("not redis's: tls-port may equal port, which then takes clients with and without TLS"),
    of_certificates(boolean<&S::tls_cluster>("tls-cluster", "no")),
    boolean<&S::tls_cluster_accept_plain>("tls-cluster-accept-plain", "no")
        .acts()
        .noted("not redis's: the bus takes links without TLS as well, while a cluster is being moved"),
    of_certificates(boolean<&S::tls_replication>("tls-replication", "no")),
    of_certificates(choice<&S::tls_auth_clients>("tls-auth-clients", "yes", kTlsAuthWords)),
    of_certificates(boolean<&S::tls_verify_host>("tls-verify-host", "no"))
        .noted("not redis's: the certificate of a server that is called must name the host that was called"),
    of_certificates(text<&S::tls_cert_file>("tls-cert-file", "")).trait(kNamesFile),
    of_certificates(text<&S::tls_key_file>("tls-key-file", "")).trait(kNamesFile),
    of_certificates(text<&S::tls_key_file_pass>("tls-key-file-pass", "")).trait(kSensitive),
    of_certificates(text<&S::tls_client_cert_file>("tls-client-cert-file", "")).trait(kNamesFile),
    of_certificates(text<&S::tls_client_key_file>("tls-client-key-file", "")).trait(kNamesFile),
    of_certificates(text<&S::tls_client_key_file_pass>("tls-client-key-file-pass", "")).trait(kSensitive),
    of_certificates(text<&S::tls_dh_params_file>("tls-dh-params-file", "")).trait(kNamesFile),
    of_certificates(text<&S::tls_ca_cert_file>("tls-ca-cert-file", "")).trait(kNamesFile),
    of_certificates(text<&S::tls_ca_cert_dir>("tls-ca-cert-dir", "")).trait(kNamesFile),
    of_certificates(text<&S::tls_protocols>("tls-protocols", "")),
    of_certificates(text<&S::tls_ciphers>("tls-ciphers", "")),
    of_certificates(text<&S::tls_ciphersuites>("tls-ciphersuites", "")),
    of_certificates(boolean<&S::tls_prefer_server_ciphers>("tls-prefer-server-ciphers", "no")),
    of_certificates(boolean<&S::tls_session_caching>("tls-session-caching", "yes")),
    of_certificates(integer<&S::tls_session_cache_size>("tls-session-cache-size", "20480", 0, kIntMax)),
    of_certificates(integer<&S::tls_session_cache_timeout>("tls-session-cache-timeout", "300", 0, kIntMax)),
    integer<&S::tls_auto_reload_interval>("tls-auto-reload-interval", "10", 0, kIntMax)
        .acts()
        .noted("Valkey's, where it is 0: seconds between two looks for renewed certificates"),
};

}  // namespace skein
