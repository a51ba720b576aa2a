// Rows of the directive table: replication, cluster, Sentinel, TLS.
#pragma once

#include <array>

#include "rows_server.h"

namespace skein {

inline constexpr std::string_view kDisklessLoadWords[] = {"disabled", "on-empty-db", "swapdb"};
inline constexpr std::string_view kPropagationWords[] = {"ignore", "panic", "panic-on-replicas"};
inline constexpr std::string_view kEndpointWords[] = {"ip", "hostname", "unknown-endpoint"};
inline constexpr std::string_view kFailbackWords[] = {"no", "restart", "yes"};
inline constexpr std::string_view kSyncWords[] = {"no", "yes", "auto"};
inline constexpr std::string_view kQuorumWords[] = {"primaries", "nodes"};
inline constexpr std::string_view kTlsAuthWords[] = {"no", "yes", "optional"};
inline constexpr std::string_view kTlsVerifyHostWords[] = {"no", "yes", "auto"};
inline constexpr std::string_view kTlsUserWords[] = {"off", "CN", "URI"};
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
                                                ++s.oldest_peer_assignments;
                                              }};

inline constexpr std::array kReplicationRows{
    /// Takes `<host> <port>` and starts the server as a replica of that primary.
    special("replicaof", "", kReplicaofField).also("slaveof").at_start().trait(kManyWords).needs(2),
    /// The ACL user as which a replica authenticates to its primary.
    text<&S::masteruser>("masteruser", "").trait(kSensitive),
    /// The password with which a replica authenticates to its primary. If empty, `requirepass` is used,
    /// unless `masteruser` or `tls-auth-clients-user` is set.
    text<&S::masterauth>("masterauth", "").trait(kSensitive),
    /// Lets a replica serve reads while its link to the primary is down, instead of replying `MASTERDOWN`.
    boolean<&S::replica_serve_stale_data>("replica-serve-stale-data", "yes").also("slave-serve-stale-data"),
    /// Makes a replica reject writes from its clients.
    boolean<&S::replica_read_only>("replica-read-only", "yes").also("slave-read-only"),
    /// Lets a replica load a full sync without waiting for its old dataset to be freed.
    boolean<&S::replica_lazy_flush>("replica-lazy-flush", "no").also("slave-lazy-flush"),
    /// Stops a replica from enforcing `maxmemory`, so that only its primary evicts keys.
    boolean<&S::replica_ignore_maxmemory>("replica-ignore-maxmemory", "yes").also("slave-ignore-maxmemory"),
    /// Lets Sentinels list this replica to their clients.
    boolean<&S::replica_announced>("replica-announced", "yes").local(),
    /// Keeps a replica applying its primary's writes when it cannot persist them, instead of exiting.
    boolean<&S::replica_ignore_disk_write_errors>("replica-ignore-disk-write-errors", "no"),
    /// Sentinel prefers to promote the replica with the lowest value, and never promotes one with 0.
    integer<&S::replica_priority>("replica-priority", "100", 0, kIntMax).local().also("slave-priority"),
    /// The address that a replica reports to its primary, for example behind NAT.
    text<&S::replica_announce_ip>("replica-announce-ip", "")
        .local()
        .checked(check_host)
        .also("slave-announce-ip"),
    /// The port that a replica reports to its primary; 0 means the port that it listens on.
    integer<&S::replica_announce_port>("replica-announce-port", "0", 0, kPortMax)
        .local()
        .also("slave-announce-port"),
    /// Streams a full sync directly to replicas instead of writing an RDB file first.
    boolean<&S::repl_diskless_sync>("repl-diskless-sync", "yes"),
    /// How many seconds a primary may wait for more replicas before it starts a diskless sync.
    integer<&S::repl_diskless_sync_delay>("repl-diskless-sync-delay", "5", 0, kIntMax),
    /// Starts a diskless sync as soon as this many replicas are waiting; 0 disables this.
    integer<&S::repl_diskless_sync_max_replicas>("repl-diskless-sync-max-replicas", "0", 0, kIntMax),
    /// Selects when a replica loads a full sync without storing it on disk first; in every mode, the data is
    /// fully validated before it replaces the dataset.
    choice<&S::repl_diskless_load>("repl-diskless-load", "disabled", kDisklessLoadWords)
        .trait(kNotWhileLoading),
    /// Lets the kernel combine small packets to replicas, which saves bandwidth but adds lag.
    boolean<&S::repl_disable_tcp_nodelay>("repl-disable-tcp-nodelay", "no"),
    /// The number of seconds between a primary's pings to its replicas.
    integer<&S::repl_ping_replica_period>("repl-ping-replica-period", "10", 1, kIntMax)
        .also("repl-ping-slave-period"),
    /// Closes a replication link after this many seconds without data from the other side.
    integer<&S::repl_timeout>("repl-timeout", "60", 1, kIntMax),
    /// How much of the replication stream is kept for partial resyncs, at least 16 KiB.
    with_field(memory<&S::repl_backlog_size>("repl-backlog-size", "1048576", 1, kLongMax), kBacklogField),
    /// Frees a primary's backlog after this many seconds without replicas; 0 keeps it forever.
    integer<&S::repl_backlog_ttl>("repl-backlog-ttl", "3600", 0, kLongMax),
    /// Rejects writes unless this many replicas are within `min-replicas-max-lag`; 0 disables the check.
    integer<&S::min_replicas_to_write>("min-replicas-to-write", "0", 0, kIntMax).also("min-slaves-to-write"),
    /// How many seconds after its last acknowledgement a replica still counts for `min-replicas-to-write`.
    integer<&S::min_replicas_max_lag>("min-replicas-max-lag", "10", 0, kIntMax).also("min-slaves-max-lag"),
    /// Selects whether the server continues or exits when a command from its primary or its AOF fails.
    choice<&S::propagation_error_behavior>("propagation-error-behavior", "ignore", kPropagationWords),
    /// Rejects commands that create data which this Redis version cannot load; a primary lowers the value
    /// when an older replica syncs. Skein only.
    with_field(choice<&S::oldest_peer_given>("oldest-peer", "none", kPeerAgeWords), kOldestPeerField)
        .acts(SettingAction::kOldestPeer),
};

inline constexpr std::array kClusterRows{
    /// Runs the server as a cluster node.
    boolean<&S::cluster_enabled>("cluster-enabled", "no").at_start(),
    /// The file in which the node saves its ID and its view of the cluster.
    text<&S::cluster_config_file>("cluster-config-file", "nodes.conf").at_start().trait(kEmptyIsValue),
    /// How many milliseconds a node may be unreachable before it is suspected of having failed.
    integer<&S::cluster_node_timeout>("cluster-node-timeout", "15000", 0, kLongMax),
    /// The port of the cluster bus; 0 means the client port plus 10000.
    integer<&S::cluster_port>("cluster-port", "0", 0, kPortMax).at_start(),
    /// The IP address that this node advertises to nodes and clients, for example behind NAT.
    text<&S::cluster_announce_ip>("cluster-announce-ip", "").local().checked(check_host),
    /// The hostname that this node advertises in addition to its IP address.
    text<&S::cluster_announce_hostname>("cluster-announce-hostname", "").local().checked(check_hostname),
    /// The client port that this node advertises; 0 means the port that it listens on.
    integer<&S::cluster_announce_port>("cluster-announce-port", "0", 0, kPortMax).local(),
    /// The TLS port that this node advertises; 0 means the port that it listens on.
    integer<&S::cluster_announce_tls_port>("cluster-announce-tls-port", "0", 0, kPortMax).local(),
    /// The cluster bus port that this node advertises; 0 means the port that it listens on.
    integer<&S::cluster_announce_bus_port>("cluster-announce-bus-port", "0", 0, kPortMax).local(),
    /// The IPv4 address that clients are given for this node, if it differs from the one that nodes use. From
    /// Valkey.
    text<&S::cluster_announce_client_ipv4>("cluster-announce-client-ipv4", "").local().checked(check_ipv4),
    /// The address of this node for clients that connect over IPv6. From Valkey.
    text<&S::cluster_announce_client_ipv6>("cluster-announce-client-ipv6", "").local().checked(check_ipv6),
    /// The port that clients are given for this node; 0 means the one that nodes are given. From Valkey.
    integer<&S::cluster_announce_client_port>("cluster-announce-client-port", "0", 0, kPortMax).local(),
    /// The TLS port that clients are given for this node; 0 means the one that nodes are given. From Valkey.
    integer<&S::cluster_announce_client_tls_port>("cluster-announce-client-tls-port", "0", 0, kPortMax)
        .local(),
    /// A name that other nodes log beside this node's ID when it fails or recovers.
    text<&S::cluster_announce_human_nodename>("cluster-announce-human-nodename", "").local(),
    /// Selects whether redirects and `CLUSTER SLOTS` give a node's IP address, its hostname or only its port.
    choice<&S::cluster_preferred_endpoint_type>("cluster-preferred-endpoint-type", "ip", kEndpointWords),
    /// Marks the whole cluster as down while any slot has no working primary.
    boolean<&S::cluster_require_full_coverage>("cluster-require-full-coverage", "yes"),
    /// Lets a node serve reads for its own slots while the cluster is down.
    boolean<&S::cluster_allow_reads_when_down>("cluster-allow-reads-when-down", "no"),
    /// Lets a node serve sharded Pub/Sub for its own slots while the cluster is down.
    boolean<&S::cluster_allow_pubsubshard_when_down>("cluster-allow-pubsubshard-when-down", "yes"),
    /// Lets a node move automatically to a primary that has no replicas, or to the primary that took its
    /// shard's last slot.
    boolean<&S::cluster_allow_replica_migration>("cluster-allow-replica-migration", "yes"),
    /// The number of working replicas that a primary must keep when one migrates to another primary.
    integer<&S::cluster_migration_barrier>("cluster-migration-barrier", "1", 0, kIntMax),
    /// Stops this replica from starting an automatic failover.
    boolean<&S::cluster_replica_no_failover>("cluster-replica-no-failover", "no")
        .local()
        .also("cluster-slave-no-failover"),
    /// Stops a replica from starting an automatic failover after it has been disconnected from its primary
    /// for about this many node timeouts; 0 disables the check.
    integer<&S::cluster_replica_validity_factor>("cluster-replica-validity-factor", "10", 0, kIntMax)
        .also("cluster-slave-validity-factor"),
    /// The maximum size of the send buffer of one cluster bus link; 0 means 64 MiB.
    memory<&S::cluster_link_sendbuf_limit>("cluster-link-sendbuf-limit", "0", 0, UINT64_MAX).local(),
    /// The number of databases in cluster mode, which must be 1. From Valkey, whose CLI reads it.
    special("cluster-databases", "1", kClusterDatabasesField),
    /// The `host:port[@bus-port]` addresses of the nodes with which this node automatically forms or joins a
    /// cluster. Skein only.
    special("cluster-seeds", "", kClusterSeedsField).trait(kManyWords | kRepeats),
    /// The number of primaries in a cluster formed from seeds; 0 derives it from the number of seeds and
    /// `cluster-replicas`, with at least three if possible unless `cluster-quorum` is `nodes`. Skein only.
    integer<&S::cluster_shards>("cluster-shards", "0", 0, kMostSeeds),
    /// The target number of replicas per primary when nodes form or join a cluster through seeds, and for the
    /// new shards of `CLUSTER REBALANCE`. Skein only.
    integer<&S::cluster_replicas>("cluster-replicas", "1", 0, kMostSeeds),
    /// The number of finished jobs that `CLUSTER GETSLOTMIGRATIONS` lists. From Valkey.
    integer<&S::cluster_slot_migration_log_max_len>("cluster-slot-migration-log-max-len", "1000", 0,
                                                    kLongMax),
    /// The source of an atomic slot migration pauses writes once at most this many bytes wait to be sent to
    /// the target; -1 means any number. From Valkey.
    memory<&S::slot_migration_max_failover_repl_bytes>("slot-migration-max-failover-repl-bytes", "0", -1,
                                                       kLongMax),
    /// Makes a primary fail over to an up-to-date replica before it shuts down. Skein only.
    boolean<&S::cluster_handover_on_shutdown>("cluster-handover-on-shutdown", "yes"),
    /// Lets this replica take over if that spreads the primaries more evenly across hosts; with `restart`,
    /// only if it lost the primary role in a quick restart. Skein only.
    choice<&S::cluster_failback>("cluster-failback", "restart", kFailbackWords),
    /// Makes a cluster primary acknowledge a write only when its in-sync replicas have it, and replaces a
    /// crashed primary at once. After several faults, `yes` waits for the node with the writes, while `auto`
    /// continues without it. `auto` stays asynchronous beside Redis nodes and unsuitable replicas. Skein
    /// only.
    choice<&S::sync_replication>("sync-replication", "auto", kSyncWords)
        .acts(SettingAction::kSyncReplication),
    /// Which nodes decide on a failover. With `nodes`, which needs `sync-replication yes`, replicas vote too.
    /// A cluster switches when all of its nodes have the same value. Skein only.
    choice<&S::cluster_quorum>("cluster-quorum", "primaries", kQuorumWords),
    /// With `sync-replication yes`, refuses writes while fewer than this many replicas are in sync. Skein
    /// only.
    integer<&S::min_sync_replicas>("min-sync-replicas", "0", 0, 63),
    /// How many milliseconds a restarted synchronous shard waits for a missing member of its in-sync set
    /// before it continues and may lose acknowledged writes. With 0, `sync-replication yes` waits
    /// forever, and `auto` for two node timeouts and 10 seconds. Skein only.
    integer<&S::sync_recovery_timeout>("sync-recovery-timeout", "0", 0, kLongMax),
    /// Counts a synchronous primary as sick, so that a replica replaces it, when a script has run for this
    /// many milliseconds; 0 never does. Skein only.
    integer<&S::sync_script_timeout>("sync-script-timeout", "0", 0, kLongMax),
    /// With synchronous replication and `appendfsync always`, also fsyncs the seal file before acknowledging
    /// writes, so that a shard can restart after a power loss without all of its nodes. With `no`, only a
    /// clean shutdown writes the seal. Skein only.
    boolean<&S::sync_seal_writes>("sync-seal-writes", "yes"),
    /// The zone of this node, which placement and `CLUSTER DOCTOR` use; clients read it from `HELLO`, `INFO`
    /// and `CLUSTER SLOTS`. From Valkey.
    text<&S::availability_zone>("availability-zone", "").local(),
    /// The machine on which this node runs, for placement and `CLUSTER DOCTOR`; if it is empty, the node's
    /// zone or IP address identifies the machine. Skein only.
    text<&S::cluster_host_name>("cluster-host-name", "").local().checked(check_machine_name),
    /// Lets replicas change shards when a shard has all its copies on one host; every data node needs the
    /// setting. Skein only.
    boolean<&S::cluster_replica_exchange>("cluster-replica-exchange", "no"),
    /// For a cache whose nodes lose their files: a new node replaces the absent one that had its
    /// `cluster-announce-hostname` and port, and writes that no surviving node has are lost. Skein only.
    boolean<&S::cluster_replace_by_hostname>("cluster-replace-by-hostname", "no")
        .at_start()
        .trait(kAcceptsCurrentValue),
    /// Delivers keyspace notifications to subscribers on every node of the cluster. Skein only.
    boolean<&S::notify_cluster_wide>("notify-cluster-wide", "no"),
    /// The shared secret that authenticates cluster bus packets; if two are given, the first signs and both
    /// are accepted. Skein only.
    special("cluster-secret", "", kClusterSecretField)
        .local()
        .trait(kManyWords | kSensitive | kNoComment)
        .acts(SettingAction::kBusSecret),
    /// A file that contains the value for `cluster-secret`. Skein only.
    text<&S::cluster_secret_file>("cluster-secret-file", "")
        .trait(kNamesFile)
        .acts(SettingAction::kBusSecret),
    /// With `accept`, the node also accepts unsigned packets, so that a running cluster can adopt a secret.
    /// Skein only.
    choice<&S::cluster_secret_mode>("cluster-secret-mode", "require", kSecretModeWords).local(),
    /// Rejects a configuration in which neither `tls-cluster` nor `cluster-secret` authenticates every peer
    /// on
    /// the cluster bus. From Redis 8.
    boolean<&S::cluster_bus_port_protected_mode>("cluster-bus-port-protected-mode", "no"),
    /// Lets `CLUSTER APPLY` change this node's users, function libraries and directives; needs
    /// `cluster-secret`.
    /// Skein only.
    boolean<&S::cluster_settings>("cluster-settings", "no").local(),
    /// The shared directives, `user:<name>` and `library:<name>` for which this node keeps its own value; `*`
    /// means all. Skein only.
    special("cluster-settings-ignore", "", kIgnoredSettingsField).local().trait(kManyWords | kRepeats),
    /// Makes this node a witness, which votes in its cluster or replica group but never holds data. Skein
    /// only.
    boolean<&S::cluster_witness>("cluster-witness", "no").at_start().trait(kAcceptsCurrentValue),
    /// Runs the server as a node of the replica group with this name, which Sentinel clients use as the
    /// master name. Skein only.
    text<&S::group_name>("group-name", "").checked(check_group_name).at_start().trait(kAcceptsCurrentValue),
    /// The port on which a node of a replica group answers Sentinel clients; 0 disables it. Skein only.
    integer<&S::group_discovery_port>("group-discovery-port", "0", 0, kPortMax)
        .acts(SettingAction::kListen)
        .local(),
    /// The discovery port that this node advertises; 0 means the port that it listens on. Skein only.
    integer<&S::group_announce_discovery_port>("group-announce-discovery-port", "0", 0, kPortMax).local(),
    /// The password for the discovery port, which is open to all clients without one. Skein only.
    text<&S::group_discovery_pass>("group-discovery-pass", "").trait(kSensitive),
};

// The words after "sentinel" are counted from the second part of the name on.
inline constexpr std::array kSentinelRows{
    /// Introduces one of the settings below, which are valid only in Sentinel mode.
    file_only("sentinel", 1).trait(kRepeats),
    /// Takes `<name> <ip> <port> <quorum>` and monitors that primary, which counts as down when `quorum`
    /// Sentinels agree.
    file_only("sentinel monitor", 4),
    /// Takes `<name> <milliseconds>` and sets how long a server may fail to reply before this Sentinel
    /// considers it down.
    file_only("sentinel down-after-milliseconds", 2),
    /// Takes `<name> <count>` and sets how many replicas are switched to the new primary at a time after a
    /// failover.
    file_only("sentinel parallel-syncs", 2),
    /// Takes `<name> <milliseconds>` and sets the time limit for the steps of a failover, which also
    /// determines the delay before a retry.
    file_only("sentinel failover-timeout", 2),
    /// With `yes`, stops `SENTINEL SET` from changing script paths.
    file_only("sentinel deny-scripts-reconfig", 1),
    /// Takes `<name> <password>` and sets the password for connecting to that primary and its replicas.
    file_only("sentinel auth-pass", 2).trait(kSensitive),
    /// Takes `<name> <user>` and sets the ACL user for connecting to that primary and its replicas.
    file_only("sentinel auth-user", 2).trait(kSensitive),
    /// Takes `<name> <path>` and runs that script for each warning-level event.
    file_only("sentinel notification-script", 2),
    /// Takes `<name> <path>` and runs that script when a failover changes the primary's address.
    file_only("sentinel client-reconfig-script", 2),
    /// Takes `<name> <command> <new name>` and uses the new name when sending that command to the monitored
    /// servers.
    file_only("sentinel rename-command", 3),
    /// The address that this Sentinel advertises to other Sentinels.
    file_only("sentinel announce-ip", 1),
    /// The port that this Sentinel advertises to other Sentinels.
    file_only("sentinel announce-port", 1),
    /// The ACL user for connecting to other Sentinels.
    file_only("sentinel sentinel-user", 1).trait(kSensitive),
    /// The password for connecting to other Sentinels.
    file_only("sentinel sentinel-pass", 1).trait(kSensitive),
    /// With `yes`, accepts hostnames as addresses and resolves them through DNS.
    file_only("sentinel resolve-hostnames", 1),
    /// With `yes`, reports hostnames instead of IP addresses where they are known.
    file_only("sentinel announce-hostnames", 1),
    /// Takes `<name> <milliseconds>` and sets how long a restarted primary may keep loading before it is
    /// considered down; 0 disables this.
    file_only("sentinel master-reboot-down-after-period", 2),
    /// Records this Sentinel's ID. Sentinel writes this line itself.
    file_only("sentinel myid", 1),
    /// Records the highest epoch that this Sentinel has seen. Sentinel writes this line itself.
    file_only("sentinel current-epoch", 1),
    /// Takes `<name> <epoch>` and records the epoch of the failover that chose the current primary. Sentinel
    /// writes this line itself.
    file_only("sentinel config-epoch", 2),
    /// Takes `<name> <epoch>` and records the last epoch in which this Sentinel voted. Sentinel writes this
    /// line itself.
    file_only("sentinel leader-epoch", 2),
    /// Takes `<name> <ip> <port>` and records a discovered replica. Sentinel writes this line itself.
    file_only("sentinel known-replica", 3).also("sentinel known-slave"),
    /// Takes `<name> <ip> <port> [id]` and records a discovered Sentinel. Sentinel writes this line itself.
    file_only("sentinel known-sentinel", 3),
};

constexpr Row of_certificates(Row row) { return row.acts(SettingAction::kCertificates).local(); }

inline constexpr std::array kTlsRows{
    /// The TCP port for TLS clients; 0 disables it.
    integer<&S::tls_port>("tls-port", "0", 0, kPortMax).local().acts(SettingAction::kListen),
    /// Allows `tls-port` to equal `port`, which then accepts both TLS and plaintext clients. Skein only.
    boolean<&S::tls_share_port>("tls-share-port", "no").local().acts(SettingAction::kListen),
    /// Uses TLS on the cluster bus. If unset, it and `tls-cluster-accept-plain` are `yes` on a node that
    /// starts with `port 0`, `tls-replication yes`, a CA and a certificate that permits client
    /// authentication.
    of_certificates(boolean<&S::tls_cluster>("tls-cluster", "no")),
    /// Also accepts plaintext cluster bus links, so that a running cluster can move to TLS. Skein only.
    boolean<&S::tls_cluster_accept_plain>("tls-cluster-accept-plain", "no").local(),
    /// Makes a replica connect to its primary with TLS.
    of_certificates(boolean<&S::tls_replication>("tls-replication", "no")),
    /// Requires TLS clients to present a valid certificate; `optional` verifies one only if it is presented.
    of_certificates(choice<&S::tls_auth_clients>("tls-auth-clients", "yes", kTlsAuthWords)),
    /// Logs a TLS client in as the ACL user that its certificate names, in the common name or in a URI among
    /// the
    /// subject alternative names.
    choice<&S::tls_auth_clients_user>("tls-auth-clients-user", "off", kTlsUserWords).local(),
    /// Requires, on outgoing connections, that the server's certificate matches its hostname or address.
    /// `auto` checks only hostnames, and only if more than ten CAs are trusted. Skein only.
    of_certificates(choice<&S::tls_verify_host>("tls-verify-host", "auto", kTlsVerifyHostWords)),
    /// The PEM file with the server's certificate.
    of_certificates(text<&S::tls_cert_file>("tls-cert-file", "")).trait(kNamesFile),
    /// The PEM file with the private key for `tls-cert-file`.
    of_certificates(text<&S::tls_key_file>("tls-key-file", "")).trait(kNamesFile),
    /// The password that decrypts `tls-key-file`.
    of_certificates(text<&S::tls_key_file_pass>("tls-key-file-pass", "")).trait(kSensitive),
    /// The PEM file with the certificate for outgoing connections; if empty, `tls-cert-file` is used.
    of_certificates(text<&S::tls_client_cert_file>("tls-client-cert-file", "")).trait(kNamesFile),
    /// The PEM file with the private key for `tls-client-cert-file`.
    of_certificates(text<&S::tls_client_key_file>("tls-client-key-file", "")).trait(kNamesFile),
    /// The password that decrypts `tls-client-key-file`.
    of_certificates(text<&S::tls_client_key_file_pass>("tls-client-key-file-pass", "")).trait(kSensitive),
    /// The PEM file with the parameters for Diffie-Hellman key exchange.
    of_certificates(text<&S::tls_dh_params_file>("tls-dh-params-file", "")).trait(kNamesFile),
    /// The PEM file with the CA certificates against which peers are verified.
    of_certificates(text<&S::tls_ca_cert_file>("tls-ca-cert-file", "")).trait(kNamesFile),
    /// A directory of CA certificates against which peers are verified.
    of_certificates(text<&S::tls_ca_cert_dir>("tls-ca-cert-dir", "")).trait(kNamesFile),
    /// The allowed TLS versions, for example `"TLSv1.2 TLSv1.3"`.
    of_certificates(text<&S::tls_protocols>("tls-protocols", "")),
    /// The allowed ciphers for TLS 1.2 and earlier, in OpenSSL's syntax.
    of_certificates(text<&S::tls_ciphers>("tls-ciphers", "")),
    /// The allowed cipher suites for TLS 1.3, in OpenSSL's syntax.
    of_certificates(text<&S::tls_ciphersuites>("tls-ciphersuites", "")),
    /// Chooses the cipher by the server's order of preference instead of the client's.
    of_certificates(boolean<&S::tls_prefer_server_ciphers>("tls-prefer-server-ciphers", "no")),
    /// Lets reconnecting clients resume a TLS session without a full handshake.
    of_certificates(boolean<&S::tls_session_caching>("tls-session-caching", "yes")),
    /// The maximum number of cached TLS sessions; 0 means no limit.
    of_certificates(integer<&S::tls_session_cache_size>("tls-session-cache-size", "20480", 0, kIntMax)),
    /// How many seconds a cached TLS session stays valid.
    of_certificates(integer<&S::tls_session_cache_timeout>("tls-session-cache-timeout", "300", 0, kIntMax)),
    /// The number of seconds between checks for renewed certificate files; 0 disables them. From Valkey,
    /// where the default is 0.
    integer<&S::tls_auto_reload_interval>("tls-auto-reload-interval", "10", 0, kIntMax).local(),
};

}  // namespace skein
