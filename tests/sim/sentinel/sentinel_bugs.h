// Mistakes in a Sentinel, each turning one decision the wrong way: planted_bugs.h says how they come into it.
#pragma once

namespace skein::sim {

struct SentinelBugs {
  bool vote_twice = false;                 // in one epoch
  bool elect_without_majority = false;     // leads with its own vote
  bool ignore_others = false;              // never takes over what another Sentinel has decided
  bool keep_config_epoch = false;          // a failover looks no newer than what was before
  bool leave_strays = false;               // replicas of another primary stay there
  bool count_twice = false;                // a server with two addresses
  bool never_recover = false;              // a primary that has come back still counts as down
  bool undo_promotions_by_hand = false;    // as redis-sentinel does
  bool overwrite_the_returning = false;    // a primary is made a replica although it was written to
  bool promote_after_tilt = false;         // a leader uses votes from before a stall
  bool keep_selection = false;             // a replica is promoted although it restarted
  bool remember_aborted_attempt = false;   // it delays the next failover
  bool vote_for_second_candidate = false;  // right after voting for the first
  bool vote_for_itself_too = false;        // right after voting for another candidate
  bool trust_any_sync = false;             // a sync from any server counts as having the data
  bool keep_empty_source = false;          // the selected replica still follows an empty server
  bool compare_after_pause = false;        // INFO replies are used after CLIENT PAUSE expired
  bool keep_replaced_primary = false;      // a replaced primary counts as manually promoted
  bool protect_first_to_boot = false;      // a replaced primary that boots first is not demoted
  bool trust_stale_successor = false;      // it is demoted although its successor lost data
  bool ignore_head_start = false;          // it is demoted however early it booted
  bool ignore_unattended_time = false;     // it is demoted however long it has run
  bool ignore_replaced_id = false;         // it is demoted although it was promoted manually
  bool rank_by_offset = false;             // replicas of different histories are ranked by offset
  bool prefer_later_branch = false;        // the primary's history does not count
  bool ignore_aof_offset = false;          // a shortened AOF goes unnoticed
  bool ignore_aof_origin = false;          // an unsealed AOF has no position
  bool hide_loss_by_writes = false;        // new writes of a restarted primary hide its loss
  bool compare_only_once = false;          // a restart is judged by the replicas' old INFO
  bool skip_disconnected = false;          // a long-disconnected replica loses to older data
  bool skip_slow_replica = false;          // the selection does not wait for all INFO replies
  bool forget_vote = false;                // a restarted voter grants another vote at once
  bool trust_earlier_info = false;         // the selection uses a reply to an earlier INFO
  bool ignore_return_in_tilt = false;      // a replica that was down before TILT is not compared
};

inline SentinelBugs sentinel_bugs;

}  // namespace skein::sim
