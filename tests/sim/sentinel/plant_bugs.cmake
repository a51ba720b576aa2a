# The mistakes of sentinel_bugs.h, in the sources of a Sentinel.
set(header sentinel_bugs.h)
include(${CMAKE_CURRENT_LIST_DIR}/../plant.cmake)

plant(sentinel/parts/elections.cc
  [[if (shard.vote_epoch < epoch && ]]
  [[if ((sim::sentinel_bugs.vote_twice || shard.vote_epoch < epoch) && ]])
plant(sentinel/parts/elections.cc
  [[if (winner->second < shard.votes_needed()) return std::nullopt;]]
  [[if (winner->second < (sim::sentinel_bugs.elect_without_majority ? 1 : shard.votes_needed()))
    return std::nullopt;]])

plant(sentinel/parts/hello_handler.cc
  [[if (shard->config_epoch < hello->config_epoch) follow]]
  [[if (shard->config_epoch < hello->config_epoch && !sim::sentinel_bugs.ignore_others) follow]])

plant(sentinel/parts/failovers.cc
  [[  shard.config_epoch = shard.failover_epoch;]]
  [[  if (!sim::sentinel_bugs.keep_config_epoch) shard.config_epoch = shard.failover_epoch;]])

plant(sentinel/parts/info_handler.cc
  [[void InfoHandler::fix_wrong_primary(Instance& replica) {]]
  [[void InfoHandler::fix_wrong_primary(Instance& replica) {
  if (sim::sentinel_bugs.leave_strays) return;]])

plant(sentinel/parts/down_detector.cc
  [[shard.primary->is_down && agree >=]]
  [[(shard.primary->is_down || sim::sentinel_bugs.never_recover) && agree >=]])

plant(sentinel/conflict.cc
  [[  if (has_all_writes(primary, replica)) return Conflict::kNone;]]
  [[  if (has_all_writes(primary, replica) || sim::sentinel_bugs.undo_promotions_by_hand) return Conflict::kNone;]])
plant(sentinel/conflict.cc
  [[  if (has_all_writes(replica, primary) && ]]
  [[  if ((has_all_writes(replica, primary) || sim::sentinel_bugs.overwrite_the_returning) && ]])

plant(sentinel/parts/aliases.cc
  [[if (run_id.empty()) return false;]]
  [[if (run_id.empty() || sim::sentinel_bugs.count_twice) return false;]])

plant(sentinel/parts/failovers.cc
  [[void Failovers::on_tilt(Shard& shard) {]]
  [[void Failovers::on_tilt(Shard& shard) {
  if (sim::sentinel_bugs.promote_after_tilt) return;]])
plant(sentinel/parts/failovers.cc
  [[!connection.is_active || connection.since > shard.step_since]]
  [[!sim::sentinel_bugs.keep_selection && (!connection.is_active || connection.since > shard.step_since)]])
plant(sentinel/parts/failovers.cc
  [[may_be_overwritten(*replica)]]
  [[!sim::sentinel_bugs.keep_empty_source && may_be_overwritten(*replica)]])
plant(sentinel/parts/failovers.cc
  [[is_attempt_forgotten(shard, state_.periods, now)]]
  [[!sim::sentinel_bugs.remember_aborted_attempt && is_attempt_forgotten(shard, state_.periods, now)]])
plant(sentinel/parts/elections.cc
  [[(has_other_leader(shard, candidate) || would_lose_data(shard))]]
  [[!sim::sentinel_bugs.vote_for_second_candidate && (has_other_leader(shard, candidate) || would_lose_data(shard))]])
plant(sentinel/parts/elections.cc
  [[is_own && !shard.vote.empty()]]
  [[!sim::sentinel_bugs.vote_for_itself_too && is_own && !shard.vote.empty()]])
plant(sentinel/parts/info_handler.cc
  [[was_emptied_by_another(server.shard, report)]]
  [[(!sim::sentinel_bugs.trust_any_sync && was_emptied_by_another(server.shard, report))]])
plant(sentinel/parts/conflict_resolver.cc
  [[state_.since(shard.step_since) > kPause / 2]]
  [[!sim::sentinel_bugs.compare_after_pause && state_.since(shard.step_since) > kPause / 2]])
plant(sentinel/conflict.cc
  [[if (past.was_replaced) return false;]]
  [[if (past.was_replaced) return sim::sentinel_bugs.keep_replaced_primary;]])
plant(sentinel/conflict.cc
  [[if (has_only_booted_first(replica, primary))]]
  [[if (!sim::sentinel_bugs.protect_first_to_boot && has_only_booted_first(replica, primary))]])
plant(sentinel/conflict.cc
  [[began_with_older_data(primary, replica))
    return false;]]
  [[began_with_older_data(primary, replica)) return sim::sentinel_bugs.trust_stale_successor;]])
plant(sentinel/conflict.cc
  [[return primary.started <=]]
  [[return sim::sentinel_bugs.ignore_head_start || primary.started <=]])
plant(sentinel/conflict.cc
  [[+ kLongestUnattended) return false;]]
  [[+ kLongestUnattended) return sim::sentinel_bugs.ignore_unattended_time;]])
plant(sentinel/conflict.cc
  [[!= replica.past.replaced_id)]]
  [[!= replica.past.replaced_id && !sim::sentinel_bugs.ignore_replaced_id)]])
plant(sentinel/datasets.cc
  [[if (!replica.history || !other.history) return]]
  [[if (sim::sentinel_bugs.rank_by_offset || !replica.history || !other.history) return]])
plant(sentinel/datasets.cc
  [[if (own != others)]]
  [[if (own != others && !sim::sentinel_bugs.prefer_later_branch)]])
plant(sentinel/datasets.cc
  [[(!own.last_write || !own.has_keys)]]
  [[(sim::sentinel_bugs.ignore_aof_offset || !own.last_write || !own.has_keys)]])
plant(sentinel/datasets.cc
  [[restarted.previous_end > 0 || restarted.origin_end > 0]]
  [[!sim::sentinel_bugs.ignore_aof_origin && (restarted.previous_end > 0 || restarted.origin_end > 0)]])
plant(sentinel/datasets.cc
  [[add(stream_until(history.origin_id,]]
  [[if (!sim::sentinel_bugs.ignore_aof_origin) add(stream_until(history.origin_id,]])
plant(sentinel/datasets.cc
  [[has_just_started || has_higher_offset]]
  [[((has_just_started && !sim::sentinel_bugs.hide_loss_by_writes) || has_higher_offset)]])
plant(sentinel/parts/info_handler.cc
  [[state_.since(restart.seen) > kJustStarted]]
  [[state_.since(restart.seen) > (sim::sentinel_bugs.compare_only_once ? seconds{0} : kJustStarted)]])
plant(sentinel/promotion.cc
  [[has_more_data || is_promoted]]
  [[(has_more_data && !sim::sentinel_bugs.skip_disconnected) || is_promoted]])
plant(sentinel/parts/failovers.cc
  [[awaits_info(shard))]]
  [[!sim::sentinel_bugs.skip_slow_replica && awaits_info(shard))]])
plant(sentinel/parts/config_codec.cc
  [[shard->voted_at =]]
  [[if (!sim::sentinel_bugs.forget_vote) shard->voted_at =]])
plant(sentinel/promotion.cc
  [[bool has_answered_selection(const Instance& replica) {]]
  [[bool has_answered_selection(const Instance& replica) {
  if (sim::sentinel_bugs.trust_earlier_info) return replica.info_at > replica.shard.step_since;]])
plant(sentinel/parts/info_handler.cc
  [[const bool is_back =]]
  [[const bool is_back = !sim::sentinel_bugs.ignore_return_in_tilt &&]])

write_planted()
