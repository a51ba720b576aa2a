# The mistakes of planted_bugs.h, in the sources of a cluster member.
set(header planted_bugs.h)
include(${CMAKE_CURRENT_LIST_DIR}/plant.cmake)

plant(cluster/node/failover/role_check.cc
  [[if (!std::all_of(replicas.begin(), replicas.end(), answered)) return false;]]
  [[if (!sim::planted.trust_the_silent && !std::all_of(replicas.begin(), replicas.end(), answered)) return false;]])

plant(cluster/gossip/judgement.cc
  [[words < fail_quorum(topology)]]
  [[words < fail_quorum(topology) && !sim::planted.no_quorum_for_fail]])

plant(cluster/node/failover/cautious_start.cc
  [[if (!situation.has_majority || has_heirs)]]
  [[if (!sim::planted.empty_primary_tires && (!situation.has_majority || has_heirs))]])

plant(cluster/node/failover/lost_data/restart_guard.cc
  [[if (!has_something_to_lose || uses_.guard_state.is_active()]]
  [[if (sim::planted.empty_primary_serves || !has_something_to_lose || uses_.guard_state.is_active()]])

plant(cluster/node/slots/roles.cc
  [[successor == Successor::kHeir ?]]
  [[successor == Successor::kHeir || sim::planted.keep_data_of_others ?]])
plant(cluster/node/slots/claims.cc
  [[if (!is_newer(claim, slot)) return;]]
  [[if (!is_newer(claim, slot) || (sim::planted.ignore_newer_config_epoch && owner == kSelf)) return;]])

plant(cluster/node/failover/elections.cc
  [[.data_age = data_age_.at(now)]]
  [[.data_age = sim::planted.stand_without_data ? milliseconds{0} : data_age_.at(now)]])
plant(cluster/node/failover/elections.cc
  [[const std::size_t needed = topology_.voter_count() / 2 + 1;]]
  [[const std::size_t needed = sim::planted.elect_without_majority ? 1 : topology_.voter_count() / 2 + 1;]])
plant(cluster/node/failover/promotion.cc
  [[  uses_.service.refresh_state(now.mono);
  uses_.heartbeats.broadcast_pong(now);]]
  [[  uses_.service.refresh_state(now.mono);
  sim::waits_for_nothing = sim::planted.claim_before_saving;
  uses_.heartbeats.broadcast_pong(now);
  sim::waits_for_nothing = false;]])

plant(cluster/node/member.cc
  [[  return {std::move(settings), random,]]
  [[  if (sim::planted.lose_slots_on_restart) {
    topology.slots_of(kSelf).for_each([&](Slot slot) { topology.set_owner(slot, kNoNode); });
  }
  return {std::move(settings), random,]])

plant(cluster/node/slots/epochs.cc
  [[  edited_voter_.last_vote_epoch = saved.last_vote_epoch;
]]
  [[  edited_voter_.last_vote_epoch = saved.last_vote_epoch;
  if (sim::planted.forget_epoch_on_restart) edited_voter_ = {};
]])
plant(cluster/node/slots/epochs.cc
  [[if (epoch <= voter_.current_epoch) return;]]
  [[if (sim::planted.lower_current_epoch ? epoch == voter_.current_epoch : epoch <= voter_.current_epoch) return;]])
plant(cluster/node/slots/epochs.cc
  [[if (!must_leave_epoch(]]
  [[if (sim::planted.keep_equal_config_epochs || !must_leave_epoch(]])
plant(cluster/node/slots/epochs.cc
  [[edited_voter_.current_epoch = {voter_.current_epoch.value + 1 + gap};]]
  [[if (!sim::planted.reuse_election_epoch) edited_voter_.current_epoch = {voter_.current_epoch.value + 1 + gap};]])

plant(cluster/node/slots/state_tracker.cc
  [[all.reachable_voters < all.voters / 2 + 1;]]
  [[all.reachable_voters < all.voters / 2 + 1 && !sim::planted.serve_in_minority;]])

plant(cluster/node/slots/open_slots.cc
  [[if (to.is_none() || !settings_.mark_packets) return false;]]
  [[if (to.is_none() || !settings_.mark_packets || sim::planted.hide_open_slots) return false;]])
plant(cluster/node/outbox.cc
  [[  ++last_barrier_;]]
  [[  if (!sim::planted.act_before_saving) ++last_barrier_;]])

plant(cluster/node/outbox.cc
  [[  if (last_barrier_ <= saved_barrier_ ||]]
  [[  if (sim::waits_for_nothing || last_barrier_ <= saved_barrier_ ||]])

plant(cluster/node/packet_handlers.cc
  [[void Member::answer_ping(Arrival& arrival) {]]
  [[void Member::answer_ping(Arrival& arrival) {
  if (sim::planted.believe_unknown_sender && arrival.sender.is_none()) {
    Node stranger;
    stranger.id = arrival.packet.sender;
    stranger.address = arrival.sender_address(settings_);
    stranger.flags = NodeFlag::kPrimary;
    if (const auto index = rows.add(std::move(stranger), arrival.now.mono)) {
      arrival.sender = *index;
      arrival.sender_is_settled = true;
      epochs.learn_current_epoch(arrival.packet.current_epoch);
    }
  }
]])
plant(cluster/node/slots/claims.cc
  [[if (about.is_none() || about == kSelf || health(about).hearsay) return;]]
  [[if (about.is_none() || about == kSelf || health(about).hearsay || sim::planted.ignore_update) return;]])
plant(cluster/node/failover/failure_detector.cc
  [[  heard.named_at = now;
]]
  [[  if (sim::planted.lease_by_gossip && !failing && index != kSelf) lease_.on_answer(index, links(index).out.value());
  heard.named_at = now;
]])

plant(cluster/node/slots/slot_moves.cc
  [[  if (to == kSelf) return;
  const NodeId& id = topology_.node(to).id;]]
  [[  if (to == kSelf || sim::planted.hide_open_slots) return;
  const NodeId& id = topology_.node(to).id;]])

plant(cluster/node/failover/votes.cc
  [[.primary_heard = primary.is_none() || primary == kSelf]]
  [[.primary_heard = primary.is_none() || primary == kSelf || sim::planted.vote_for_the_living]])
plant(cluster/node/failover/votes.cc
  [[.without_lease = may_be_replaced]]
  [[.without_lease = !sim::planted.vote_without_lease && may_be_replaced]])
plant(cluster/node/failover/votes.cc
  [[judge_vote(ask, voter_, topology_, facts)]]
  [[judge_vote(ask, sim::planted.vote_twice ? Voter{.current_epoch = voter_.current_epoch} : voter_, topology_, facts)]])

plant(cluster/node/failover/votes.cc
  [[if (!ask.forced &&]]
  [[if (!sim::planted.forget_open_votes && !ask.forced &&]])

plant(cluster/node/failover/failure_detector.cc
  [[if (!may_clear_fail(]]
  [[if (sim::planted.fail_is_forever || !may_clear_fail(]])

plant(cluster/node/failover/write_lease.cc
  [[{ return lease_.end(); }]]
  [[{ return sim::planted.ignore_lease ? MonoTime::max() : lease_.end(); }]])

plant(cluster/forming/survey.cc
  [[if (latest != nullptr) return latest->plan;]]
  [[if (latest != nullptr && !sim::planted.plan_anew) return latest->plan;]])

plant(cluster/node/failover/takeover.cc
  [[processed < offset_]]
  [[(processed < offset_ && !sim::planted.skip_catch_up)]])
plant(cluster/node/failover/lost_data/old_data.cc
  [[if (!self().is_voter() || uses_.guard_state.is_active()) return;]]
  [[if (sim::planted.skip_data_comparison || !self().is_voter() || uses_.guard_state.is_active()) return;]])
plant(cluster/node/failover/promotion.cc
  [[  if (others.empty()) return;]]
  [[  if (sim::planted.drop_keys_on_promotion) topology_.slots_of(kSelf).for_each([&](Slot slot) { others.push_back(slot); });
  if (others.empty()) return;]])
plant(cluster/node/slots/claims.cc
  [[if (!was_just_assigned(about,]]
  [[if (!sim::planted.update_keeps_old_slots && !was_just_assigned(about,]])
plant(cluster/node/failover/lost_data/restart_guard.cc
  [[if (may_be_of_shard(index))]]
  [[if (sim::planted.ignore_former_siblings ? node.primary == kSelf || may_be_predecessor(index) : may_be_of_shard(index))]])
plant(cluster/node/failover/lost_data/restart_guard.cc
  [[.has_left = ]]
  [[.has_left = (sim::planted.ignore_sub_replicas && !node.primary.is_none() && was_heard(node.primary)) || ]])

write_planted()
