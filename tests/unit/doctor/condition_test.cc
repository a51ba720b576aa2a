#include <skein/doctor/condition.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <iterator>

namespace skein {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

// A node with one thing wrong, and the findings that tells of it.
struct Sick {
  std::string finding;
  std::function<void(NodeCondition&)> spoil;
};

const std::vector<Sick>& all_that_is_known() {
  static const std::vector<Sick> kSickCases = {
      {"kDiskFull", [](NodeCondition& node) { node.is_disk_full = true; }},
      {"kLoginRejected",
       [](NodeCondition& node) {
         node.in_cluster = true;
         node.lost_primary.emplace(NodeCondition::LostPrimary{}).rejection = LinkRejection::kPermission;
       }},
      {"kAppendOnlyFails", [](NodeCondition& node) { node.aof_error = "No space left on device"; }},
      {"kSnapshotsFail",
       [](NodeCondition& node) { node.last_snapshot_failed = node.refuses_for_snapshots = true; }},
      {"kRestoreUnfinished", [](NodeCondition& node) { node.restore_marker = "skein:restore-in-progress"; }},
      {"kSnapshotLacksMemory",
       [](NodeCondition& node) { node.snapshot_shortage = SnapshotShortage::kCancelled; }},
      {"kSnapshotUsedMemory", [](NodeCondition& node) { node.large_snapshot = {200 << 20, 1000 << 20}; }},
      {"kLastSnapshotFailed", [](NodeCondition& node) { node.last_snapshot_failed = true; }},
      {"kNewerDataDiscarded",
       [](NodeCondition& node) { node.discarded = {{3, "dump.rdb.kept-20261223-101500", ""}}; }},
      {"kTailDiscarded", [](NodeCondition& node) { node.discarded_tail = {{3, "", "disk space is short"}}; }},
      {"kKeptCopyUnwritten", [](NodeCondition& node) { node.kept_copy_error = "the disk is full"; }},
      {"kKeptCopies",
       [](NodeCondition& node) { node.kept_copies = {"/data/dump.rdb.kept-20261223-101500"}; }},
      {"kMemoryFragmented", [](NodeCondition& node) { node.fragmentation = {1000, 900}; }},
      {"kIoThreadsCapped", [](NodeCondition& node) { node.capped_io_threads = {8, 2}; }},
      {"kMemoryFull", [](NodeCondition& node) { node.memory_shortage = {100, 90, "noeviction"}; }},
      {"kClusterStateUnsaved", [](NodeCondition& node) { node.cluster_state_unsaved = true; }},
      {"kFullOfClients", [](NodeCondition& node) { node.max_clients = 100; }},
      {"kOtherHostsRefused", [](NodeCondition& node) { node.protected_mode_refusals = 3; }},
      {"kRequirepassIdle", [](NodeCondition& node) { node.is_requirepass_unused = true; }},
      {"kLoading", [](NodeCondition& node) { node.loading_percent = 40; }},
      {"kPaused", [](NodeCondition& node) { node.pause.emplace(NodeCondition::Pause{}); }},
      {"kSlowScript",
       [](NodeCondition& node) {
         node.script.emplace(NodeCondition::Script{.kill_command = "SCRIPT KILL", .refuses = true});
       }},
      {"kReplicaLacksModule",
       [](NodeCondition& node) { node.lacked_module = {"Bloom filters", "10.0.0.2:6379"}; }},
      {"kOldestPeerLowered",
       [](NodeCondition& node) { node.lowered_peer.emplace(NodeCondition::LoweredPeer{}); }},
      {"kFailingOver", [](NodeCondition& node) { node.is_failing_over = true; }},
      {"kEnding", [](NodeCondition& node) { node.shutdown_in = 9s; }},
      {"kEndRefused", [](NodeCondition& node) { node.shutdown_refused_ago = 9s; }},
      {"kTooFewReplicas", [](NodeCondition& node) { node.replicas_wanted = 2; }},
      {"kResigned", [](NodeCondition& node) { node.resigned_for = milliseconds{5}; }},
      {"kPrimaryLinkDown",
       [](NodeCondition& node) { node.lost_primary.emplace(NodeCondition::LostPrimary{}); }},
      {"kStreamPaused", [](NodeCondition& node) { node.stream_paused_for = 3s; }},
      {"kWritersThrottled", [](NodeCondition& node) { node.throttling_lag = milliseconds{150}; }},
      {"kWritesLacking", [](NodeCondition& node) { node.lacking_writes = 1; }},
      {"kReplicasNotInSync", [](NodeCondition& node) { node.replicas = 2; }},
      {"kCertificateInvalid", [](NodeCondition& node) { node.certificates = {{"a", -9s, -1s}}; }},
      {"kCertificateInvalid", [](NodeCondition& node) { node.certificates = {{"a", 9s, 99s}}; }},
      {"kCertificateEnds", [](NodeCondition& node) { node.certificates = {{"a", -21h, 3h}}; }},
      {"kCertificateCannotCall", [](NodeCondition& node) { node.server_only_certificate = "a"; }},
      {"kCertificatesNotTaken", [](NodeCondition& node) { node.tls_reload_error = "cut off"; }},
      {"kShutOut", [](NodeCondition& node) { node.refused_links = {{"a:1", "why"}}; }},
      {"kCallRefused",
       [](NodeCondition& node) {
         node.refused_links = {{"a:1", "why"}};
         node.other_members = 2;
       }},
      {"kPlainBusAccepted", [](NodeCondition& node) { node.plain_bus.emplace(NodeCondition::PlainBus{}); }},
      {"kSecretNotShared",
       [](NodeCondition& node) {
         node.bus_secret = {.is_required = true, .members = {{.name = "a", .signs = true}}};
       }},
      {"kSecretNotRequired",
       [](NodeCondition& node) { node.bus_secret.emplace(NodeCondition::BusSecret{}); }},
      {"kSecretInRotation",
       [](NodeCondition& node) { node.bus_secret = {.is_required = true, .has_second = true}; }},
      {"kOpenBus", [](NodeCondition& node) { node.open_bus = NodeCondition::OpenBus{}; }},
      {"kNoAof", [](NodeCondition& node) { node.safeguards.is_synchronous = true; }},
      // In a cluster the member tells of the link.
      {"kStaleReadsRefused",
       [](NodeCondition& node) {
         node.in_cluster = true;
         node.lost_primary.emplace(NodeCondition::LostPrimary{}).refuses_reads = true;
       }},
  };
  return kSickCases;
}

std::vector<std::string> names(const NodeCondition& node) {
  std::vector<std::string> names;
  for (const Diagnosis& finding : examine(node)) names.emplace_back(finding.name());
  return names;
}

TEST(NodeCondition, AHealthyNodeHasNoFindings) {
  EXPECT_THAT(examine(NodeCondition{}), IsEmpty());
  EXPECT_THAT(format_report(NodeCondition{.port = 7000}), HasSubstr("Nothing is wrong"));
}

TEST(NodeCondition, AFullDiskTellsWhatAKillWouldLose) {
  NodeCondition node{.aof_error = "No space left on device"};
  EXPECT_THAT(format_report(node), Not(HasSubstr("it lacks")));
  node.aof_unwritten_bytes = 2041;
  EXPECT_THAT(format_report(node), HasSubstr("it lacks 2041 bytes of acknowledged writes"));
}

TEST(NodeCondition, WhatIsWrongIsOneFindingWithItsCure) {
  for (const Sick& sick : all_that_is_known()) {
    NodeCondition node;
    sick.spoil(node);
    EXPECT_THAT(names(node), ElementsAre(sick.finding));
    for (const Diagnosis& finding : examine(node)) {
      EXPECT_FALSE(finding.text.empty()) << sick.finding;
      EXPECT_FALSE(finding.cure.empty()) << sick.finding;
    }
  }
}

TEST(NodeCondition, OnlyTheCopyOfAPlacedFileIsAWarningByItself) {
  EXPECT_THAT(names({.kept_copies = {"dump.rdb.kept-20261223-101500-tail"}}), ElementsAre("kKeptCopies"));
  EXPECT_THAT(names({.kept_copies = {"dump.rdb.kept-20261223-101500-placed"}}),
              ElementsAre("kRestoreOverridden", "kKeptCopies"));
}

TEST(NodeCondition, ACopyUnderWayIsNoFindingUnlessOneWasInVain) {
  NodeCondition node;
  node.is_replica = true;
  node.lost_primary.emplace(NodeCondition::LostPrimary{}).is_copying = true;
  EXPECT_THAT(examine(node), IsEmpty());
  node.lost_primary->trouble = "a module's data";
  EXPECT_THAT(names(node), ElementsAre("kPrimaryLinkDown"));
}

TEST(NodeCondition, WhereRoomIsLackingCopiesThatTakeSomeAreNamed) {
  NodeCondition node{.aof_error = "No space left on device"};
  EXPECT_THAT(examine(node).front().cure, Not(HasSubstr("kKeptCopies")));
  node.kept_copies = {"/data/dump.rdb.kept-20261223-101500"};
  EXPECT_THAT(examine(node).front().cure, HasSubstr("kKeptCopies"));
}

}  // namespace
}  // namespace skein
