#include <skein/cluster/node/diagnosis/doctor.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <skein/cluster/bus/packet.h>
#include <skein/cluster/gossip/health.h>

namespace skein {
namespace {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

NodeId id_of(char letter) { return *NodeId::parse(std::string(40, letter)); }

// A healthy cluster to spoil: three primaries a, b, c and their replicas d, e, f, each on a
// host of its own; seen by a.
class Doctor : public testing::Test {
 protected:
  Doctor() {
    health_.on_added(kSelf, now_ - 60s);
    share(kSelf, 0, 5460);
    for (const char letter : {'b', 'c'}) add(letter, NodeFlag::kPrimary);
    share(at('b'), 5461, 10922);
    share(at('c'), 10923, 16383);
    for (const char letter : {'d', 'e', 'f'}) {
      const NodeIndex index = add(letter, NodeFlag::kReplica);
      topology_.edit(index, [&](Node& node) { node.primary = at(static_cast<char>(letter - 3)); });
    }
  }

  static Node make(char letter, NodeFlags flags) {
    Node node;
    node.id = id_of(letter);
    node.flags = flags;
    node.address = {"10.0.0." + std::to_string(letter - 'a' + 1), 7000, 0, 17000};
    node.config_epoch = {static_cast<std::uint64_t>(letter - 'a' + 1)};
    return node;
  }
  NodeIndex add(char letter, NodeFlags flags) {
    const NodeIndex index = *topology_.add(make(letter, flags));
    health_.on_added(index, now_ - 60s);
    auto& heard = health_.at(index);
    heard.pong_received = heard.data_received = now_ - 500ms;
    heard.offset = {1000};
    links_.resize(topology_.index_limit(), LinkFacts{true, true, now_ - 60s});
    return index;
  }
  NodeIndex at(char letter) const { return topology_.find(id_of(letter)); }
  void share(NodeIndex to, int first, int last) {
    for (int s = first; s <= last; ++s) topology_.set_owner({static_cast<std::uint16_t>(s)}, to);
  }
  void flag(char letter, NodeFlags flags) {
    topology_.edit(at(letter), [&](Node& node) { node.flags.set(flags); });
    if (flags.has_any(NodeFlag::kFail | NodeFlag::kPfail | NodeFlag::kNoAddress))
      health_.at(at(letter)).data_received = now_ - 30s;
  }
  void edit_address(char letter, const NodeAddress& address) {
    topology_.edit(at(letter), [&](Node& node) { node.address = address; });
  }

  std::vector<Diagnosis> examined() {
    return examine({.topology = topology_,
                    .health = health_,
                    .settings = settings_,
                    .state = state_,
                    .data = data_,
                    .write_lease_end = lease_end_,
                    .holding_back = holding_back_,
                    .links = [&](NodeIndex index) { return links_[index.value]; },
                    .lost_handshakes = lost_handshakes_,
                    .twins = twins_,
                    .started = now_ - 60s,
                    .now = now_});
  }
  // The one finding of this kind; a failure when there is none.
  Diagnosis found(FindingId id) {
    for (const Diagnosis& finding : examined()) {
      if (finding.id == id) return finding;
    }
    ADD_FAILURE() << "no finding " << finding_name(id);
    return {id, "", ""};
  }
  std::vector<std::string> names() {
    std::vector<std::string> all;
    for (const Diagnosis& finding : examined()) all.emplace_back(finding.name());
    return all;
  }

  MonoTime now_{std::chrono::hours{5}};
  Topology topology_{make('a', NodeFlag::kMyself | NodeFlag::kPrimary)};
  struct : HealthTable {
    using HealthTable::edit_announcement;
  } health_;
  NodeSettings settings_{.port = 7000, .node_timeout = 2000ms};
  ClusterState state_ = ClusterState::kOk;
  DataStatus data_{.offset = {1000}};
  MonoTime lease_end_ = MonoTime::max();
  bool holding_back_ = false;
  std::vector<LinkFacts> links_{LinkFacts{}};
  std::vector<LostHandshake> lost_handshakes_;
  std::vector<TwinSighting> twins_;
};

TEST_F(Doctor, AHealthyClusterHasNoFindings) { EXPECT_THAT(names(), IsEmpty()); }

TEST_F(Doctor, CuresAskForTlsWhereTheirPortsSpeakIt) {
  share(kNoNode, 7, 7);
  topology_.edit(kSelf, [](Node& node) { node.address.port_is_tls = true; });
  EXPECT_THAT(found(FindingId::kSlotsWithoutOwner).cure,
              HasSubstr("redis-cli --tls <certificates> --cluster fix 10.0.0.1:7000"));
}

TEST_F(Doctor, SlotsWithoutOwner) {
  share(kNoNode, 7, 7);
  share(kNoNode, 100, 199);
  state_ = ClusterState::kFail;
  const auto finding = found(FindingId::kSlotsWithoutOwner);
  EXPECT_EQ(finding.text, "101 slots have no owner: 7, 100-199");
  EXPECT_THAT(finding.cure, HasSubstr("redis-cli --cluster fix 10.0.0.1:7000"));
  EXPECT_EQ(found(FindingId::kStateFail).text, "cluster_state is fail: 101 slots have no owner");
  EXPECT_THAT(found(FindingId::kStateFail).cure, HasSubstr("cluster-require-full-coverage no"));
}

TEST_F(Doctor, SlotsAreNotGivenAwayWhileAReplicaMayHaveTheirKeys) {
  share(kNoNode, 100, 199);
  topology_.edit(at('f'), [](Node& node) { node.primary = kNoNode; });
  EXPECT_THAT(found(FindingId::kSlotsWithoutOwner).cure, HasSubstr("10.0.0.6"));
  EXPECT_THAT(found(FindingId::kSlotsWithoutOwner).cure, ::testing::Not(HasSubstr("--cluster fix")));
}

TEST_F(Doctor, AFailedPrimaryAndWhoCouldReplaceIt) {
  flag('b', NodeFlag::kFail);
  health_.at(at('b')).failed_at = now_ - 4s;
  const auto finding = found(FindingId::kFailedPrimary);
  EXPECT_THAT(finding.text,
              HasSubstr("10.0.0.2:7000 (bbbbbbbb) has failed for 4 s and still owns 5462 slots"));
  EXPECT_THAT(finding.text, HasSubstr("10.0.0.5:7000"));
  EXPECT_THAT(finding.cure, HasSubstr("redis-cli -h 10.0.0.5 -p 7000 CLUSTER FAILOVER FORCE"));
  flag('e', NodeFlag::kFail);
  EXPECT_THAT(found(FindingId::kFailedPrimary).cure, HasSubstr("--cluster-fix-with-unreachable-masters"));
}

TEST_F(Doctor, AForcedFailoverGoesToTheReplicaWithTheMostData) {
  flag('b', NodeFlag::kFail);
  health_.at(at('e')).offset = {};
  EXPECT_THAT(found(FindingId::kFailedPrimary).cure, HasSubstr("EMPTY"));
  topology_.edit(at('f'), [&](Node& node) { node.primary = at('b'); });
  EXPECT_THAT(found(FindingId::kFailedPrimary).cure, HasSubstr("10.0.0.6 -p 7000 CLUSTER FAILOVER FORCE"));
}

TEST_F(Doctor, NothingDestructiveIsAdvisedAboutNodesThatStillSendPackets) {
  flag('d', NodeFlag::kNoAddress);
  for (const char letter : {'b', 'c', 'd', 'e'}) {
    flag(letter, NodeFlag::kFail);
    health_.at(at(letter)).data_received = now_;
  }
  EXPECT_THAT(names(), testing::IsSupersetOf({"kMinority", "kFailedPrimary", "kAddressUnknown"}));
  for (const Diagnosis& finding : examined())
    EXPECT_THAT(finding.cure, Not(testing::ContainsRegex("TAKEOVER|FORCE|FORGET|cluster fix")));
}

TEST_F(Doctor, SlotsAreNotGivenAwayWhileAnUnheardNodeMayOwnThem) {
  share(kNoNode, 5461, 10922);
  health_.at(at('b')).hearsay = true;
  EXPECT_THAT(found(FindingId::kSlotsWithoutOwner).text, HasSubstr("10.0.0.2"));
  EXPECT_THAT(found(FindingId::kSlotsWithoutOwner).cure, Not(HasSubstr("--cluster fix")));
}

TEST_F(Doctor, AMinority) {
  flag('b', NodeFlag::kFail);
  flag('c', NodeFlag::kPfail);
  state_ = ClusterState::kFail;
  EXPECT_THAT(found(FindingId::kMinority).text,
              HasSubstr("only 1 of 3 primaries with slots are reachable, 2 are needed"));
  EXPECT_THAT(found(FindingId::kStateFail).text, HasSubstr("most primaries are unreachable"));
}

TEST_F(Doctor, AStateThatEndsByItself) {
  state_ = ClusterState::kFail;
  EXPECT_THAT(names(), testing::ElementsAre("kStateFail"));
  EXPECT_THAT(found(FindingId::kStateFail).cure, HasSubstr("resumes automatically"));
}

TEST_F(Doctor, HoldingBackAndNoLease) {
  holding_back_ = true;
  lease_end_ = now_ - 1ms;
  EXPECT_THAT(found(FindingId::kHoldingBack).text, HasSubstr("started without its data"));
  EXPECT_THAT(found(FindingId::kHoldingBack).cure,
              HasSubstr("redis-cli -h 10.0.0.4 -p 7000 CLUSTER FAILOVER TAKEOVER"));
  health_.at(at('d')).offset = {};
  EXPECT_THAT(found(FindingId::kHoldingBack).cure,
              HasSubstr("EMPTY once most primaries have been reachable for 14 s"));
  EXPECT_THAT(names(), testing::Not(testing::Contains("kNoWriteLease")))
      << "its writes are refused, and do not wait";
  holding_back_ = false;
  EXPECT_THAT(found(FindingId::kNoWriteLease).text, HasSubstr("writes to this primary are blocked"));
}

TEST_F(Doctor, AnIdThatIsTwoNodes) {
  twins_.push_back({id_of('b'), "10.0.0.2:7000", "10.0.0.9:7000", now_ - 10s});
  EXPECT_THAT(found(FindingId::kDuplicateId).text, HasSubstr("10.0.0.2:7000 and 10.0.0.9:7000"));
  EXPECT_THAT(found(FindingId::kDuplicateId).cure, HasSubstr("compare run_id"));
  EXPECT_THAT(found(FindingId::kDuplicateId).cure, Not(HasSubstr("delete")));
  now_ += 400s;
  for (auto& link : links_) link.out_created = now_ - 60s;
  EXPECT_THAT(names(), Not(testing::Contains("kDuplicateId"))) << "long ago";
}

TEST_F(Doctor, AClosedBusPortOfANodeThatIsHeard) {
  links_[at('c').value].out_is_up = false;
  health_.at(at('c')).ping_sent = now_ - 30s;
  const auto finding = found(FindingId::kBusPortClosed);
  EXPECT_THAT(finding.text,
              HasSubstr("sends packets, but connecting to its bus port 10.0.0.3:17000 has failed for 30 s"));
  EXPECT_THAT(finding.cure, testing::StartsWith("open TCP port 17000"));
  edit_address('c', {"node-c", 7000, 0, 17000});
  EXPECT_THAT(found(FindingId::kBusPortClosed).cure,
              testing::StartsWith("check that every node resolves the name (getent hosts node-c)"));
  health_.at(at('c')).ping_sent = now_ - 300ms;
  EXPECT_THAT(names(), IsEmpty()) << "a link that has only just broken";
}

TEST_F(Doctor, ANodeOnlyThisOneCannotReach) {
  links_[at('c').value] = {false, false, now_};
  health_.at(at('c')).ping_sent = health_.at(at('c')).data_received = now_ - 30s;
  flag('c', NodeFlag::kPfail);
  EXPECT_THAT(found(FindingId::kBusPortClosed).text,
              HasSubstr("the other primaries do not report the node as failing"));
}

TEST_F(Doctor, AClosedBusPortOfItsOwn) {
  for (auto& link : links_) link.in_exists = false;
  const auto finding = found(FindingId::kOwnBusPortClosed);
  EXPECT_THAT(finding.text,
              HasSubstr(
                  "5 members answer, but none has a connection to this node's bus port 10.0.0.1:17000"));
  for (auto& link : links_) link.out_created = now_ - 100ms;
  EXPECT_THAT(names(), IsEmpty()) << "it has only just joined";
}

TEST_F(Doctor, AMeetThatNobodyAnswered) {
  lost_handshakes_.push_back({{"10.0.0.9", 7000, 0, 17000}, false, now_ - 3s});
  const auto finding = found(FindingId::kUnansweredMeet);
  EXPECT_THAT(finding.text, HasSubstr("could not connect to bus port 17000"));
  EXPECT_THAT(finding.cure, HasSubstr("CLUSTER MEET 10.0.0.9 7000 17000"));
  lost_handshakes_[0].address.ip = "10.0.0.3";
  EXPECT_THAT(names(), IsEmpty()) << "a member is there by now";
}

TEST_F(Doctor, AnAddressNobodyKnows) {
  edit_address('f', {});
  flag('f', NodeFlag::kNoAddress);
  EXPECT_THAT(found(FindingId::kAddressUnknown).cure,
              HasSubstr("redis-cli --cluster call 10.0.0.1:7000 CLUSTER FORGET " + std::string(40, 'f')));
}

TEST_F(Doctor, AnnouncedAddresses) {
  edit_address('b', {"127.0.0.1", 7000, 0, 17000});
  EXPECT_THAT(found(FindingId::kLoopbackAnnounced).text,
              HasSubstr("127.0.0.1:7000 (bbbbbbbb) announce a loopback address"));
  edit_address('b', {"localhost", 7000, 0, 17000});
  EXPECT_THAT(names(), testing::Contains("kLoopbackAnnounced"));
  settings_.announce_ip = "redis.example";
  EXPECT_THAT(names(), testing::Not(testing::Contains("kAnnouncedNameIsNoAddress"))) << "others look it up";
  settings_.announce_ip = "redis-cluster-0.redis-cluster-headless.default.svc.cluster.local";
  EXPECT_THAT(found(FindingId::kAnnouncedNameIsNoAddress).cure, HasSubstr("cluster-announce-hostname"));
}

TEST_F(Doctor, ASilentNode) {
  flag('e', NodeFlag::kPfail);
  health_.at(at('e')).ping_sent = now_ - 3s;
  health_.at(at('e')).reports.push_back({at('b'), now_});
  health_.at(at('e')).reports.push_back({at('c'), now_ - 3600s});  // too old to count
  EXPECT_THAT(found(FindingId::kSuspected).text,
              HasSubstr("has not answered for 3 s; 1 other primaries also report this, and 2 must agree"));
}

TEST_F(Doctor, AReplicaWithoutItsPrimary) {
  topology_.edit(kSelf, [&](Node& node) {
    node.flags.clear(NodeFlag::kPrimary).set(NodeFlag::kReplica);
    node.primary = at('b');
  });
  share(at('b'), 0, 5460);
  data_ = {.offset = {1000}, .primary_link_up = false, .primary_silence = 90s};
  EXPECT_THAT(found(FindingId::kPrimaryLinkDown).text,
              HasSubstr("down for 90 s: its data is too old for automatic failover "
                        "(cluster-replica-validity-factor allows 32 s)"));
  // Votes cannot be had where most voters are away.
  topology_.edit(at('d'), [](Node& node) { node.flags.clear(NodeFlag::kReplica).set(NodeFlag::kPrimary); });
  share(at('d'), 0, 100);
  flag('b', NodeFlag::kFail);
  EXPECT_THAT(found(FindingId::kPrimaryLinkDown).cure, HasSubstr("10.0.0.1 -p 7000 CLUSTER FAILOVER FORCE"));
  flag('c', NodeFlag::kFail);
  EXPECT_THAT(found(FindingId::kPrimaryLinkDown).cure,
              HasSubstr("10.0.0.1 -p 7000 CLUSTER FAILOVER TAKEOVER"));
  topology_.edit(at('b'), [](Node& node) { node.flags.clear(NodeFlag::kFail); });
  topology_.edit(at('c'), [](Node& node) { node.flags.clear(NodeFlag::kFail); });
  data_.primary_silence = milliseconds::max();
  EXPECT_THAT(found(FindingId::kPrimaryLinkDown).text, HasSubstr("has not synced since"));
  EXPECT_THAT(found(FindingId::kPrimaryLinkDown).cure, HasSubstr("masterauth"));
  data_.awaits_full_sync = true;
  EXPECT_THAT(names(), Not(testing::Contains("kPrimaryLinkDown"))) << "a new replica is being given its data";
  // Its data comes, and cannot be taken.
  data_.sync_trouble =
      "the data set cannot be held here: key \"l\" is of type 1 (list), which is not supported";
  EXPECT_THAT(found(FindingId::kPrimaryLinkDown).text,
              HasSubstr("key \"l\" is of type 1 (list), which is not supported"));
  EXPECT_THAT(found(FindingId::kPrimaryLinkDown).cure, HasSubstr("fix the reported error"));
}

TEST_F(Doctor, AReplicaThatIsBehindForLong) {
  health_.at(at('b')).offset = {5000};
  health_.at(at('e')).offset = {4000};
  health_.at(at('e')).in_step_at = now_ - 20s;
  EXPECT_THAT(
      found(FindingId::kReplicaLags).text,
      HasSubstr(
          "replica 10.0.0.5:7000 (eeeeeeee) is behind its primary 10.0.0.2:7000 (bbbbbbbb): it lacks 1000 bytes, "
          "written up to 20 s ago"));
  EXPECT_THAT(found(FindingId::kReplicaLags).cure,
              HasSubstr("redis-cli -h 10.0.0.5 -p 7000 INFO replication"));
  health_.at(at('e')).in_step_at = now_ - 9s;
  EXPECT_THAT(names(), Not(testing::Contains("kReplicaLags")));
  health_.at(at('e')).in_step_at = now_ - 20s;
  health_.at(at('e')).offset = {5000};
  EXPECT_THAT(names(), Not(testing::Contains("kReplicaLags"))) << "nothing was written since";
}

TEST_F(Doctor, AReplicaWithoutALinkToThisPrimary) {
  data_.replicas_in_sync = 0;
  EXPECT_THAT(
      found(FindingId::kReplicasNotInSync).text,
      HasSubstr(
          "0 of 1 replicas of this primary are in sync, so new writes exist only on this node. Its replicas: 10.0.0.4:7000"));
  data_.replicas_in_sync = 1;
  EXPECT_THAT(names(), IsEmpty());
}

TEST_F(Doctor, ANodeThatWasKilledIsNoFirewall) {
  auto& link = links_[at('e').value];
  // The process is gone for 3 s: our link went with it, and the last packet had come just before.
  link = {.out_is_up = false, .in_exists = false, .out_created = now_ - 100ms, .out_lost = now_ - 3s};
  health_.at(at('e')).ping_sent = now_ - 3s;
  health_.at(at('e')).data_received = now_ - 3s;
  settings_.node_timeout = 5s;
  EXPECT_THAT(names(), Not(testing::Contains("kBusPortClosed")));
  // It speaks by its own link all the same.
  health_.at(at('e')).data_received = now_ - 1s;
  EXPECT_THAT(found(FindingId::kBusPortClosed).text, HasSubstr("10.0.0.5:7000 (eeeeeeee) sends packets"));
}

TEST_F(Doctor, WhomNobodyCouldCallFailedIsNoFirewall) {
  auto& link = links_[at('c').value];
  link = {.out_is_up = false, .in_exists = false, .out_created = now_ - 100ms, .out_lost = now_ - 60s};
  health_.at(at('c')).ping_sent = now_ - 60s;
  health_.at(at('c')).data_received = now_ - 60s;
  EXPECT_THAT(found(FindingId::kBusPortClosed).text,
              HasSubstr("the other primaries do not report the node as failing"));
  flag('b', NodeFlag::kFail);
  EXPECT_THAT(names(), Not(testing::Contains("kBusPortClosed"))) << "one primary of three is left";
}

TEST_F(Doctor, AMoveThatStandsStillElsewhere) {
  const std::vector<ShownSlot> leaving{{{5461}, false, id_of('c')}, {{5462}, false, id_of('c')}};
  const std::vector<ShownSlot> arriving{{{5462}, true, id_of('b')}, {{5463}, true, id_of('b')}};
  links_[at('b').value].open_slots = leaving;
  links_[at('b').value].open_since = now_ - 30s;
  links_[at('c').value].open_slots = arriving;
  links_[at('c').value].open_since = now_ - 9s;
  auto finding = found(FindingId::kOpenSlotsElsewhere);
  EXPECT_THAT(finding.text,
              HasSubstr(
                  "has been stalled for 30 s: 5461-5462 leaving 10.0.0.2:7000 (bbbbbbbb) for 10.0.0.3:7000"));
  EXPECT_THAT(finding.text, Not(HasSubstr("importing"))) << "it has just begun";
  links_[at('c').value].open_since = now_ - 10s;
  EXPECT_THAT(found(FindingId::kOpenSlotsElsewhere).text,
              HasSubstr("; 5463 importing at 10.0.0.3:7000 (cccccccc) from 10.0.0.2:7000"));
  EXPECT_THAT(found(FindingId::kOpenSlotsElsewhere).cure, HasSubstr("redis-cli --cluster fix 10.0.0.1:7000"));
}

TEST_F(Doctor, CountsBySeverity) {
  flag('b', NodeFlag::kFail);
  state_ = ClusterState::kFail;
  flag('f', NodeFlag::kFail);
  FindingCounts counts;
  for (const Diagnosis& finding : examined()) counts.add(finding.severity);
  EXPECT_EQ(counts.critical, 2u) << "kStateFail, kFailedPrimary";
  EXPECT_EQ(counts.warning, 1u) << "kNoReplica";
  EXPECT_EQ(counts.all, 4u) << "and kFailedNodeKnown";
}

TEST_F(Doctor, AReplicaWithoutData) {
  health_.at(at('d')).offset = {};
  EXPECT_THAT(found(FindingId::kReplicaWithoutData).text, HasSubstr("10.0.0.4:7000 (dddddddd)"));
  // The primary has just begun to write: what the replica has said of itself is from before.
  health_.at(at('d')).in_step_at = now_ - 3s;
  EXPECT_THAT(names(), Not(testing::Contains("kReplicaWithoutData")));
}

TEST_F(Doctor, OpenSlots) {
  for (const std::uint16_t s : {5, 6, 7}) topology_.set_migrating({s}, at('b'));
  topology_.set_importing({11000}, at('c'));
  const auto finding = found(FindingId::kOpenSlots);
  EXPECT_THAT(finding.text, HasSubstr("5-7 migrating to 10.0.0.2:7000"));
  EXPECT_THAT(finding.text, HasSubstr("11000 importing from 10.0.0.3:7000"));
  EXPECT_THAT(finding.cure, HasSubstr("redis-cli --cluster fix 10.0.0.1:7000"));
  EXPECT_THAT(finding.cure, HasSubstr("STABLE"));
}

TEST_F(Doctor, EqualEpochs) {
  topology_.edit(at('c'), [](Node& node) { node.config_epoch = {2}; });
  EXPECT_THAT(found(FindingId::kEqualEpochs).text, HasSubstr("have the same config epoch 2"));
  EXPECT_THAT(found(FindingId::kEqualEpochs).cure,
              HasSubstr("redis-cli -h 10.0.0.2 -p 7000 CLUSTER BUMPEPOCH"));
}

TEST_F(Doctor, AClusterWithSeedsGetsAReplicaWithoutAddNode) {
  topology_.remove(at('d'));
  settings_.wish.seeds = {{"10.0.0.1", 7000}};
  EXPECT_THAT(found(FindingId::kNoReplica).cure,
              HasSubstr("start an empty node with the same cluster-seeds"));
  settings_.wish.replicas = 0;
  EXPECT_THAT(found(FindingId::kNoReplica).cure, HasSubstr("--cluster add-node"));
}

TEST_F(Doctor, PrimariesWithoutAReplicaOfUse) {
  topology_.remove(at('d'));
  EXPECT_THAT(found(FindingId::kNoReplica).cure,
              HasSubstr("--cluster-slave --cluster-master-id " + std::string(40, 'a')));
  flag('e', NodeFlag::kNoFailover);
  std::string all;
  for (const auto& finding : examined()) all += finding.text + "\n";
  EXPECT_THAT(all, HasSubstr("no replica that could take over: 10.0.0.2:7000"));
}

TEST_F(Doctor, Hosts) {
  edit_address('e', {"10.0.0.2", 7001, 0, 17001});
  EXPECT_THAT(found(FindingId::kSameHost).text, HasSubstr("10.0.0.2:7000"));
  edit_address('b', {"10.0.0.3", 7005, 0, 17005});
  EXPECT_THAT(found(FindingId::kMajorityOnOneHost).text,
              HasSubstr("2 of 3 primaries with slots are on 10.0.0.3"));
}

TEST_F(Doctor, HostNamesAndZones) {
  const auto place = [&](std::string_view hosts, std::string_view zones) {
    for (std::size_t i = 0; i < hosts.size(); ++i) {
      Announcement& heard = health_.edit_announcement(at(static_cast<char>('a' + i)));
      heard.host = hosts.substr(i, 1);
      heard.zone = zones.substr(i, 1);
    }
  };
  place("uvwuyz", "112133");
  EXPECT_THAT(found(FindingId::kShardOnOneHost).text, HasSubstr("10.0.0.1:7000 (aaaaaaaa) on u"));
  EXPECT_THAT(found(FindingId::kMajorityOnOneHost).text, HasSubstr("are in 1; if that zone fails"));
  place("uuwxyz", "112122");
  EXPECT_THAT(found(FindingId::kShardInOneZone).text, HasSubstr("10.0.0.1:7000 (aaaaaaaa) in 1"));
  EXPECT_THAT(found(FindingId::kMajorityOnOneHost).text, HasSubstr("are on u; if that host fails"));
  for (const auto& finding : examined()) EXPECT_NE(finding.id, FindingId::kShardOnOneHost);
}

TEST_F(Doctor, ANatGatewayIsNoHost) {
  for (const char name : {'b', 'c'}) {
    health_.at(at(name)).answered_at = topology_.node(at(name)).address.ip;
    health_.at(at(name)).unverified_source = NodeHealth::UnverifiedSource{"10.0.0.254", {}};
    edit_address(name, {"10.0.0.254", 7000, 0, 17000});
  }
  for (const auto& finding : examined()) EXPECT_NE(finding.id, FindingId::kMajorityOnOneHost);
}

TEST_F(Doctor, TooFewPrimaries) {
  share(at('b'), 10923, 16383);
  EXPECT_THAT(found(FindingId::kTooFewPrimaries).text, HasSubstr("only two primaries"));
}

TEST_F(Doctor, FailedNodesStillKnown) {
  flag('f', NodeFlag::kFail);
  EXPECT_THAT(found(FindingId::kFailedNodeKnown).cure, HasSubstr("CLUSTER FORGET " + std::string(40, 'f')));
  flag('e', NodeFlag::kFail);
  for (const char letter : {'e', 'f'}) {
    EXPECT_THAT(found(FindingId::kFailedNodeKnown).cure,
                HasSubstr("CLUSTER FORGET " + std::string(40, letter)));
  }
}

TEST_F(Doctor, AVeryLowNodeTimeout) {
  settings_.node_timeout = 200ms;
  EXPECT_THAT(found(FindingId::kNodeTimeoutLow).cure, HasSubstr("CONFIG SET cluster-node-timeout 2000"));
}

TEST_F(Doctor, LongListsAreCut) {
  SlotBitmap slots;
  for (std::uint16_t s = 0; s < 40; s += 2) slots.set({s});
  EXPECT_EQ(describe_slots(slots), "0, 2, 4, 6, 8, 10 and 14 more");
}

}  // namespace
}  // namespace skein
