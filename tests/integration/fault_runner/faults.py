"""The table of faults."""

from functools import partial

from .requirements import AOF, BUS, CLUSTER, FILES, NO_FILES, SICK_HOST_RULE, SKEIN, STRICT
from .steps import failovers, hosts, migrations, network, nodes, overload, restarts, shards, sickness
from .trial import Step

# With an AOF, a group or a shard with `sync-replication yes` must lose nothing in any of these.
SURVIVABLE_FAULTS = {
    "kill": Step(nodes.kill),
    "kill-stale-data": Step(nodes.kill_restoring_old_files, [FILES]),
    "kill-no-data": Step(nodes.kill_losing_data),
    "freeze": Step(nodes.freeze),
    "full-disk": Step(nodes.fill_disk, [AOF]),
    "partition-two-way": Step(partial(network.isolate, "DROP", "DROP")),
    "partition-inbound": Step(partial(network.isolate, "DROP", None)),
    "partition-outbound": Step(partial(network.isolate, None, "DROP")),
    "partition-in-shard": Step(network.split_shard),
    "partition-then-freeze": Step(network.split_shard_then_freeze),
    "partition-then-kill": Step(network.split_shard_then_kill),
    "reject-tcp-reset": Step(partial(network.reject, "tcp-reset")),
    "reject-icmp": Step(partial(network.reject, "icmp-port-unreachable")),
    "forced-failover": Step(network.force_failover, [BUS]),
    "shard-kill": Step(shards.kill),
    "shard-kill-one-empty": Step(shards.kill_losing_one_copy),
    "shard-shutdown": Step(shards.shut_down),
}

# docs/measurements.md#fault-tests compares the downtime in these with Redis's.
ORDINARY_FAILURES = {
    "reboot": Step(hosts.reboot),
    "reboot-all-replica-lost": Step(hosts.reboot_all_losing_replica),
    "crash": Step(nodes.crash),
    "crash-no-data": Step(nodes.crash_losing_data),
    "crash-then-host-lost": Step(hosts.crash_then_lose, cuts_power=True),
    "power-cut": Step(hosts.cut_power_briefly, cuts_power=True),
    "blackout": Step(hosts.blackout, cuts_power=True),
    "blackout-nodes-lost": Step(hosts.blackout_losing_nodes, cuts_power=True),
    "node-lost": Step(shards.lose_node_then_restart_partner),
    "host-lost": Step(hosts.lose, cuts_power=True),
    "blank-disk": Step(hosts.replace_disks, cuts_power=True, spreads_primaries=True),
    "flapping-then-host-lost": Step(hosts.flap_then_lose, cuts_power=True),
    "slow-command": Step(nodes.run_slow_command),
    "slow-load": Step(shards.load_slowly, adds_keys=True),
    "shard-crash-slow-load": Step(shards.crash_then_load_slowly, adds_keys=True),
}

# The report lists these single failures separately from the other ordinary failures.
ONE_HOST_STAYS_DOWN = ("reboot", "host-lost", "blank-disk")
ONE_NODE_RETURNS = ("crash", "crash-no-data", "slow-command", "slow-load")

# The other hosts must have a quorum, so these spread the primaries first.
SICK_HOSTS = {f"sick-{name}": step._replace(needs=[SICK_HOST_RULE, *step.needs], spreads_primaries=True) for name, step in {
    "full-disk": Step(sickness.fill_disks),
    "failing-disk": Step(sickness.fail_disks, impairs_disks=True),
    "read-only-disk": Step(sickness.make_disks_read_only, impairs_disks=True),
    "hung-disk": Step(sickness.hang_disks, impairs_disks=True),
    "slow-disk": Step(sickness.slow_disks, impairs_disks=True),
    "snapshots": Step(sickness.fail_snapshots, [FILES]),
    "client-port": Step(sickness.block_client_ports),
    "bus-port": Step(sickness.block_bus_ports),
    "connections": Step(sickness.use_up_connections),
    "descriptors": Step(sickness.use_up_descriptors),
    "packet-loss": Step(sickness.lose_packets),
    "silent-links": Step(sickness.silence_links),
    "cpu": Step(sickness.starve_cpu),
    "script": Step(sickness.run_endless_script),
}.items()}

# The disks are too small for an AOF of these loads.
OVERLOADS = {f"overload-{name}": Step(run, [STRICT, NO_FILES], adds_keys=True, spreads_primaries=True) for name, run in {
    "slow-replicas": overload.slow_replicas,
    "one-slow-replica": lambda trial, target: overload.slow_replicas(trial, target, 1),
    "slow-link": overload.slow_link,
    "one-slow-link": lambda trial, target: overload.slow_link(trial, target, 1),
    "large-values": overload.burst_of_large_values,
}.items()}

FAILOVERS = {
    "kill-until-replaced": Step(failovers.kill),
    "kill-two-until-replaced": Step(failovers.kill_with_another_replica, [CLUSTER], spreads_primaries=True),
    "freeze-until-replaced": Step(failovers.freeze),
    "partition-until-replaced": Step(failovers.partition, spreads_primaries=True),
}

# These spread the primaries first, so that no failback interferes.
INTERRUPTED_RESHARDS = {f"reshard-{fault}": Step(partial(migrations.interrupt_reshard, fault), [CLUSTER], moves_slots=True, spreads_primaries=True)
                        for fault in ("kill", "freeze", "failover")}

# A shard with default settings must lose nothing in any of these steps. Two of them are in actions.py.
SINGLE_FAULTS = ("crash", "kill", "kill-until-replaced", "crash-no-data", "kill-no-data", "kill-stale-data", "host-crash", "host-power-cut", "host-lost",
                 "blank-disk", "freeze", "host-freeze", "partition-two-way", "partition-inbound", "partition-outbound", "partition-in-shard",
                 "partition-until-replaced", "partition-then-kill", "reject-tcp-reset", "replication-dropped", "replication-closed", "full-disk",
                 "restart", "reboot", "failover", "forced-failover")

FAULTS = SURVIVABLE_FAULTS | ORDINARY_FAILURES | FAILOVERS | INTERRUPTED_RESHARDS | SICK_HOSTS | OVERLOADS | {
    "host-crash": Step(hosts.crash),
    "host-freeze": Step(hosts.freeze),
    "host-power-cut": Step(hosts.cut_power, cuts_power=True),
    "replication-dropped": Step(network.drop_replication),
    "replication-closed": Step(network.close_replication),
    "packet-loss-then-host-lost": Step(sickness.lose_packets_then_host, [STRICT], cuts_power=True, spreads_primaries=True),
    "kill-all": Step(restarts.kill_and_start_all),
    "migrate-interrupted": Step(migrations.interrupt_migration, [CLUSTER, SKEIN], moves_slots=True, spreads_primaries=True),
    "migrate-then-blackout": Step(migrations.migrate_then_blackout, [CLUSTER, SKEIN], cuts_power=True, moves_slots=True, spreads_primaries=True),
}
