// A primary that starts without its data makes room for a replica that has them, instead of wiping it.
//
//   silent --- its slots have another owner -----------------------> over: it follows that one
//     |    --- every replica was heard and none has data ----------> over: it serves
//     |    --- for 2 T + 10 s no replica with data has answered,
//     |        and a majority of voters has ----------------------> over: it serves, and tells the price
//     |
//     +--- nobody can be elected without it: too few other voters answer for T, or no replica with data does
//     |    for 3 s, or nobody was elected within 2 T + 10 s
//     +--- the replicas with data are Skeins, which take an offer: all were heard and T is above 3 s, or
//          nobody was elected within T + 3 s
//                |
//                v
//            offering --- the same three ends, or it has copied the data from a replica ---> over: it serves
//
// Silent, because whatever it said would keep it alive in the others' eyes, and a primary that is alive is
// not failed over. Where several primaries have lost their data at once that leaves too few voters for any
// election. So it speaks again, as a member that serves nothing: its vote counts, its own replicas are told
// to keep what they have, and once it holds its lease (nobody has replaced it then) it offers its place to
// the one that is furthest. Where settings forbid all of them to take it, it copies the data from that one.
// No time ends that while a replica with data answers.
#pragma once

#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/cluster/bus/packet.h>
#include <skein/cluster/topology/topology.h>

namespace skein {

enum class CautionVerdict {
  kHoldBack,       // a replica has data, or has not been heard
  kSpeakAgain,     // nobody can elect a replica without this node, or not soon
  kReplaced,       // no slot is this node's any more
  kNobodyHasData,  // its replicas were heard: there is nothing to lose
  kCopied,         // it has the data of a replica that may not stand
  kTimeIsOver      // serves although a replica that nobody hears may have the data
};
[[nodiscard]] std::string_view name_of(CautionVerdict verdict);

// One who followed this node when it was last saved, or was replaced by it shortly before, as it is known
// now.
struct FormerReplica {
  NodeIndex index = kNoNode;
  bool was_heard = false;     // since the start
  bool answers = false;       // and lately
  bool still_follows = true;  // this node
  bool may_stand = true;      // cluster-replica-no-failover is off
  bool takes_offers = false;  // by the bus: it is a Skein
  // The replica is, or follows, a primary whose claim was heard and stands. With a claim of lost slots, or
  // behind another replica, it may be about to follow this node.
  bool has_left = false;
  ReplOffset offset;             // as it says
  std::optional<HeldData> held;  // from those that know how to tell it
  int refusals = 0;              // so often it was offered the place and did not stand
};
// Whether it answers and has data that this node would overwrite.
[[nodiscard]] bool has_data(const FormerReplica& replica);

// The replica that is furthest: data that has come from the shard's primary before data found on a disk, then
// by offset and number of keys. One that would not stand when it was asked comes after the others, and then
// those that may not. None: nobody with a whole data set answers.
[[nodiscard]] const FormerReplica* choose_heir(std::span<const FormerReplica> known);

class CautiousStart {
 public:
  // How much longer than twice the node timeout: for FAIL to spread and an election to be won.
  static constexpr seconds kElectionTime{10};
  // By then the replicas that run were heard. Where none with data is there nobody can be elected, and two
  // that are silent would wait for each other.
  static constexpr milliseconds kHeirsAppear{3000};
  [[nodiscard]] static milliseconds longest_wait(milliseconds node_timeout) {
    return 2 * node_timeout + kElectionTime;
  }

  struct Situation {
    bool has_place = true;     // it owns slots, or is being given its first
    bool has_majority = true;  // of voters in reach, this node counted
    bool has_electors = true;  // they are a majority without this node, and a replica may stand
    bool has_copied = false;   // all that a replica has
    MonoTime now{};
    milliseconds node_timeout{0};
  };

  // `replicas`: those whom nodes.conf names.
  void begin(std::vector<NodeId> replicas, MonoTime now);
  void speak_again() { is_silent_ = false; }
  // Excludes a time in which this process did not run from the wait for the replicas.
  void on_stall(nanoseconds length) { hopeless_since_ += length; }
  void end() { begun_.reset(); }
  [[nodiscard]] bool is_holding_back() const { return begun_.has_value(); }
  [[nodiscard]] bool is_silent() const { return begun_.has_value() && is_silent_; }
  [[nodiscard]] const std::vector<NodeId>& replicas() const { return replicas_; }
  [[nodiscard]] MonoTime begun_at() const { return *begun_; }

  // While holding back, at each tick at least. `known`: of `replicas`, those that were not forgotten since.
  CautionVerdict judge(const Situation& situation, std::span<const FormerReplica> known);

 private:
  [[nodiscard]] static milliseconds longest_silence(const Situation& situation,
                                                    std::span<const FormerReplica> known);

  std::optional<MonoTime> begun_;
  bool is_silent_ = true;
  // Since when a majority has been there and no replica with data.
  MonoTime hopeless_since_{};
  std::vector<NodeId> replicas_;
};

}  // namespace skein
