// Mistakes in a cluster member, each turning one decision the wrong way, so that the rules of the simulator
// are seen to find them.
//
// The product knows nothing of them: plant_bugs.cmake puts them into copies of its sources,
// which the tests of this file's program are built with. One may be switched on at a time, for
// all members of the running simulation.
#pragma once

#include <string_view>

namespace skein::sim {

struct PlantedBugs {
  bool vote_twice = false;                 // answers every request of an epoch
  bool act_before_saving = false;          // sends what a save should have preceded
  bool forget_epoch_on_restart = false;    // starts with both epochs at zero
  bool ignore_newer_config_epoch = false;  // keeps slots a newer claim has taken
  bool believe_unknown_sender = false;     // learns slots and epochs from a sender it does not know
  bool no_quorum_for_fail = false;         // calls a node failed on its own suspicion
  bool keep_equal_config_epochs = false;   // leaves two primaries with one config epoch
  bool fail_is_forever = false;            // never clears FAIL
  bool serve_in_minority = false;          // stays ok when most primaries are out of reach
  bool lose_slots_on_restart = false;      // forgets its own slots when it starts again
  bool ignore_update = false;              // throws away UPDATE
  bool lower_current_epoch = false;        // takes a sender's current epoch even when it is lower
  bool ignore_lease = false;               // writes whether most voters answer or not
  bool lease_by_gossip = false;            // takes what others heard of a voter for its answer
  bool vote_for_the_living = false;        // votes although it has just heard the primary
  bool vote_without_lease = false;         // votes although it may have been replaced itself
  bool elect_without_majority = false;     // takes over with the first vote
  bool claim_before_saving = false;        // shows the claim it has won before it is saved
  bool hide_open_slots = false;            // replicas and the other end of a move are told nothing
  bool stand_without_data = false;         // stands for election whatever its data is worth
  bool keep_data_of_others = false;   // takes whomever it follows for one that has its former primary's data
  bool empty_primary_serves = false;  // starts without data and serves its replicas at once
  bool empty_primary_tires = false;   // serves after a while, whoever still has its data
  bool trust_the_silent = false;      // takes a replica that does not answer for one that was not elected
  bool reuse_election_epoch = false;  // asks for votes in the current epoch, not the next
  bool forget_open_votes = false;     // a primary that was voted out counts until its heir is heard
  bool plan_anew = false;             // a planner passes over the plan that seeds have accepted
  bool skip_catch_up = false;         // a manual failover does not wait for the primary's offset
  bool skip_data_comparison = false;  // a restarted primary does not ask whether its replicas have more
  bool drop_keys_on_promotion = false;  // a new primary deletes the keys of its own slots
  bool update_keeps_old_slots = false;  // an UPDATE gives its epoch to slots that it does not name
  bool ignore_former_siblings = false;  // an empty primary does not wait for its predecessor's replicas
  bool ignore_sub_replicas = false;  // an empty primary assumes that its replica's replica has left the shard
  bool ignore_epoch_ties = false;    // voters neither refuse nor report a claim in the epoch of its successor
  bool pong_before_update = false;   // a replaced primary gets its UPDATE only on the voter's own link
  bool bump_unknown_epoch = false;   // a primary takes an epoch above one that only a minority knows

  // Each of these leaves out one rule of src/cluster/node/sync/README.md.
  bool commit_without_members = false;  // 1: commits without the members
  bool show_inherited_data = false;     // 2: counts inherited data as committed
  bool remove_before_chosen = false;    // 3: stops waiting for a member before its removal is chosen
  bool add_lagging_replica = false;     // 4: adds a replica that lacks committed writes
  bool ignore_joiners = false;          // 5: does not wait for a replica that it has proposed
  bool promote_non_member = false;      // 6: promotes a replica that is not a member
  bool keep_incarnation = false;        // 7: keeps its incarnation over a restart
  bool accept_any_token = false;        // 8: serves replicas of another term or incarnation
  bool keep_old_acks = false;           // 9: counts acknowledgements of an earlier term
  bool give_up_silent_member = false;   // 10: recovers without a member that is only silent
  bool compare_any_file = false;        // 10: compares the offset of a file from before a full sync

  // Restart recovery.
  bool close_recovery_at_once = false;
  bool close_recovery_at_sync = false;
  bool elect_recovering_primary = false;
  bool elect_provisional_replica = false;
  bool serve_syncs_while_demoted = false;
  bool trust_restarted_source = false;
  bool forget_proof = false;
  bool follow_stale_role = false;
  bool ignore_late_answer = false;
  bool accept_any_offer = false;
  bool hide_pending_sync = false;
  bool accept_higher_offset = false;
  bool elect_comparing_primary = false;
  bool elect_replaced_primary = false;
  bool elect_by_offset = false;
  bool count_foreign_offset = false;
  bool pass_over_restarted_replica = false;
  bool keep_stale_link = false;
  bool rank_idle_generations = false;
  bool ignore_finished_recovery = false;
  bool ignore_peer_shards = false;
  bool skip_failed_predecessor = false;
  bool ignore_version_in_psync = false;
  bool accept_earlier_offer = false;
  bool accept_late_offer = false;
  bool count_stall_as_silence = false;
  bool skip_unreported_nodes = false;
  bool hand_over_to_first_file = false;
  bool skip_wait_without_data = false;
  bool await_load_despite_replica = false;
  bool await_equal_file = false;
  bool ignore_own_header = false;
  bool takeover_keeps_waiting = false;
  bool rank_by_offset = false;
  bool owner_loses_ties = false;
  bool skip_loading_nodes = false;
  bool await_older_files = false;
  bool skip_late_nodes = false;
  bool ignore_proof = false;
  bool reject_whole_seal = false;
  bool migrate_outdated_slot = false;
  bool ignore_sealed_version = false;
  bool ignore_sealed_incarnation = false;
  bool time_out_without_member = false;

  bool ignore_accepted_value = false;      // 11: does not adopt an accepted value
  bool vote_before_saving = false;         // 11: reports a vote before it is saved
  bool break_any_tie = false;              // 12: takes any half of the acceptors for a quorum
  bool count_reachable_acceptors = false;  // 12: counts the quorum among the nodes that it can reach

  // These bugs concern a host that is slow, flaps, vanishes or crashes.
  bool trust_slow_promises = false;      // gives a member no extra time after slow promises
  bool ignore_slow_probe = false;        // overlooks a partition that ends near the lag limit
  bool remove_as_first_planned = false;  // removes a member that has caught up meanwhile
  bool delay_only_replica = false;       // applies the rejoin backoff with no replica in sync
  bool never_delay_rejoin = false;       // applies no rejoin backoff
  bool ignore_hung_reconnect = false;    // counts only a refused reconnect as failed
  bool fail_any_reconnect = false;       // counts a reconnect as failed at once
  bool no_failback_after_crash = false;  // fails back only after a handover
  bool fail_back_early = false;          // waits no longer after a crash than after a handover
  bool fail_back_after_fail = false;     // fails back although it was marked FAIL
  bool fail_back_after_serving = false;  // takes any demotion after a restart for a crash
  bool ignore_slow_replica = false;      // a spare does not wait to hear from a replica

  // Each of these leaves out a part of one rule of src/replication/README.md#dataset-versions.
  bool ignore_shard_hash = false;           // R1
  bool version_from_nodes_conf = false;     // R1
  bool generation_without_epoch = false;    // R2
  bool forget_generation = false;           // R2
  bool use_unsaved_generation = false;      // R2
  bool series_ignores_generations = false;  // R2
  bool generation_ignores_term = false;     // R2
  bool generation_at_start = false;         // R3
  bool keep_loaded_generation = false;      // R3
  bool ignore_rival_generation = false;     // R4

  // Each of these breaks one rule of src/cluster/node/sync/README.md#the-read-lease.
  bool grant_without_promise = false;      // L1: grants a lease without a promise
  bool promise_without_margin = false;     // L1: assumes that all clocks have the same rate
  bool lease_from_any_member = false;      // L2: needs the grant of only one member
  bool lease_from_answer = false;          // L2: counts the lease from the arrival of the grant
  bool ignore_predecessor = false;         // L3: serves as soon as it is promoted
  bool add_member_during_promise = false;  // L3: adds a member before its promise is over
  bool migrate_during_promise = false;     // L3: hands over a slot before its promise is over
  bool no_promise_after_recovery = false;  // L3: does not wait after a recovery
  bool keep_given_up_lease = false;        // L3: uses a lease that it has given up
  bool reuse_clock_reading = false;        // L4: checks a command against the time of the previous one
  bool confirm_despite_successor = false;  // L5: confirms a record whose successor it has accepted
  bool confirm_without_quorum = false;     // L5: needs the confirmation of only one acceptor

  // These bugs are in the code that holds replies until their commit.
  bool assign_previous_offset = false;  // gives a changed key the offset from before its change
  bool commit_inherited_keys = false;   // holds only the reads of keys that it has changed itself
  bool release_past_commit = false;     // releases replies that lie after the commit offset
  bool start_in_unheard_epoch = false;  // begins a series in an epoch in which a replica can still be elected
  bool extend_no_hold = false;          // lets a later write of a connection share the hold of an earlier one
  bool release_all_parts = false;       // sends all replies of a connection when its first write is committed
  bool clear_keys_while_serving = false;  // forgets the uncommitted keys although its offsets continue

  // These bugs break the rules of src/cluster/node/sync/README.md#quorums-of-all-nodes.
  bool promote_with_fresh_epoch = false;
  bool succeed_in_known_epoch = false;
  bool succeed_with_own_slot_map = false;
  bool inherit_moved_slots = false;
  bool promise_despite_newer_claim = false;
  bool bump_without_record = false;
  bool gain_without_record = false;
  bool release_without_record = false;
  bool answer_without_record = false;
  bool abort_undecided_claim = false;
  bool acceptors_ignore_hosts = false;
  bool drop_dead_acceptors = false;
  bool keep_dead_acceptors = false;
  bool never_cut_off = false;
  bool fail_without_acceptors = false;
  bool switch_alone = false;
  bool switch_back_alone = false;
  bool end_series_beside_claim = false;  // turns a shard asynchronous while another has a claim

  // These bugs break the rules of src/cluster/node/sync/README.md#the-seal and of clean stops.
  bool commit_before_seal = false;
  bool seal_before_aof = false;
  bool ack_before_erasure = false;
  bool seal_below_earlier_acks = false;
  bool seal_covers_any_generation = false;
  bool trust_failed_erasure = false;
  bool seal_as_non_member = false;
  bool recover_before_erasure = false;
  bool no_seal_at_clean_stop = false;
  bool remove_members_at_shutdown = false;
  bool exit_while_acceptor = false;

  // These leave out the rules of src/cluster/forming/README.md#replica-groups.
  bool adopt_changed_role = false;
  bool replicaof_while_adopting = false;
  bool replica_accepts_first = false;
  bool adopt_without_all = false;
  bool replica_times_out = false;
  bool resume_after_interruption = false;
  bool recover_without_adopted = false;
  bool ignore_seed_offsets = false;
  bool ignore_group_name = false;
  bool witness_replicates = false;
  bool dissolve_without_record = false;
  bool forget_dissolved_role = false;
  bool hide_dissolution = false;
  bool obey_stale_request = false;
  bool rejoin_after_dissolving = false;
  bool keep_link_out_of_step = false;

  // This leaves out the rule of src/cluster/node/migration/README.md that has this number.
  int skipped_handover_rule = 0;

  // Voters do not tell a candidate that its primary has a newer config epoch.
  bool hide_primary_epoch = false;
  // A promoted replica keeps no copy of its keys in slots that have left its shard.
  bool trust_departed_slots = false;
  // A full sync keeps a copy only after a recovery or if it brings fewer keys, as in 0.2.0.
  bool replace_by_key_counts = false;
  // Writes that a recovery has missed count as the tail of a failover.
  bool every_fork_is_a_tail = false;

  // The name of a bug in the settings record.
  std::string_view settings_bug;
  // The name of a bug in the exchange of replicas.
  std::string_view exchange_bug;
  // The name of a bug in the handling of sick hosts.
  std::string_view sick_bug;
  // The name of a bug in the wait for a stalled member.
  std::string_view stall_bug;
  // The name of a bug in the replacement of a cache's nodes.
  std::string_view cache_bug;
  // The name of a bug in DatasetHistory.
  std::string_view history_bug;
  // The name of a bug in the rules of `sync-replication auto`.
  std::string_view auto_bug;
};

inline PlantedBugs planted;
[[nodiscard]] inline bool has_settings_bug(std::string_view name) { return planted.settings_bug == name; }
[[nodiscard]] inline bool has_exchange_bug(std::string_view name) { return planted.exchange_bug == name; }
[[nodiscard]] inline bool has_sick_bug(std::string_view name) { return planted.sick_bug == name; }
[[nodiscard]] inline bool has_stall_bug(std::string_view name) { return planted.stall_bug == name; }
[[nodiscard]] inline bool has_cache_bug(std::string_view name) { return planted.cache_bug == name; }
[[nodiscard]] inline bool has_history_bug(std::string_view name) { return planted.history_bug == name; }
[[nodiscard]] inline bool has_auto_bug(std::string_view name) { return planted.auto_bug == name; }
// While `claim_before_saving` shows its claim.
inline bool waits_for_nothing = false;

}  // namespace skein::sim
