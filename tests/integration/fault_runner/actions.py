"""The table of operator actions. Those that a failback would interrupt spread the primaries first."""

from functools import partial

from .requirements import AOF, BUS, CAN_SET_MODE, CLUSTER, FILES, HAS_PREVIOUS, MIXED, ONE_KEYSPACE, SHARED_SETTINGS, SKEIN, SYNC_CLUSTER, UPGRADES
from .steps import advice, membership, migrations, restarts, restores, settings
from .trial import Step

ACTIONS = {
    "restart": Step(restarts.restart),
    "restart-each": Step(restarts.restart_each),
    "stop-and-start-all": Step(restarts.stop_and_start_all),
    "failover": Step(restarts.fail_over),
    "upgrade": Step(restarts.upgrade, [MIXED]),
    "upgrade-all": Step(restarts.upgrade_all, [UPGRADES], verifies_bulk_data=True),
    "downgrade-all": Step(restarts.downgrade_all, [HAS_PREVIOUS], verifies_bulk_data=True),

    "add-then-remove-node": Step(membership.add_then_remove, [ONE_KEYSPACE]),
    "add-used-node": Step(membership.add_used_node, [CLUSTER, SHARED_SETTINGS, SKEIN]),
    "replace-node": Step(membership.replace),
    "move-node": Step(membership.move_to_another_host),
    "swap-replicas": Step(membership.swap_replicas, [CLUSTER], spreads_primaries=True),
    "lose-nodes-conf": Step(membership.lose_identity, [BUS]),
    "add-then-remove-shard": Step(membership.add_then_remove_shard, [CLUSTER, SKEIN], moves_slots=True, spreads_primaries=True),
    "migrate": Step(migrations.migrate, [CLUSTER, SKEIN], moves_slots=True, spreads_primaries=True),
    "reshard": Step(migrations.reshard, [CLUSTER], moves_slots=True, spreads_primaries=True),

    "restore": Step(restores.back_up_and_restore, [ONE_KEYSPACE], spreads_primaries=True, verifies_bulk_data=True),
    "restore-then-blackout": Step(partial(restores.back_up_and_restore, cuts_power=True), [ONE_KEYSPACE, FILES, SKEIN],
                                  cuts_power=True, spreads_primaries=True),
    "restore-dumps": Step(restores.restore_collected_dumps, [ONE_KEYSPACE, FILES, SKEIN], spreads_primaries=True),
    "place-dump": Step(restores.place_dump, [FILES, SKEIN], spreads_primaries=True),
    "place-dump-carelessly": Step(restores.place_dump_carelessly, [FILES, SKEIN], spreads_primaries=True),

    "apply": Step(settings.apply_changes, [SHARED_SETTINGS]),
    "toggle-shared-settings": Step(settings.toggle_shared_settings, [SHARED_SETTINGS, SKEIN]),
    "toggle-persistence": Step(settings.toggle_persistence),
    "abandon-aof": Step(settings.abandon_aof, [AOF, SKEIN]),
    "toggle-sync": Step(settings.toggle_sync, [CLUSTER, SKEIN, CAN_SET_MODE]),
    "toggle-quorum": Step(settings.toggle_quorum, [SYNC_CLUSTER]),
    "toggle-feature": Step(settings.toggle_feature, [SKEIN]),
    "toggle-startup-feature": Step(settings.toggle_startup_feature, [BUS, SKEIN]),  # Sentinel's CONFIG REWRITE would undo the change.
    "toggle-secret": Step(settings.toggle_secret, [BUS, SKEIN]),

    "advice-after-crashes": Step(advice.after_crashes, [ONE_KEYSPACE, SKEIN]),
    "advice-after-lost-nodes-conf": Step(advice.after_lost_identity, [BUS, SKEIN]),
    "advice-after-abandoned-reshard": Step(advice.after_abandoned_reshard, [CLUSTER, SKEIN], moves_slots=True, spreads_primaries=True),
}
