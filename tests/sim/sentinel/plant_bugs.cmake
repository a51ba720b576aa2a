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

plant(sentinel/parts/greetings.cc
  [[if (shard->config_epoch < hello->config_epoch) follow]]
  [[if (shard->config_epoch < hello->config_epoch && !sim::sentinel_bugs.ignore_others) follow]])

plant(sentinel/parts/failovers.cc
  [[  shard.config_epoch = shard.failover_epoch;]]
  [[  if (!sim::sentinel_bugs.keep_config_epoch) shard.config_epoch = shard.failover_epoch;]])

plant(sentinel/parts/reports.cc
  [[void Reports::on_false_allegiance(Instance& replica) {]]
  [[void Reports::on_false_allegiance(Instance& replica) {
  if (sim::sentinel_bugs.leave_strays) return;]])

plant(sentinel/parts/judges.cc
  [[shard.primary->is_down && agree >=]]
  [[(shard.primary->is_down || sim::sentinel_bugs.never_recover) && agree >=]])

plant(sentinel/rivalry.cc
  [[  if (other.holds(own)) return Rivalry::kNone;]]
  [[  if (other.holds(own) || sim::sentinel_bugs.undo_promotions_by_hand) return Rivalry::kNone;]])
plant(sentinel/rivalry.cc
  [[  if (own.holds(other) && ]]
  [[  if ((own.holds(other) || sim::sentinel_bugs.overwrite_the_returning) && ]])

plant(sentinel/parts/aliases.cc
  [[if (run_id.empty()) return false;]]
  [[if (run_id.empty() || sim::sentinel_bugs.count_twice) return false;]])

write_planted()
