# The mistakes of planted_bugs.h, in the sources of a cluster member.
set(header planted_bugs.h)
include(${CMAKE_CURRENT_LIST_DIR}/plant.cmake)

plant(cluster/node/rules/role_check.cc
  [[if (!std::all_of(replicas.begin(), replicas.end(), answered)) return false;]]
  [[if (!sim::planted.trust_the_silent && !std::all_of(replicas.begin(), replicas.end(), answered)) return false;]])

plant(cluster/node/state/versions.cc
  [[decoded->shard_hash != shard_hash()]]
  [[(decoded->shard_hash != shard_hash() && !sim::planted.ignore_shard_hash)]])
plant(cluster/node/state/versions.cc
  [[next_series(self().config_epoch,]]
  [[next_series(sim::planted.generation_without_epoch ? Epoch{} : self().config_epoch,]])
plant(cluster/node/member.cc
  [[(saved.highest_generation);]]
  [[(sim::planted.forget_generation ? Generation{} : saved.highest_generation);]])
plant(cluster/node/state/versions.cc
  [[outbox_.is_saved(unsaved_->ticket)]]
  [[outbox_.is_saved(unsaved_->ticket) || sim::planted.use_unsaved_generation]])
plant(cluster/node/state/shard_records.cc
  [[& highest = shared_.highest_generation;]]
  [[ highest = sim::planted.series_ignores_generations ? Generation{} : shared_.highest_generation;]])
plant(cluster/node/state/versions.cc
  [[id.founder, id.number]]
  [[id.founder, sim::planted.generation_ignores_term ? 0 : id.number]])
plant(cluster/node/state/versions.cc
  [[const bool is_new_shard =]]
  [[if (sim::planted.generation_at_start) progress = RecoveryProgress::kFinished;
  const bool is_new_shard =]])
plant(cluster/node/state/versions.cc
  [[if (!chosen_ || highest]]
  [[if (sim::planted.keep_loaded_generation && !chosen_ && own() && own()->generation > Generation{}) return grant_generation(own()->generation);
  if (!chosen_ || highest]])
plant(cluster/node/state/versions.cc
  [[if (heard &&]]
  [[if (!sim::planted.ignore_rival_generation && heard &&]])

plant(cluster/forming/adoption.cc
  [[return place && !is_plain_primary(own) && has_only_data_of(own, plan.adopted);]]
  [[if (sim::planted.adopt_changed_role) return true;
  return place && !is_plain_primary(own) && has_only_data_of(own, plan.adopted);]])
plant(cluster/node/failover/group_discovery.cc
  [[if (arrival.packet.current_epoch <]]
  [[if (!sim::planted.obey_stale_request && arrival.packet.current_epoch <]])
plant(cluster/node/group_membership.cc
  [[uses_.forming.memory().awaits_adoption()]]
  [[!sim::planted.replicaof_while_adopting && uses_.forming.memory().awaits_adoption()]])
plant(cluster/forming/adoption.cc
  [[|| is_early ||]]
  [[|| (is_early && !sim::planted.replica_accepts_first) ||]])
plant(cluster/forming/adoption.cc
  [[all_accepted && its.vote.accepted == own.vote.accepted]]
  [[all_accepted && (sim::planted.adopt_without_all || its.vote.accepted == own.vote.accepted)]])
plant(cluster/node/members/forming_group.cc
  [[is_primary && accepted_at_]]
  [[(is_primary || sim::planted.replica_times_out) && accepted_at_]])
plant(cluster/node/members/forming_group.cc
  [[(!was_interrupted)]]
  [[(!was_interrupted || sim::planted.resume_after_interruption)]])
plant(cluster/node/sync/candidates.cc
  [[is_adopted)]]
  [[(is_adopted && !sim::planted.recover_without_adopted))]])
plant(cluster/forming/adoption.cc
  [[node.has_keys ? node.offset]]
  [[!sim::planted.ignore_seed_offsets && node.has_keys ? node.offset]])
plant(cluster/forming/survey.cc
  [[if (!others) return std::nullopt;]]
  [[if (!others || sim::planted.ignore_group_name) return std::nullopt;]])
plant(cluster/node/group_membership.cc
  [[packet.group == settings_.wish.group]]
  [[sim::planted.ignore_group_name || packet.group == settings_.wish.group]])
plant(cluster/node/members/forming_group.cc
  [[if (!settings_.is_witness)]]
  [[if (!settings_.is_witness || sim::planted.witness_replicates)]])
plant(cluster/node/group_membership.cc
  [[= uses_.records.find_dissolver()]]
  [[= sim::planted.dissolve_without_record && shared_.wants_dissolution ? kSelf : uses_.records.find_dissolver()]])
plant(cluster/node/group_membership.cc
  [[edit<GroupFacts>({}).group.name = settings_.wish.group;]]
  [[edit<GroupFacts>({}).group.name = settings_.wish.group;
  if (sim::planted.forget_dissolved_role) edit<GroupFacts>({}).group.last_primary.reset();]])
plant(cluster/node/group_membership.cc
  [[!arrival.link_node.is_none() && !last_primary.is_none()]]
  [[!arrival.link_node.is_none() && !last_primary.is_none() && !sim::planted.hide_dissolution]])
plant(cluster/node/group_membership.cc
  [[primary.id, true, follows]]
  [[primary.id, !sim::planted.rejoin_after_dissolving, follows]])

plant(cluster/gossip/judgement.cc
  [[words < fail_quorum(topology)]]
  [[words < fail_quorum(topology) && !sim::planted.no_quorum_for_fail]])

plant(cluster/node/elections/roles.cc
  [[uses_.guard_state.has_provisional_data()]]
  [[uses_.guard_state.has_provisional_data() && !(self().is_primary() ? sim::planted.elect_recovering_primary || sim::planted.elect_comparing_primary : sim::planted.elect_provisional_replica)]])
plant(cluster/node/failover/sync_source.cc
  [[server_is_primary_ = true;]]
  [[server_is_primary_ = !sim::planted.serve_syncs_while_demoted;]])
plant(cluster/node/failover/sync_source.cc
  [[!uses_.guard_state.has_provisional_data()]]
  [[(!uses_.guard_state.has_provisional_data() || (sim::planted.elect_recovering_primary && uses_.guard_state.phase() == GuardPhase::kOpen) ||
    (sim::planted.elect_comparing_primary && uses_.guard_state.phase() == GuardPhase::kComparing))]])
plant(cluster/node/elections/roles.cc
  [[successor == Successor::kHeir ?]]
  [[successor == Successor::kHeir || sim::planted.keep_data_of_others ?]])
plant(cluster/node/failover/claims.cc
  [[if (!is_newer(claim, slot)) return;]]
  [[if (!is_newer(claim, slot) || (sim::planted.ignore_newer_config_epoch && owner == kSelf)) return;]])

plant(cluster/node/state/datasets.cc
  [[data_age_.for_election(now)]]
  [[sim::planted.stand_without_data ? milliseconds{0} : sim::planted.elect_replaced_primary ? data_age_.at(now) : data_age_.for_election(now)]])
plant(cluster/node/state/datasets.cc
  [[DatasetRank Datasets::rank_of(NodeIndex index) const {]]
  [[DatasetRank Datasets::rank_of(NodeIndex index) const {
  if (sim::planted.elect_by_offset && index == kSelf) return DatasetRank::of(shown_offset());]])
plant(cluster/node/state/datasets.cc
  [[return is_foreign ?]]
  [[return is_foreign && !sim::planted.count_foreign_offset ?]])
plant(cluster/node/state/datasets.cc
  [[if (!data_.is_whole || data_.has_outdated_file) return {};]]
  [[if (!data_.is_whole || data_.has_outdated_file || (sim::planted.count_foreign_offset && !uses_.versions.own())) return {};]])
plant(cluster/node/state/datasets.cc
  [[= !is_migrating]]
  [[= !sim::planted.pass_over_restarted_replica && !is_migrating]])
plant(cluster/node/state/guard_state.cc
  [[if (!stale_link_) return;]]
  [[if (!stale_link_ || sim::planted.keep_stale_link) return;]])
plant(cluster/node/placement/replica_exchange.cc
  [[if (shared_.exchange_partner.is_none())]]
  [[if (shared_.exchange_partner.is_none() || sim::has_exchange_bug("abandon_lender"))]])
plant(cluster/node/elections/elections.cc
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

plant(cluster/node/state/epochs.cc
  [[  edited_voter_.last_vote_epoch = saved.last_vote_epoch;
]]
  [[  edited_voter_.last_vote_epoch = saved.last_vote_epoch;
  if (sim::planted.forget_epoch_on_restart) edited_voter_ = {};
]])
plant(cluster/node/state/epochs.cc
  [[if (epoch <= voter_.current_epoch) return;]]
  [[if (sim::planted.lower_current_epoch ? epoch == voter_.current_epoch : epoch <= voter_.current_epoch) return;]])
plant(cluster/node/state/epochs.cc
  [[if (!must_leave_epoch(]]
  [[if (sim::planted.keep_equal_config_epochs || !must_leave_epoch(]])
plant(cluster/node/state/epochs.cc
  [[edited_voter_.current_epoch = {voter_.current_epoch.value + 1 + gap};]]
  [[if (!sim::planted.reuse_election_epoch) edited_voter_.current_epoch = {voter_.current_epoch.value + 1 + gap};]])

plant(cluster/node/failover/state_tracker.cc
  [[!uses_.quorum.reaches_quorum();]]
  [[!uses_.quorum.reaches_quorum() && !sim::planted.serve_in_minority;]])

plant(cluster/node/state/open_slots.cc
  [[if (to.is_none() || !settings_.mark_packets) return false;]]
  [[if (to.is_none() || !settings_.mark_packets || sim::planted.hide_open_slots) return false;]])
plant(cluster/node/state/outbox.cc
  [[  ++last_barrier_;]]
  [[  if (!sim::planted.act_before_saving) ++last_barrier_;]])


plant(cluster/node/state/outbox.cc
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
plant(cluster/node/failover/claims.cc
  [[if (about.is_none() || about == kSelf || health(about).hearsay) return;]]
  [[if (about.is_none() || about == kSelf || health(about).hearsay || sim::planted.ignore_update) return;]])
plant(cluster/node/members/failure_detector.cc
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

plant(cluster/node/elections/votes.cc
  [[.primary_heard = primary.is_none() || primary == kSelf]]
  [[.primary_heard = primary.is_none() || primary == kSelf || sim::planted.vote_for_the_living]])
plant(cluster/node/elections/votes.cc
  [[.without_lease = may_be_replaced]]
  [[.without_lease = !sim::planted.vote_without_lease && may_be_replaced]])
plant(cluster/node/elections/votes.cc
  [[judge_vote(ask, voter_, topology_, facts)]]
  [[judge_vote(ask, sim::planted.vote_twice ? Voter{.current_epoch = voter_.current_epoch} : voter_, topology_, facts)]])

plant(cluster/node/elections/votes.cc
  [[if (!ask.forced &&]]
  [[if (!sim::planted.forget_open_votes && !ask.forced &&]])

plant(cluster/node/members/failure_detector.cc
  [[if (!may_clear_fail(]]
  [[if (sim::planted.fail_is_forever) return;
  if (!may_clear_fail(]])

plant(cluster/node/failover/write_lease.cc
  [[MonoTime{} : lease_.end();]]
  [[MonoTime{} : sim::planted.ignore_lease ? MonoTime::max() : lease_.end();]])

plant(cluster/forming/survey.cc
  [[if (latest.value != Plan{})]]
  [[if (latest.value != Plan{} && !sim::planted.plan_anew)]])
plant(cluster/forming/agreement.cc
  [[= proposer.value();]]
  [[= sim::planted.plan_anew ? plan_for(survey, us.wish) : proposer.value();]])

plant(cluster/node/failover/manual_failover.cc
  [[uses_.datasets.is_prefix_of_primary()]]
  [[(uses_.datasets.is_prefix_of_primary() || sim::planted.accept_higher_offset)]])
plant(cluster/node/rules/takeover.cc
  [[processed < offset_]]
  [[(processed < offset_ && !sim::planted.skip_catch_up)]])
plant(cluster/node/failover/promotion.cc
  [[  if (others.empty()) return;]]
  [[  if (sim::planted.drop_keys_on_promotion) topology_.slots_of(kSelf).for_each([&](Slot slot) { others.push_back(slot); });
  if (others.empty()) return;]])
plant(cluster/node/failover/claims.cc
  [[if (!was_just_assigned(about,]]
  [[if (!sim::planted.update_keeps_old_slots && !was_just_assigned(about,]])
plant(cluster/node/rules/voting.cc
  [[if (vote == nullptr || vote->candidate == primary]]
  [[if (sim::planted.ignore_epoch_ties || vote == nullptr || vote->candidate == primary]])
plant(cluster/node/elections/votes.cc
  [[if (index == primary ||]]
  [[if (sim::planted.ignore_epoch_ties || index == primary ||]])
plant(cluster/node/state/epochs.cc
  [[return has_unaware_replica &&]]
  [[return !sim::planted.bump_unknown_epoch && has_unaware_replica &&]])
plant(cluster/node/packet_handlers.cc
  [[claims.update_replaced_primary(]]
  [[if (!sim::planted.pong_before_update) claims.update_replaced_primary(]])

# The rules of synchronous replication.
plant(cluster/node/sync/succession.cc
  [[uses_.seal.machine().may_be_on_disk()]]
  [[uses_.seal.machine().may_be_on_disk() && !sim::planted.recover_before_erasure]])
plant(cluster/node/sync_control.cc
  [[if (!version || !member_->records.is_member())]]
  [[if (!version || !member_->records.is_member() || sim::planted.no_seal_at_clean_stop)]])
plant(cluster/node/sync/commit_tracker.cc
  [=[common = std::min(common, std::optional(sealed));]=]
  [=[if (!sim::planted.commit_before_seal) common = std::min(common, std::optional(sealed));]=])
plant(cluster/node/shard_record/seal_machine.cc
  [=[if (!seals && !may_be_on_disk_)]=]
  [=[if (!seals && (!may_be_on_disk_ || sim::planted.ack_before_erasure))]=])
plant(cluster/node/shard_record/seal_machine.cc
  [=[: fsynced >= covered_;]=]
  [=[: fsynced >= covered_ || sim::planted.seal_below_earlier_acks;]=])
plant(cluster/node/shard_record/seal_machine.cc
  [=[generation_ == covered_->generation]=]
  [=[(generation_ == covered_->generation || sim::planted.seal_covers_any_generation)]=])
plant(cluster/node/shard_record/seal_machine.cc
  [=[must_erase_ = !outcome;]=]
  [=[must_erase_ = !outcome;
  if (!done.write.seal && sim::planted.trust_failed_erasure) may_be_on_disk_ = false;]=])
plant(cluster/node/state/own_seal.cc
  [=[status.fsynced && records.is_member()]=]
  [=[status.fsynced && (sim::planted.seal_as_non_member ? records.is_synchronous() : records.is_member())]=])
plant(cluster/node/sync/in_sync_set.cc
  [=[return data_.is_stopping &&]=]
  [=[return !sim::planted.remove_members_at_shutdown && data_.is_stopping &&]=])
plant(cluster/node/state/vote_release.cc
  [=[std::vector<NodeId> dependents;]=]
  [=[std::vector<NodeId> dependents;
  if (sim::planted.exit_while_acceptor) return dependents;]=])
plant(cluster/node/shard_record/seal_machine.cc
  [=[(*status.fsynced)]=]
  [=[(sim::planted.seal_before_aof ? status.data : *status.fsynced)]=])
plant(cluster/node/sync/commit_tracker.cc
  [=[if (replica.is_awaited) common]=]
  [=[if (replica.is_awaited && !(sim::planted.commit_without_members && replica.acknowledged)) common]=])
plant(cluster/node/sync/commit_tracker.cc
  [=[if (!inherited_) inherited_ = end;]=]
  [=[if (!inherited_ && sim::planted.show_inherited_data) committed_ = end;
  if (!inherited_) inherited_ = end;]=])
plant(cluster/node/sync/in_sync_set.cc
  [=[awaited_.push_back(]=]
  [=[if (sim::planted.remove_before_chosen && problem_of(member) != Problem::kNone) return;
  awaited_.push_back(]=])
plant(cluster/node/sync/in_sync_set.cc
  [=[  if (next.members.size() == 1 &&]=]
  [=[  for (const NodeIndex index : topology_.replicas_of(kSelf)) {
    const NodeId& id = topology_.node(index).id;
    if (sim::planted.add_lagging_replica && tracker_.is_all_committed() && uses_.records.record()->find(id) == nullptr && next.find(id) == nullptr && is_connected(id))
      next.members.push_back({id, uses_.reports.peer(id).status->incarnation});
  }
  if (next.members.size() == 1 &&]=])
plant(cluster/node/sync/in_sync_set.cc
  [=[awaited_.push_back(]=]
  [=[if (!sim::planted.ignore_joiners || records.record()->has(member)) awaited_.push_back(]=])
plant(cluster/node/sync/succession.cc
  [=[if (records.is_member() && own]=]
  [=[if ((records.is_member() || sim::planted.promote_non_member) && own]=])
plant(cluster/node/state/shard_records.cc
  [=[if (!saved_.shards.empty()) renew_incarnation();]=]
  [=[if (!saved_.shards.empty()) renew_incarnation();
  if (sim::planted.keep_incarnation && is_synchronous() && record()->find(self().id) != nullptr) incarnation_ = record()->find(self().id)->incarnation;]=])
plant(cluster/node/sync/succession.cc
  [=[bool Succession::accepts(const SyncToken& token) const {]=]
  [=[bool Succession::accepts(const SyncToken& token) const {
  if (sim::planted.accept_any_token) return true;]=])
# A restarted primary is also fenced, which alone would refuse the sync.
plant(cluster/node/recovery_control.cc
  [=[bool RecoveryControl::refuses_replicas() const {]=]
  [=[bool RecoveryControl::refuses_replicas() const {
  if (sim::planted.accept_any_token) return false;]=])
plant(cluster/node/sync/commit_tracker.cc
  [=[std::optional<ReplOffset> common = end;]=]
  [=[std::optional<ReplOffset> common = end;
  for (Replica& replica : replicas_) {
    if (!sim::planted.keep_old_acks) break;
    static std::unordered_map<std::uint64_t, std::optional<ReplOffset>> old_acks;
    auto& old = old_acks[replica.incarnation ^ reinterpret_cast<std::uintptr_t>(this)];
    replica.acknowledged = old = std::max(old, replica.acknowledged);
  }]=])
plant(cluster/node/sync/proposals.cc
  [=[on_vote(acceptor, *vote)]=]
  [=[on_vote(acceptor, sim::planted.ignore_accepted_value ? insync::Vote{vote->promised, vote->accepted, {}} : *vote)]=])
plant(cluster/node/state/record_votes.cc
  [=[unsaved_votes_[base.shard] =]=]
  [=[if (!sim::planted.vote_before_saving) unsaved_votes_[base.shard] =]=])
plant(cluster/node/sync/proposals.cc
  [=[return base.is_quorum(]=]
  [=[return (sim::planted.break_any_tie && 2 * agreed.size() == base.acceptors.size()) || base.is_quorum(]=])
plant(cluster/node/sync/proposals.cc
  [=[proposer_.emplace(ballot, [base = *records.record()](]=]
  [=[insync::Record base = *records.record();
  if (sim::planted.count_reachable_acceptors) std::erase_if(base.acceptors, [&](const NodeId& id) { return conditions_.is_unreachable(id); });
  proposer_.emplace(ballot, [base](]=])
plant(cluster/node/sync/candidates.cc
  [[!uses_.data_origin.has_abandoned_data()]]
  [[(sim::planted.compare_any_file || !uses_.data_origin.has_abandoned_data())]])

# cluster-quorum nodes.
plant(cluster/node/failover/promotion.cc
  [[uses_.epochs.take_recorded_epoch(epoch);
  replace_primary]]
  [[uses_.epochs.take_recorded_epoch(sim::planted.promote_with_fresh_epoch ? voter_.current_epoch.next() : epoch);
  replace_primary]])
plant(cluster/node/state/own_claim.cc
  [[std::max(known, claim->epoch).next()]]
  [[(sim::planted.succeed_in_known_epoch ? claim->epoch : std::max(known, claim->epoch).next())]])
plant(cluster/node/state/own_claim.cc
  [[record.claim ? record.claim->slots :]]
  [[sim::planted.succeed_with_own_slot_map && self().is_replica() ? topology_.slots_of(self().primary) : record.claim ? record.claim->slots :]])
plant(cluster/node/state/own_claim.cc
  [[inherited_ = inherited_ -]]
  [[if (!sim::planted.inherit_moved_slots) inherited_ = inherited_ -]])
plant(cluster/node/state/record_votes.cc
  [[if (conflicts)]]
  [[if (conflicts && !sim::planted.promise_despite_newer_claim)]])
plant(cluster/node/state/epochs.cc
  [[uses_.own_claim.defer_epoch(]]
  [[!sim::planted.bump_without_record && uses_.own_claim.defer_epoch(]])
plant(cluster/node/slots/owners.cc
  [[!uses_.own_claim.defer_slot(]]
  [[sim::planted.gain_without_record || !uses_.own_claim.defer_slot(]])
plant(cluster/node/migration/slot_transfer.cc
  [[if (!uses_.own_claim.is_recorded()) return false;]]
  [[if (!uses_.own_claim.is_recorded() && !(sim::planted.release_without_record && store.marks().phase == MigrationPhase::kReleased)) return false;]])
plant(cluster/node/operator_commands.cc
  [[member_->own_claim.is_recorded() && !is_unsent]]
  [[(member_->own_claim.is_recorded() && !is_unsent) || sim::planted.answer_without_record]])
plant(cluster/node/migration/slot_transfer.cc
  [[if (uses_.own_claim.needs_record()) return false;]]
  [[may_undo_ = sim::planted.abort_undecided_claim;
  if (uses_.own_claim.needs_record()) return false;]])
plant(cluster/node/shard_record/acceptors.cc
  [[other.node->host == last->host]]
  [[!sim::planted.acceptors_ignore_hosts && other.node->host == last->host]])
plant(cluster/node/shard_record/acceptors.cc
  [[other.node->zone == last->zone]]
  [[!sim::planted.acceptors_ignore_hosts && other.node->zone == last->zone]])
plant(cluster/node/shard_record/acceptors.cc
  [[std::max(reachable, current)]]
  [[sim::planted.drop_dead_acceptors ? reachable : std::max(reachable, current)]])
plant(cluster/node/shard_record/acceptors.cc
  [[!one.node->is_reachable]]
  [[!one.node->is_reachable && !sim::planted.keep_dead_acceptors]])
plant(cluster/node/state/node_quorum.cc
  [[quorum_until_ <= shared_.ticks]]
  [[quorum_until_ <= shared_.ticks && !sim::planted.never_cut_off]])
plant(cluster/node/state/node_quorum.cc
  [[return id == self().id ||]]
  [[return sim::planted.fail_without_acceptors || id == self().id ||]])
plant(cluster/node/state/node_quorum.cc
  [[find_nodes_without(ClusterQuorum::kNodes).empty()]]
  [[(sim::planted.switch_alone ? has_setting : find_nodes_without(ClusterQuorum::kNodes).empty())]])
plant(cluster/node/state/node_quorum.cc
  [[is_wanted_ = !all_want_primaries]]
  [[is_wanted_ = !sim::planted.switch_back_alone && !all_want_primaries]])
plant(cluster/node/state/node_quorum.cc
  [[= any_wants_nodes &&]]
  [[= any_wants_nodes && (has_setting || !sim::planted.switch_back_alone) &&]])
plant(cluster/node/state/node_quorum.cc
  [=[= holds_claims_ && knows]=]
  [=[= !sim::planted.end_series_beside_claim && holds_claims_ && knows]=])

# Stalled members.
plant(cluster/node/sync/in_sync_set.cc
  [=[if (!record.has(member)) return true;]=]
  [=[if (sim::has_stall_bug("no_stall_limit")) return false;
  if (!record.has(member)) return true;]=])
plant(cluster/node/sync/in_sync_set.cc
  [=[return std::min<nanoseconds>(lag_limit(), insync::kStallLimit);]=]
  [=[return std::min<nanoseconds>(lag_limit(), insync::kStallLimit) / (sim::has_stall_bug("short_stall_limit") ? 2 : 1);]=])
plant(cluster/node/sync/commit_tracker.cc
  [=[std::min<nanoseconds>(gap, kLongestTick)]=]
  [=[sim::has_stall_bug("count_own_stall") ? gap : std::min<nanoseconds>(gap, kLongestTick)]=])
plant(replication/primary_link_acks.cc
  [=[return progress != sent_ || awaits_disk;]=]
  [=[return (progress != sent_ && !sim::has_stall_bug("report_no_progress")) || (awaits_disk && !sim::has_stall_bug("silent_during_fsync"));]=])
plant(cluster/node/sync/link_pace.cc
  [=[if (has_moved || awaits_disk)]=]
  [=[if (has_moved || (awaits_disk && !sim::has_stall_bug("fsync_is_a_stall")))]=])
plant(cluster/node/sync/link_pace.cc
  [=[goal_bytes_ > kSmallWriteBytes]=]
  [=[(goal_bytes_ > kSmallWriteBytes && !sim::has_stall_bug("large_writes_are_a_delay"))]=])
plant(cluster/node/sync/link_pace.cc
  [=[work_ > kSmallWriteTime]=]
  [=[(work_ > kSmallWriteTime && !sim::has_stall_bug("slow_writes_are_a_delay"))]=])
plant(cluster/node/sync/link_pace.cc
  [=[std::min(lag, longest_pause_)]=]
  [=[std::min(lag, sim::has_stall_bug("load_excuses_pauses") ? nanoseconds{0} : longest_pause_)]=])
plant(cluster/node/sync/link_pace.cc
  [=[lacked * kTransferTimePerByte]=]
  [=[(sim::has_stall_bug("no_time_for_bytes") ? 0 : lacked) * kTransferTimePerByte]=])
plant(cluster/node/sync/link_pace.cc
  [=[unapplied * kApplyTimePerByte]=]
  [=[(sim::has_stall_bug("no_time_to_apply") ? 0 : unapplied) * kApplyTimePerByte]=])
plant(cluster/node/sync/link_pace.cc
  [=[if (!reports_progress()) return {};]=]
  [=[if (sim::has_stall_bug("progress_excuses_any_lag")) return seconds{60};
  if (!reports_progress()) return {};]=])
plant(cluster/node/sync/link_pace.cc
  [=[if (waited <= kStallLimit)]=]
  [=[if (sim::has_stall_bug("ignore_execution_time")) return;
  if (waited <= kStallLimit || sim::has_stall_bug("count_later_writes"))]=])
plant(cluster/node/sync/link_pace.cc
  [=[quiet_ - round_trip()]=]
  [=[quiet_ - (sim::has_stall_bug("ignore_round_trip") ? nanoseconds{0} : round_trip())]=])
plant(cluster/node/sync/link_pace.cc
  [=[if (!round_trip_ || time < *round_trip_)]=]
  [=[if (!round_trip_ || time < *round_trip_ || sim::has_stall_bug("queue_raises_round_trip"))]=])
plant(cluster/node/sync/commit_tracker.cc
  [=[found->pace.reports_progress()]=]
  [=[(found->pace.reports_progress() || sim::has_stall_bug("hurry_older_release"))]=])
plant(cluster/node/sync/in_sync_set.cc
  [=[return !is_last_remote && remaining >= settings_.min_replicas_in_sync();]=]
  [=[return (!is_last_remote || sim::has_stall_bug("hurry_last_remote")) && (remaining >= settings_.min_replicas_in_sync() || sim::has_stall_bug("hurry_required"));]=])
plant(cluster/node/sync/in_sync_set.cc
  [=[tracker_.is_stalled(other.incarnation, stall_limit() / 2)]=]
  [=[(tracker_.is_stalled(other.incarnation, stall_limit() / 2) && !sim::has_stall_bug("rely_on_stalled_member"))]=])
plant(cluster/node/sync/in_sync_set.cc
  [=[tracker_.is_stalled(member.incarnation, stall_limit() / 2)]=]
  [=[!sim::has_stall_bug("check_port_late") && tracker_.is_stalled(member.incarnation, stall_limit() / 2)]=])
plant(cluster/node/sync/in_sync_set.cc
  [=[  penalty.cause = problem;]=]
  [=[  penalty.cause = problem;
  if (sim::has_stall_bug("constant_backoff")) penalty.backoff.reset();]=])

# Faulty hosts.
plant(cluster/node/sync/in_sync_set.cc
  [[was_probe_slow_ || promises_took > kSlowAnswers;]]
  [[((was_probe_slow_ && !sim::planted.ignore_slow_probe) || promises_took > kSlowAnswers) && !sim::planted.trust_slow_promises;]])
plant(cluster/node/sync/proposals.cc
  [[proposer_->propose(next);]]
  [[proposer_->propose(sim::planted.remove_as_first_planned ? wanted_ : next);]])
plant(cluster/node/sync/in_sync_set.cc
  [[count_replicas_in_sync() == 0 && !keeps_stalling]]
  [[count_replicas_in_sync() == 0 && !sim::planted.delay_only_replica && !keeps_stalling]])
plant(cluster/node/sync/in_sync_set.cc
  [[!waits || is_needed]]
  [[!waits || sim::planted.never_delay_rejoin || is_needed]])
plant(cluster/node/links/links.cc
  [[if (!is_reconnecting ||]]
  [[if (sim::planted.ignore_hung_reconnect || !is_reconnecting ||]])
plant(cluster/node/links/links.cc
  [[>= kHungReconnect]]
  [[>= kHungReconnect || sim::planted.fail_any_reconnect]])
plant(cluster/node/failover/failback.cc
  [[if (!restarted_in_ ||]]
  [[if (sim::planted.no_failback_after_crash || !restarted_in_ ||]])
plant(cluster/node/failover/failback.cc
  [[= saved.was_replaced;]]
  [[= saved.was_replaced && !sim::planted.fail_back_early;]])
plant(cluster/node/failover/failback.cc
  [[failed_at > handed_over_at_]]
  [[failed_at > handed_over_at_ && !sim::planted.fail_back_after_fail]])
plant(cluster/node/failover/failback.cc
  [[restarted_in_.reset();]]
  [[if (!sim::planted.fail_back_after_serving || self().is_replica()) restarted_in_.reset();]])
plant(cluster/node/members/forming.cc
  [[return awaited;]]
  [[return sim::planted.ignore_slow_replica ? kNoNode : awaited;]])

# Restart recovery.
plant(cluster/node/restart_guard/restart_guard.cc
  [[data_.has_client_writes]]
  [[(data_.has_client_writes || sim::planted.close_recovery_at_sync)]])
plant(cluster/node/rules/recovery_points.cc
  [[idle ? std::optional]]
  [[idle && !sim::planted.rank_idle_generations ? std::optional]])
plant(cluster/node/state/recovery_log.cc
  [[is_proven_}]]
  [[is_proven_ && !sim::planted.forget_proof}]])
plant(cluster/node/state/recovery_log.cc
  [[!may_have_restarted]]
  [[(!may_have_restarted || sim::planted.trust_restarted_source)]])
plant(cluster/node/failover/claims.cc
  [[|| has_taken_slots]]
  [[|| (has_taken_slots && !sim::planted.follow_stale_role)]])
plant(cluster/node/restart_guard/replica_reports.cc
  [[if (!has_left(index))]]
  [[if (sim::planted.ignore_late_answer && peer.asked_since > begun_at_ + Recovery::kShortWait) continue;
    if (!has_left(index))]])
plant(cluster/node/failover/manual_failover.cc
  [[if (has_no_data && !uses_]]
  [[if (has_no_data && !sim::planted.accept_any_offer && !uses_]])
plant(cluster/node/state/guard_state.cc
  [[return data_.awaits_full_sync &&]]
  [[return !sim::planted.hide_pending_sync && data_.awaits_full_sync &&]])
plant(cluster/node/state/recovery_log.cc
  [[if (self().is_voter() &&]]
  [[if (self().is_voter() && !sim::planted.ignore_finished_recovery &&]])
plant(cluster/node/restart_guard/replica_reports.cc
  [[return has_owner;]]
  [[return has_owner && !sim::planted.ignore_peer_shards;]])
plant(cluster/node/restart_guard/replica_reports.cc
  [[    if (!has_left(index))]]
  [[    if (sim::planted.skip_failed_predecessor && !conditions_.was_heard(index) && topology_.node(index).has_failed()) continue;
    if (!has_left(index))]])
plant(cluster/node/state/guard_state.cc
  [[!arrival.packet.paused]]
  [[(!arrival.packet.paused || sim::planted.accept_earlier_offer)]])
plant(cluster/node/restart_guard/restart_guard.cc
  [[if (peers_.empty())]]
  [[if (peers_.empty() || (keys_.total_keys() == 0 ? sim::planted.empty_primary_serves : sim::planted.skip_data_comparison))]])
plant(cluster/node/restart_guard/restart_guard.cc
  [[  if (!state.is_silent()) ask_replicas(now);]]
  [[  if (sim::planted.empty_primary_tires && now.mono - begun_at_ > Recovery::long_wait(settings_.node_timeout)) return end(now);
  if (!state.is_silent()) ask_replicas(now);]])
plant(cluster/node/restart_guard/restart_guard.cc
  [[if (may_be_of_shard(index))]]
  [[if (sim::planted.ignore_former_siblings ? node.primary == kSelf || may_be_predecessor(index) : may_be_of_shard(index))]])
plant(cluster/node/restart_guard/replica_reports.cc
  [[  const auto& claimed = links(primary)]]
  [[  if (sim::planted.ignore_sub_replicas && primary != index) return true;
  const auto& claimed = links(primary)]])
plant(cluster/node/restart_guard/restart_guard.cc
  [[if (skipped.is_none())]]
  [[if (skipped.is_none() || sim::planted.close_recovery_at_once)]])
plant(cluster/node/rules/recovery.cc
  [[if (version.offset <= ReplOffset{})]]
  [[if (version.offset <= ReplOffset{} || sim::planted.ignore_version_in_psync)]])
plant(cluster/node/rules/recovery.cc
  [[return has_newer_data(]]
  [[if (sim::planted.rank_by_offset && rank.position) return copy.version->offset > other.version->offset;
  return has_newer_data(]])
plant(cluster/node/failover/manual_failover.cc
  [[!uses_.datasets.includes(]]
  [[!sim::planted.accept_earlier_offer && !sim::planted.accept_any_offer && !uses_.datasets.includes(]])
plant(cluster/node/rules/recovery.cc
  [[copy->is_owner,]]
  [[copy->is_owner != sim::planted.owner_loses_ties,]])
plant(cluster/node/rules/recovery.cc
  [[&& has_synced_replica &&]]
  [[&& (has_synced_replica || (sim::planted.skip_loading_nodes && owner_has_data)) &&]])
plant(cluster/node/rules/recovery.cc
  [[return !is_known ||]]
  [[return !is_known || (sim::planted.await_older_files && copy.state == CopyState::kLoading) ||]])
plant(cluster/node/rules/recovery.cc
  [[copy.is_failed ? kShortWait]]
  [[copy.is_failed || sim::planted.skip_late_nodes ? kShortWait]])
plant(cluster/node/rules/recovery.cc
  [[if (copy.is_member && !survey.has_proof)]]
  [[if (copy.is_member && !survey.has_proof && !sim::planted.give_up_silent_member)]])
plant(cluster/node/rules/recovery.cc
  [[highest >= copy.sealed]]
  [[!sim::planted.ignore_proof && (highest >= copy.sealed || sim::planted.ignore_sealed_version)]])
plant(cluster/node/sync/candidates.cc
  [[seal->incarnation == member->incarnation]]
  [[(seal->incarnation == member->incarnation || sim::planted.ignore_sealed_incarnation)]])
plant(cluster/node/rules/recovery.cc
  [[milliseconds{0} && survey.has_restarted_member]]
  [[milliseconds{0} && (survey.has_restarted_member || sim::planted.time_out_without_member)]])
plant(cluster/node/rules/recovery.cc
  [[situation.is_synchronous && has_unversioned_data(copy)]]
  [[situation.is_synchronous && (has_unversioned_data(copy) || sim::planted.compare_any_file)]])
plant(cluster/node/failover/manual_failover.cc
  [[!is_recent_answer(arrival)]]
  [[!is_recent_answer(arrival) && !sim::planted.accept_late_offer]])
plant(cluster/node/restart_guard/replica_reports.cc
  [[if (own.version) own.last_write]]
  [[if (own.version && sim::planted.version_from_nodes_conf) own.version->generation = shared_.highest_generation;
  if (own.version) own.last_write]])
plant(cluster/node/rules/recovery.cc
  [[if (stall <=]]
  [[if (sim::planted.count_stall_as_silence || stall <=]])
plant(cluster/node/rules/recovery.cc
  [[if (copy.state == CopyState::kUnreported)]]
  [[if (copy.state == CopyState::kUnreported && !sim::planted.skip_unreported_nodes)]])
plant(cluster/node/rules/recovery.cc
  [[if (may_be_starting &&]]
  [[if (!sim::planted.hand_over_to_first_file && may_be_starting &&]])
plant(cluster/node/rules/recovery.cc
  [[const ShardCopy& winner = *survey.winner;]]
  [[const ShardCopy& winner = *survey.winner;
  if (sim::planted.skip_wait_without_data && !holds_data(winner)) return false;]])
plant(cluster/node/rules/recovery.cc
  [[if (survey.skips_load(copy))]]
  [[if (survey.skips_load(copy) && !sim::planted.await_load_despite_replica)]])
plant(cluster/node/restart_guard/restart_guard.cc
  [[if (!uses_.versions.own()) return;]]
  [[if (sim::planted.ignore_own_header || !uses_.versions.own()) return;]])
plant(cluster/node/commands/failover_command.cc
  [[uses_.guard.stop_waiting(now)]]
  [[!sim::planted.takeover_keeps_waiting && uses_.guard.stop_waiting(now)]])
plant(cluster/node/rules/recovery.cc
  [[situation.is_owner_loading]]
  [[situation.is_owner_loading && !sim::planted.await_equal_file]])

# The read lease.
plant(cluster/node/sync/in_sync_set.cc
  [[!uses_.grants.awaits_predecessor()]]
  [[(!uses_.grants.awaits_predecessor() || sim::planted.add_member_during_promise)]])
plant(cluster/node/migration/slot_transfer.cc
  [[uses_.in_sync.has_committed(*marks_offset_)]]
  [[(uses_.in_sync.has_committed(*marks_offset_) || sim::planted.migrate_during_promise)]])
plant(cluster/node/sync/lease_grants.cc
  [[if (has_recovered)]]
  [[if (has_recovered && !sim::planted.no_promise_after_recovery)]])
plant(cluster/node/state/record_votes.cc
  [[&& !state->vote.value;]]
  [[&& (!state->vote.value || sim::planted.confirm_despite_successor);]])
plant(cluster/node/sync/lease_grants.cc
  [[if (!request.gives_up) promised_until_ = now + kLeasePromiseTime;]]
  [[if (!request.gives_up && !sim::planted.grant_without_promise)
    promised_until_ = now + (sim::planted.promise_without_margin ? kReadLeaseTime : kLeasePromiseTime);]])
plant(cluster/node/sync/read_lease.cc
  [[end = std::min(end, granted_until(member));]]
  [[end = sim::planted.lease_from_any_member && end != MonoTime::max() ? std::max(end, granted_until(member)) : std::min(end, granted_until(member));]])
plant(cluster/node/sync/read_lease.cc
  [[exchange.granted = sent;]]
  [[exchange.granted = sim::planted.lease_from_answer ? arrival.now.mono : sent;]])
plant(cluster/node/sync/lease_grants.cc
  [[awaits_predecessor_ = records.leads()]]
  [[awaits_predecessor_ = !sim::planted.ignore_predecessor && records.leads()]])
plant(cluster/node/sync/read_lease.cc
  [[if (gives_up_) given_up_at_]]
  [[if (gives_up_ && !sim::planted.keep_given_up_lease) given_up_at_]])
plant(cluster/node/sync/read_lease.cc
  [[last_arrival_ = std::max(]]
  [[if (sim::planted.reuse_clock_reading && last_arrival_ && std::exchange(*last_arrival_, arrived) < status_.end) return ReadVerdict::kRun;
  last_arrival_ = std::max(]])
plant(cluster/node/sync/read_lease.cc
  [[return confirmed(id) >= time;]]
  [[return confirmed(id) >= time || sim::planted.confirm_without_quorum;]])

# Holding replies until their commit.
plant(cluster/node/elections/votes.cc
  [[lacks_epoch = ]]
  [[lacks_epoch = !sim::planted.hide_primary_epoch && ]])
plant(cluster/node/failover/promotion.cc
  [[needs_copy =]]
  [[needs_copy = !sim::planted.trust_departed_slots &&]])
plant(cluster/node/rules/replacement.cc
  [[if (outgoing.keys == 0]]
  [[if (outgoing.keys == 0 || (sim::planted.replace_by_key_counts && outgoing.keys <= incoming.keys &&
                               has_survived_recoveries(outgoing.position, incoming.recoveries).value_or(true))]])
plant(cluster/node/rules/replacement.cc
  [[const bool is_failover =]]
  [[const bool is_failover = sim::planted.every_fork_is_a_tail ? true :]])
plant(cluster/node/sync/in_sync_set.cc
  [[if (unheard_epoch_ &&]]
  [[if (!sim::planted.start_in_unheard_epoch && unheard_epoch_ &&]])
plant(replication/commit/held_parts.cc
  [[newest->offset >= offset;]]
  [[(newest->offset >= offset || sim::planted.extend_no_hold);]])
plant(replication/commit/held_parts.cc
  [[part.offset <= committed;]]
  [[(part.offset <= committed || sim::planted.release_all_parts);]])
plant(replication/commit/uncommitted_keys.cc
  [[changed_at_[bucket] = latest_ = end;]]
  [[changed_at_[bucket] = latest_ = sim::planted.assign_previous_offset ? latest_ : end;]])
plant(replication/commit/commit_machine.cc
  [[value_or(kBeforeAllOffsets)]]
  [[value_or(sim::planted.commit_inherited_keys ? ReplOffset{} : kBeforeAllOffsets)]])
plant(replication/commit/commit_machine.cc
  [[release(*state_.offset);]]
  [[release(sim::planted.release_past_commit ? kAllOffsets : *state_.offset);]])
plant(replication/commit/commit_machine.cc
  [[next.is_on && is_replicating]]
  [[next.is_on && (is_replicating || sim::planted.clear_keys_while_serving)]])
plant(replication/commit/commit_kinds.cc
  [=[std::min(seen, end)]=]
  [=[sim::has_sick_bug("ignore_seen_offset") ? kBeforeAllOffsets : std::min(seen, end)]=])
plant(replication/commit/uncommitted_keys.cc
  [=[is_shared ? kAnyTag]=]
  [=[is_shared && !sim::has_sick_bug("overwrite_key_tag") ? kAnyTag]=])
plant(replication/commit/write_window.cc
  [=[const bool is_old =]=]
  [=[const bool is_old = !sim::has_sick_bug("ignore_write_age") &&]=])
plant(replication/commit/write_window.cc
  [=[const bool has_many_keys =]=]
  [=[const bool has_many_keys = !sim::has_sick_bug("ignore_changed_keys") &&]=])
plant(replication/commit/write_window.cc
  [=[kMaxAge + round_trip;]=]
  [=[kMaxAge + (sim::has_sick_bug("ignore_window_round_trip") ? nanoseconds{0} : round_trip);]=])
plant(replication/commit/write_window.cc
  [=[kMinBytes, kMaxBytes);]=]
  [=[sim::has_sick_bug("start_with_large_window") ? kMaxBytes : kMinBytes,
      sim::has_sick_bug("keep_small_window") ? kMinBytes : kMaxBytes);]=])

# The handover rules of atomic slot migration.
plant(cluster/node/migration/migration_jobs.cc
  [[steps_.push_back({.kind = Step::kPauseWrites});]]
  [[if (sim::planted.skipped_handover_rule != 1) steps_.push_back({.kind = Step::kPauseWrites});]])
plant(cluster/node/migration/slot_transfer.cc
  [[  if (store.marks().shard.is_none()) return true;]]
  [[  if (store.marks().shard.is_none()) return true;
  if (sim::planted.skipped_handover_rule == 2 && store.marks().phase == MigrationPhase::kGranted) return true;
  if (sim::planted.skipped_handover_rule == 3 && store.marks().phase == MigrationPhase::kTaken) return true;
  if (sim::planted.skipped_handover_rule == 7 && store.marks().phase == MigrationPhase::kReleased) return true;]])
plant(cluster/node/migration/migration_jobs.cc
  [[uses_.store.reports().is_asked)]]
  [[uses_.store.reports().is_asked && sim::planted.skipped_handover_rule != 4)]])
plant(cluster/node/state/mark_store.cc
  [[  if (!announced_ ||]]
  [[  if (sim::planted.skipped_handover_rule == 4 && self().is_primary() && marks_.phase == MigrationPhase::kImported) return MigrationPhase::kNone;
  if (!announced_ ||]])
plant(cluster/node/migration/slot_transfer.cc
  [[store.operators_choice() || is_other_shard_gone();]]
  [[store.operators_choice() || is_other_shard_gone() || (sim::planted.skipped_handover_rule == 5 && now.mono - changed_at_ > kOutcomeDelay);]])
plant(cluster/node/migration/slot_transfer.cc
  [[if (!has_released && store.reports().phase == MigrationPhase::kTaken)]]
  [[if (!has_released && (store.reports().phase == MigrationPhase::kTaken || sim::planted.skipped_handover_rule == 6))]])
plant(cluster/node/migration/slot_transfer.cc
  [[(missing.empty() && reports.phase == MigrationPhase::kReleased);]]
  [[(missing.empty() && (reports.phase == MigrationPhase::kReleased || sim::planted.skipped_handover_rule == 8));]])
plant(cluster/node/failover/claims.cc
  [[uses_.marks.is_handing_over(slot) && !is_of_own_shard]]
  [[uses_.marks.is_handing_over(slot) && !is_of_own_shard && !(sim::planted.skipped_handover_rule == 9 && uses_.marks.marks().phase == MigrationPhase::kTaken)]])
plant(cluster/node/migration/slot_transfer.cc
  [[if (has_slots && self().config_epoch <= reports.epoch]]
  [[if (has_slots && self().config_epoch <= reports.epoch && sim::planted.skipped_handover_rule != 10]])

plant(cluster/settings/requests.cc
  [[std::exchange(request.document, std::nullopt)]]
  [[std::exchange(request.document, sim::has_settings_bug("skip_revalidation") ? request.document : std::nullopt)]])
plant(cluster/settings/proposing.cc
  [[request->is_sent = true;]]
  [[request->is_sent = !sim::has_settings_bug("never_uncertain");]])
plant(cluster/settings/round.cc
  [[all.needed = all.nodes.size();]]
  [[all.needed = sim::has_settings_bug("first_by_majority") ? all.nodes.size() / 2 + 1 : all.nodes.size();]])
plant(cluster/settings/round.cc
  [[record->acceptors.size() / 2 + 1]]
  [[(record->acceptors.size() + (sim::has_settings_bug("half_is_enough") ? 1 : 2)) / 2]])
plant(cluster/settings/proposing.cc
  [[wanted == current ||]]
  [[wanted == current || sim::has_settings_bug("keep_acceptors") ||]])
plant(cluster/settings/proposing.cc
  [[now >= attempts_.finish_at]]
  [[now >= attempts_.finish_at && !sim::has_settings_bug("leave_round_open")]])
plant(cluster/settings/proposing.cc
  [[return vote != Vote{}]]
  [[return (vote.value || !sim::has_settings_bug("leave_promise_open")) && vote != Vote{}]])
plant(cluster/settings/peers.cc
  [[peer.record_serial != 0]]
  [[(peer.record_serial != 0 && !sim::has_settings_bug("no_flow_control"))]])
plant(cluster/settings/machine.cc
  [[vote != store_.saved().vote]]
  [[vote != store_.saved().vote && !sim::has_settings_bug("vote_before_saving")]])
plant(cluster/settings/store.cc
  [[? saved_.record : nullptr]]
  [[? (sim::has_settings_bug("apply_before_saving") ? state_ : saved_).record : nullptr]])
plant(cluster/settings/record.cc
  [[!file && is_expected]]
  [[!file && is_expected && !sim::has_settings_bug("start_without_file")]])
plant(cluster/settings/record.cc
  [[.has_lost_votes = true]]
  [[.has_lost_votes = !sim::has_settings_bug("vote_after_losing_file")]])
plant(cluster/settings/machine.cc
  [[if (!own.takes_part)]]
  [[if (!own.takes_part || sim::has_settings_bug("ready_while_behind"))]])
plant(cluster/node/settings/settings_exchange.cc
  [[= awaits_first_record();]]
  [[= awaits_first_record() && !sim::has_settings_bug("sync_before_record");]])
plant(cluster/settings/store.cc
  [[if (is_late) late_]]
  [[if (is_late && !sim::has_settings_bug("never_late")) late_]])
plant(cluster/settings/record.cc
  [[if (is_foreign_to(other))]]
  [[if (is_foreign_to(other) && !sim::has_settings_bug("merge_clusters"))]])
plant(cluster/node/member.cc
  [[packets.on_packet(origin, bytes, now);]]
  [[PacketOrigin trusted = origin;
  trusted.is_signed = origin.is_signed || sim::has_settings_bug("trust_unsigned");
  packets.on_packet(trusted, bytes, now);]])
plant(cluster/node/settings/settings_exchange.cc
  [[&& !proof.is_tls]]
  [[&& !proof.is_tls && !sim::has_settings_bug("send_without_tls")]])
plant(cluster/settings/store.cc
  [[id.replaces(resumed.record->id)]]
  [[id.replaces(resumed.record->id) || sim::has_settings_bug("forget_retired_record")]])
plant(cluster/node/settings/settings_exchange.cc
  [[if (must_retire())]]
  [[if (must_retire() && !sim::has_settings_bug("never_retire"))]])
plant(cluster/settings/machine.cc
  [[is_promise ? vote.value]]
  [[is_promise && !sim::has_settings_bug("hide_accepted_record") ? vote.value]])

# The exchange of replicas.
plant(cluster/node/placement/replica_exchange.cc
  [[since != moved_at_]]
  [[since != moved_at_ && !sim::has_exchange_bug("ignore_operator")]])
plant(cluster/node/placement/replica_exchange.cc
  [[now - stable_since_ >= kStableBeforeExchange]]
  [[(now - stable_since_ >= kStableBeforeExchange || sim::has_exchange_bug("no_stable_period"))]])
plant(cluster/node/placement/replica_exchange.cc
  [[if (is_migrating ||]]
  [[if ((is_migrating && !sim::has_exchange_bug("ignore_migration")) ||]])
plant(cluster/node/placement/replica_exchange.cc
  [[state < obstacle_.state]]
  [[state < obstacle_.state && (state != State::kOff || !sim::has_exchange_bug("ignore_other_versions"))]])
plant(cluster/node/placement/replica_exchange.cc
  [[return are_in_sync]]
  [[return are_in_sync || sim::has_exchange_bug("release_before_sync")]])
plant(cluster/node/placement/replica_exchange.cc
  [[released_replica != self().id]]
  [[released_replica != self().id && !sim::has_exchange_bug("move_without_release")]])
plant(cluster/node/placement/replica_exchange.cc
  [[return have_answered]]
  [[return have_answered || sim::has_exchange_bug("trust_old_answers")]])
plant(cluster/node/placement/replica_exchange.cc
  [[for_writes = ]]
  [[for_writes = sim::has_exchange_bug("ignore_minimum") ? 0 : ]])
plant(cluster/node/placement/replica_exchange.cc
  [[return is_urgent]]
  [[return (is_urgent && !sim::has_exchange_bug("refill_waits"))]])
plant(cluster/node/failover/replica_migration.cc
  [[exchange.has_lent]]
  [[exchange.has_lent && !sim::has_exchange_bug("migrate_to_lender")]])
plant(cluster/node/members/spare_search.cc
  [[announced(kSelf).exchange.has_lent]]
  [[(announced(kSelf).exchange.has_lent && !sim::has_exchange_bug("stop_without_replica"))]])
plant(cluster/node/placement/replica_exchange.cc
  [[if (!departure_)]]
  [[if (!departure_ || sim::has_exchange_bug("never_go_back"))]])
plant(cluster/node/placement/replica_exchange.cc
  [[if (has_synced) {]]
  [[if (has_synced && !sim::has_exchange_bug("always_go_back")) {]])
plant(cluster/node/placement/replica_exchange.cc
  [[for_backoff = ]]
  [[for_backoff = !sim::has_exchange_bug("no_backoff") && ]])

# Sick hosts.
plant(cluster/node/sync/sickness_watch.cc
  [[return disk_proof_ &&]]
  [[return !sim::has_sick_bug("never_replace") && disk_proof_ &&]])
plant(cluster/node/sync/sickness_watch.cc
  [[if (settings_.sync_script]]
  [[if (!sim::has_sick_bug("no_script_timeout") && settings_.sync_script]])
plant(cluster/node/sync/sickness_watch.cc
  [[primary_sick_for_ < patience()]]
  [[(primary_sick_for_ < patience() && !sim::has_sick_bug("no_patience"))]])
plant(cluster/node/sync/sickness_watch.cc
  [[// A cause that this node shares]]
  [[if (sim::has_sick_bug("ignore_shared_cause")) return stops_writes(sickness);  //]])
plant(cluster/node/sync/sickness_watch.cc
  [[outbox_.is_saved(*disk_proof_)]]
  [[(sim::has_sick_bug("no_disk_proof") || outbox_.is_saved(*disk_proof_))]])
plant(cluster/node/sync/sickness_watch.cc
  [[return static_cast<std::size_t>(copies)]]
  [[return sim::has_sick_bug("ignore_minimum") || static_cast<std::size_t>(copies)]])
plant(cluster/node/sync/sickness_watch.cc
  [[kTicksPerDiskCheck == 0]]
  [[kTicksPerDiskCheck == 0 && !sim::has_sick_bug("no_disk_check")]])
plant(cluster/node/sync/in_sync_set.cc
  [[may_succeed =]]
  [[may_succeed = !sim::has_sick_bug("remove_successor") &&]])
plant(cluster/node/sync/port_check.cc
  [[(report.was_port_open]]
  [[(report.was_port_open && !sim::has_sick_bug("ignore_open_port")]])
plant(cluster/node/failover/failback.cc
  [[uses_.reports.is_healthy(self().id)]]
  [[(sim::has_sick_bug("fail_back_while_sick") || uses_.reports.is_healthy(self().id))]])
plant(cluster/node/sync/commit_tracker.cc
  [[if (others &&]]
  [[if (!sim::has_sick_bug("keep_slow_replica") && others &&]])
plant(cluster/node/sync/commit_tracker.cc
  [[since_last > kSlowAfter]]
  [[since_last > kSlowAfter && !sim::has_sick_bug("slow_forever")]])
plant(cluster/node/sync/commit_tracker.cc
  [[delay > kDelayedAck]]
  [[(delay > kDelayedAck || sim::has_sick_bug("any_delay_is_slow"))]])
plant(cluster/node/sync/in_sync_set.cc
  [[others >= settings_.min_replicas_in_sync()]]
  [[(sim::has_sick_bug("slow_ignores_minimum") || others >= settings_.min_replicas_in_sync())]])
plant(cluster/node/sync/in_sync_set.cc
  [[return is_covered]]
  [[return (is_covered || sim::has_sick_bug("slow_ignores_hosts"))]])
plant(cluster/node/sync/in_sync_set.cc
  [[minimum = settings_]]
  [[minimum = !tracker_.committed() && sim::has_sick_bug("drop_before_commit") ? 0 : settings_]])
plant(cluster/node/sync/role_alignment.cc
  [[if (self().is_replica())]]
  [[if (self().is_replica() && !sim::has_sick_bug("ignore_recorded_primary"))]])
plant(cluster/node/state/vote_release.cc
  [[if (!primary.status]]
  [[if (sim::has_sick_bug("exit_with_vote") || !primary.status]])
plant(cluster/node/shard_record/acceptors.cc
  [[(survived && !survives)]]
  [[(survived && !survives && !sim::has_sick_bug("retire_despite_hosts"))]])
plant(cluster/node/commands/slot_commands.cc
  [[if (uses_.service.]]
  [[if (!sim::planted.migrate_outdated_slot && uses_.service.]])
plant(cluster/node/shard_record/seal.cc
  [[bytes.size() < kSealFileSize]]
  [[bytes.size() < kSealFileSize || sim::planted.reject_whole_seal]])
plant(cluster/node/sync/sickness_watch.cc
  [[if (applies && cannot_save()]]
  [[if (!sim::has_sick_bug("no_anonymous_report") && applies && cannot_save()]])
plant(cluster/node/members/failure_detector.cc
  [[return index == self().primary]]
  [[return !sim::has_sick_bug("await_regular_ping") && index == self().primary]])
plant(cluster/node/state/record_votes.cc
  [[node_timeout / 3]]
  [[node_timeout / (sim::has_sick_bug("acceptor_waits_again") ? 1 : 3)]])
plant(cluster/node/failover/sync_source.cc
  [[.source) return true;]]
  [[.source) return !sim::has_sick_bug("apply_after_record");]])
plant(cluster/node/failover/sync_source.cc
  [[< kTicksToChoose;]]
  [[< (sim::has_sick_bug("pause_without_limit") ? UINT64_MAX : kTicksToChoose);]])
plant(cluster/node/failover/sync_source.cc
  [[return voted_at_ &&]]
  [[return !sim::has_sick_bug("apply_after_promise") && voted_at_ &&]])

# The replacement of a cache's nodes.
plant(cluster/node/members/roll_call.cc
  [[return !successor.is_none();]]
  [[return !successor.is_none() || sim::has_cache_bug("absent_is_replaced");]])
plant(cluster/node/members/roll_call.cc
  [[::find_missing() const {]]
  [[::find_missing() const { if (sim::has_cache_bug("skip_roll_call")) return {};]])
plant(cluster/node/members/roll_call.cc
  [[std::is_gt(order)]]
  [[std::is_gt(order) != sim::has_cache_bug("worst_copy_wins")]])
plant(cluster/node/members/roll_call.cc
  [[ || !find_possible_holder().empty()]]
  [[ || (!find_possible_holder().empty() && !sim::has_cache_bug("ignore_orphans"))]])
plant(cluster/node/placement/node_replacement.cc
  [[!roll_call.find_orphan().is_none()]]
  [[!roll_call.find_orphan().is_none() && !sim::has_cache_bug("ignore_orphans")]])
plant(cluster/node/placement/node_replacement.cc
  [[if (is_retired(packet.sender))]]
  [[if (is_retired(packet.sender) && !sim::has_cache_bug("never_give_way"))]])
plant(cluster/node/placement/node_replacement.cc
  [[if (has_lost_plan())]]
  [[if (has_lost_plan() && !sim::has_cache_bug("keep_lost_plan"))]])
plant(cluster/node/placement/node_replacement.cc
  [[if (roll_call.has_moved_to_replaced_owner()]]
  [[if (!sim::has_cache_bug("keep_previous_shard") && roll_call.has_moved_to_replaced_owner()]])
plant(cluster/node/members/forming.cc
  [[&& !confirm_primary(now))]]
  [[&& !confirm_primary(now) && !sim::has_cache_bug("leave_lost_primary"))]])
plant(cluster/node/placement/node_replacement.cc
  [[&& !is_left_out)]]
  [[&& (!is_left_out || sim::has_cache_bug("keep_plan_of_others")))]])
plant(cluster/node/failover/write_lease.cc
  [[|| is_harmless)]]
  [[|| (is_harmless && !sim::planted.keep_link_out_of_step && !sim::has_exchange_bug("never_reconnect")))]])
plant(cluster/forming/survey.cc
  [[if (!namesakes)]]
  [[if (!namesakes || sim::has_cache_bug("join_despite_namesake"))]])

# The rules about members; see planted_member_bugs_test.cc.
plant(cluster/node/sync/path_probes.cc
  [=[lease_.may_have_lost_ping(]=]
  [=[!sim::has_sick_bug("ignore_lost_ping") && lease_.may_have_lost_ping(]=])
plant(cluster/node/sync/in_sync_set.cc
  [=[>= insync::Sickness::kCannotSave)]=]
  [=[>= insync::Sickness::kCannotSave && !sim::has_sick_bug("keep_sick_member"))]=])
plant(cluster/node/sync/in_sync_set.cc
  [=[const bool may_be_healthy =]=]
  [=[const bool may_be_healthy = !sim::has_sick_bug("skip_path_check") &&]=])
plant(cluster/node/sync/path_probes.cc
  [=[const bool is_late =]=]
  [=[if (sim::has_sick_bug("accept_late_answers")) path->prompt_answers = kAnswersAsProof;
      const bool is_late = !sim::has_sick_bug("accept_late_answers") &&]=])
plant(cluster/node/sync/sickness_watch.cc
  [=[if (uses_.path_check.loses_packets()]=]
  [=[if (!sim::has_sick_bug("hide_packet_loss") && uses_.path_check.loses_packets()]=])
plant(cluster/node/sync/path_check.cc
  [=[const bool repeats =]=]
  [=[if (sim::has_sick_bug("stay_sick") && loses_packets_) return;
  const bool repeats =]=])
plant(cluster/node/sync/path_check.cc
  [=[if (!is_cleared && due_since_]=]
  [=[if (!sim::has_sick_bug("keep_member_forever") && !is_cleared && due_since_]=])
plant(cluster/node/sync/path_probes.cc
  [=[if (probe.asker.is_proven())]=]
  [=[if (sim::has_sick_bug("always_blame_asker")) return kOnlyAskerFails;
  if (probe.asker.is_proven())]=])
plant(cluster/node/sync/path_check.cc
  [=[!topology_.node(index).has_failed()]=]
  [=[(sim::has_sick_bug("ask_failed_nodes") || !topology_.node(index).has_failed())]=])
plant(cluster/node/failover/sync_source.cc
  [=[if (silent_ticks_ < kTicksToWithdraw)]=]
  [=[if (sim::has_sick_bug("keep_silent_link") || silent_ticks_ < (sim::has_sick_bug("trust_stale_report") ? 1 : kTicksToWithdraw))]=])
plant(cluster/node/sync/in_sync_set.cc
  [=[if (!has_refused_read_ ||]=]
  [=[if (sim::has_sick_bug("drop_answering_member") && has_refused_read_) return true;
  if (sim::has_sick_bug("keep_silent_member") || !has_refused_read_ ||]=])
plant(replication/commit/commit_machine.cc
  [=[const bool commits_for_reads =]=]
  [=[const bool commits_for_reads = !sim::has_sick_bug("acknowledge_with_reads") &&]=])
plant(cluster/node/sync/succession.cc
  [=[if (!drops_members)]=]
  [=[if (!drops_members && !sim::has_sick_bug("drop_restarted_replicas"))]=])
plant(cluster/node/shard_record/acceptors.cc
  [=[node.is_only_suspected || node.is_stopping]=]
  [=[node.is_only_suspected || (node.is_stopping && !sim::has_sick_bug("replace_stopping_acceptors"))]=])
plant(cluster/node/failover/claims.cc
  [=[const bool shares_record =]=]
  [=[const bool shares_record = !sim::has_sick_bug("ignore_shared_record") &&]=])
plant(cluster/node/sync_control.cc
  [=[records.renew_incarnation();]=]
  [=[if (!sim::has_sick_bug("stay_member_after_deletion")) records.renew_incarnation();]=])
plant(cluster/gossip/judgement.cc
  [=[if (node.has_failed() && node.flags]=]
  [=[if (!sim::has_sick_bug("hide_failed_node") && node.has_failed() && node.flags]=])
plant(cluster/node/state/peer_reports.cc
  [=[if (sickness != insync::Sickness::kPacketLoss]=]
  [=[if (sim::has_sick_bug("trust_lossy_neighbor") || sickness != insync::Sickness::kPacketLoss]=])
plant(cluster/node/sync/path_probes.cc
  [=[kExtensionFactor * duration()]=]
  [=[(sim::has_sick_bug("blame_after_one_stall") ? 1 : kExtensionFactor) * duration()]=])
plant(cluster/node/sync/succession.cc
  [=[const bool has_caught_up =]=]
  [=[const bool has_caught_up = sim::has_sick_bug("end_restore_early") ||]=])
plant(cluster/node/restart_guard/failover_offers.cc
  [=[const bool is_behind =]=]
  [=[const bool is_behind = !sim::has_sick_bug("end_restore_early") &&]=])

plant(replication/dataset_history.cc
  [[  remember(DatasetPosition::of(loaded,]]
  [[  if (!sim::has_history_bug("forget_loaded_position")) remember(DatasetPosition::of(loaded,]])
plant(replication/dataset_history.cc
  [[    unsealed_origin_ = end;]]
  [[    if (!sim::has_history_bug("forget_unsealed_origin")) unsealed_origin_ = end;]])
plant(replication/dataset_history.cc
  [[  ids_.on_continued(]]
  [[  if (sim::has_history_bug("count_messages_as_writes")) remembered_.reset();
  ids_.on_continued(]])
plant(replication/dataset_history.cc
  [[!is_in_cluster && sent.former &&]]
  [[!sim::has_history_bug("ignore_restart_of_primary") && !is_in_cluster && sent.former &&]])

plant(cluster/node/state/sync_policy.cc
  [[    if (index == kSelf || node.has_failed()) return;]]
  [[    if (sim::has_auto_bug("turn_off_for_silent_node") && node.is_flagged()) found = {insync::Guarantee::kFarReplica, node.id};
    if (index == kSelf || node.has_failed()) return;]])
plant(cluster/node/state/sync_policy.cc
  [[if (voter_since >= ]]
  [[if ((voter_since && sim::has_auto_bug("measure_only_replicas")) || voter_since >= ]])
plant(cluster/node/state/sync_policy.cc
  [[data_.replicas_syncing == 0]]
  [[(data_.replicas_syncing == 0 || sim::has_auto_bug("turn_on_during_full_sync"))]])
plant(cluster/node/failover/sync_exits.cc
  [[  end_series(cause, now);]]
  [[  end_series(cause, now);
  if (sim::has_auto_bug("force_votes_after_end")) const_cast<ManualFailoverState&>(uses_.mf_state).bid().force(now.mono);]])
plant(cluster/node/failover/sync_exits.cc
  [[record.members.size() == 1 && has_stopped_serving]]
  [[(record.members.size() == 1 || (sim::has_auto_bug("end_series_of_two_members") && has_stopped_serving(record.members.back(), now))) && has_stopped_serving]])
plant(cluster/node/failover/sync_exits.cc
  [[primary().node != self().id)]]
  [[primary().node != self().id && !sim::has_auto_bug("keep_lease_after_end"))]])
plant(cluster/node/failover/sync_exits.cc
  [[!record.is_quorum(is_running)]]
  [[!record.is_quorum(is_running) && !sim::has_auto_bug("await_lost_acceptors")]])
plant(cluster/node/failover/sync_exits.cc
  [[is_confirmed = ]]
  [[is_confirmed = sim::has_auto_bug("replace_acceptors_unconfirmed") || ]])
plant(cluster/node/failover/promotion.cc
  [[uses_.records.begin_series(false);]]
  [[if (!sim::has_auto_bug("keep_old_record_after_election")) uses_.records.begin_series(false);]])
plant(cluster/node/rules/recovery.cc
  [[since = std::max(since, majority_since_);]]
  [[if (!sim::has_auto_bug("give_up_without_majority")) since = std::max(since, majority_since_);]])
plant(cluster/node/sync/candidates.cc
  [[  prefer_placed_file(copies);]]
  [[  if (!sim::has_auto_bug("ignore_placed_file")) prefer_placed_file(copies);]])
plant(cluster/node/state/sync_messages.cc
  [[return is_missed &&]]
  [[return !sim::has_auto_bug("hide_missed_record") && is_missed &&]])

write_planted()
