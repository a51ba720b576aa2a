#include <skein/sentinel/doctor.h>

#include <algorithm>

#include <fmt/format.h>

#include <skein/sentinel/promotion.h>

#include "parts/roles.h"

namespace skein::sentinel {

namespace {

std::string place(const Address& address) { return fmt::format("{}:{}", address.host, address.port); }

std::string places(const Shard::Members& members) {
  std::string text;
  for (const auto& one : members) text += (text.empty() ? "" : ", ") + place(one->address);
  return text;
}

class Examination {
 public:
  Examination(const Shard& shard, const Periods& periods, MonoTime now)
      : shard_(shard), periods_(periods), now_(now) {}

  std::vector<Finding> run() {
    look_for_refusals();
    look_for_refused_commands();
    look_at_promotions_by_hand();
    if (look_at_primary()) {
      look_at_sentinels();
      look_at_replicas();
    }
    std::stable_partition(findings_.begin(), findings_.end(),
                          [](const Finding& one) { return one.is_critical; });
    return std::move(findings_);
  }

 private:
  void add(std::string_view name, bool is_critical, std::string text, std::string cure) {
    findings_.push_back({name, is_critical, shard_.name + ": " + std::move(text), std::move(cure)});
  }

  void look_for_refusals() {
    Shard::Members refusing;
    for (const auto* members : {&shard_.replicas, &shard_.sentinels}) {
      for (const auto& one : *members) {
        if (!one->link->refusal.empty()) refusing.push_back(one);
      }
    }
    if (!shard_.primary->link->refusal.empty()) refusing.push_back(shard_.primary);
    for (const auto& one : refusing) {
      add("kRefused", one == shard_.primary,
          fmt::format("{} answers, and refuses this Sentinel: {}", place(one->address), one->link->refusal),
          one->is_server()
              ? fmt::format("SENTINEL SET {} auth-pass <its password>, and auth-user where it has users",
                            shard_.name)
              : "SENTINEL CONFIG SET sentinel-pass <the password of the Sentinels>");
    }
  }

  void look_for_refused_commands() {
    for (const auto& [command, refusal] : shard_.refusals) {
      if (refusal.sent_as != shard_.name_there(command)) continue;  // it has been told since
      // Without the others a failover leaves a file as it was, or clients connected.
      const bool is_needed = command == "SLAVEOF" || command == "INFO" || command == "PING";
      add("kCommandRefused", is_needed, describe_refusal(command, refusal),
          cure_refusal(shard_, command, refusal));
    }
  }

  void look_at_promotions_by_hand() {
    for (const auto& replica : shard_.replicas) {
      if (replica->rivalry == Rivalry::kBothWrote) add_undecided(*replica);
      if (replica->rivalry == Rivalry::kHasAll) add_promoted_by_hand(*replica);
    }
  }

  void add_undecided(const Instance& replica) {
    const Instance& primary = *shard_.primary;
    const auto offset = [](const Instance& one) { return one.history ? one.history->end : 0; };
    const auto follow = [](const Instance& one, const Instance& other) {
      return fmt::format("`redis-cli -h {} -p {} REPLICAOF {} {}`", one.address.host, one.address.port,
                         other.address.host, other.address.port);
    };
    add("kTwoPrimaries", true,
        fmt::format(
            "{} (offset {}) was promoted by hand, and {} (offset {}), which clients are told, has been "
            "written to as well",
            place(replica.address), offset(replica), place(primary.address), offset(primary)),
        fmt::format("save what only one of them has; then {} keeps the data of {}, or {} those of {}",
                    follow(replica, primary), place(primary.address), follow(primary, replica),
                    place(replica.address)));
  }

  void add_promoted_by_hand(const Instance& replica) {
    const std::string& refusal = shard_.handback.refusal;
    add("kPromotedByHand", true,
        fmt::format("{} was promoted by hand, and clients are still told {}{}", place(replica.address),
                    place(shard_.primary->address),
                    refusal.empty() ? "" : ", which was not made a replica: " + refusal),
        fmt::format("SENTINEL FAILOVER {} leads them there", shard_.name));
  }

  // False where nothing else is worth a word.
  bool look_at_primary() {
    const Instance& primary = *shard_.primary;
    const Address& address = primary.address;
    if (address.ip.empty()) {
      add("kNoAddress", true, fmt::format("the name {} has no address here", address.host),
          fmt::format("SENTINEL REMOVE {}, then SENTINEL MONITOR with the right one", shard_.name));
      return false;
    }
    if (!primary.is_down || shard_.fails_over()) return true;
    if (primary.role == Role::kReplica && find_successor(shard_) == nullptr) {
      add("kIsReplica", true,
          fmt::format("{} is a replica of {}:{}", place(address), primary.primary_host, primary.primary_port),
          fmt::format("SENTINEL REMOVE {}, then SENTINEL MONITOR {} with the address of its primary",
                      shard_.name, shard_.name));
      return false;
    }
    if (primary.link->refusal.empty()) {
      add("kPrimaryDown", true, fmt::format("{} is down, and nobody has taken over", place(address)),
          fmt::format(
              "what the findings below say; the failover is retried automatically. Only after checking on its host that "
              "the primary is stopped: SENTINEL FAILOVER {}, which loses the writes that the promoted replica lacks",
              shard_.name));
    }
    return true;
  }

  void look_at_sentinels() {
    const std::size_t all = shard_.voters();
    const std::size_t needed = shard_.votes_needed();
    Shard::Members silent;
    for (const auto& other : shard_.sentinels) {
      if (!other->is_down) continue;
      silent.push_back(other);
      // The other Sentinel's hellos come through the servers, but nobody reaches it at the address it
      // announces.
      if (!other->link->refusal.empty() || now_ - other->hello_heard > 3 * periods_.publish) continue;
      add("kSentinelUnreachable", false,
          fmt::format("a Sentinel says it is at {}, where nobody answers", place(other->address)),
          "there: SENTINEL CONFIG SET announce-ip <an address others reach>, and the port open");
    }
    const std::size_t usable = all - silent.size();
    if (shard_.settings.quorum > all) {
      // Sentinels need some time to find each other.
      if (!knows_primary()) return;
      add("kQuorumTooLarge", true,
          fmt::format("the quorum is {}, and {} Sentinels are known", shard_.settings.quorum, all),
          all < 3 ? "more Sentinels: three, on machines that do not fail together"
                  : fmt::format("SENTINEL SET {} quorum {} at each, or more Sentinels", shard_.name,
                                all / 2 + 1));
    } else if (usable < needed) {
      // A Sentinel that is reset forgets the replicas, too, and learns them from the primary alone.
      add("kTooFewUsable", true,
          fmt::format("{} of {} Sentinels can be used, and a failover takes {}: {} does not answer", usable,
                      all, needed, places(silent)),
          shard_.primary->is_down
              ? fmt::format(
                    "start the others or fix the network: the primary may still be serving on their side of a partition. "
                    "Only after checking on its host that it is stopped: SENTINEL FAILOVER {}",
                    shard_.name)
              : fmt::format(
                    "start the others or fix the network. Only after checking on their hosts that they are gone for good, "
                    "because both sides of a partition could fail over afterwards: SENTINEL RESET {} at one Sentinel after the other",
                    shard_.name));
    } else if (!silent.empty()) {
      add("kSentinelDown", false, "Sentinels do not answer: " + places(silent),
          fmt::format(
              "start them; if they are gone for good, SENTINEL RESET {} at one Sentinel after the other, while the "
              "primary is up",
              shard_.name));
    } else if (all < 3 && knows_primary()) {
      add("kTooFewSentinels", false,
          fmt::format("{} of them watch it: without one there is no majority", all),
          "three, on machines that do not fail together");
    }
  }

  [[nodiscard]] bool knows_primary() const {
    return shard_.primary->info_at && !shard_.primary->is_down &&
           now_ - shard_.primary->link->requests.since > 5 * periods_.publish;
  }

  void look_at_replicas() {
    Shard::Members down;
    Shard::Members cut_off;
    bool has_heir = false;
    bool is_undecided = false;  // add_undecided has said so, with the cure
    for (const auto& replica : shard_.replicas) {
      const Fitness fitness = judge_fitness(*replica, periods_, now_);
      has_heir = has_heir || fitness == Fitness::kFit;
      is_undecided = is_undecided || replica->rivalry == Rivalry::kBothWrote;
      if (replica->membership.verdict == MembershipVerdict::kUnrelated) {
        add("kUnrelatedServer", false, describe_unrelated(*replica), advice_for_unrelated(*replica));
      } else if (replica->is_down) {
        down.push_back(replica);
      } else if (!shard_.primary->is_down && replica->link_down > shard_.settings.down_after) {
        cut_off.push_back(replica);
      }
    }
    if (shard_.replicas.empty()) {
      add("kNoReplica", false, "it has no replica that could take over",
          "REPLICAOF at a server that is to be one");
      return;
    }
    const std::string reasons = reasons_against(shard_, periods_, now_);
    if (const auto until = data_awaited_until(shard_, periods_, now_)) {
      add("kDataAwaited", true,
          fmt::format(
              "the replicas that could take over have not got the data of {}; it has another {} s to come "
              "back with them, then one takes over without: {}",
              place(shard_.primary->address), std::chrono::ceil<seconds>(*until - now_).count(), reasons),
          fmt::format(
              "start it; SENTINEL FAILOVER {} does not wait for it, and the data are gone unless its files "
              "have them",
              shard_.name));
    } else if (!has_heir && !is_undecided) {
      add("kNoHeir", shard_.primary->is_down, "none of its replicas could take over; " + reasons,
          "start them; CONFIG SET replica-priority 100 where it is 0");
    } else if (!down.empty()) {
      add("kReplicaDown", false, "replicas do not answer: " + places(down), "start them");
    }
    if (!cut_off.empty()) {
      add("kReplicaCutOff", false, "replicas get nothing from the primary: " + places(cut_off),
          "their logs say why; masterauth may be missing");
    }
  }

  const Shard& shard_;
  const Periods& periods_;
  const MonoTime now_;
  std::vector<Finding> findings_;
};

}  // namespace

std::vector<Finding> examine(const OwnTrouble& own, bool tilts) {
  std::vector<Finding> findings;
  const std::string cure = "let this Sentinel write the file and its folder, then SENTINEL FLUSHCONFIG";
  if (!own.storage.empty() && own.kept_in.empty()) {
    findings.push_back({"kNothingSaved", true,
                        "its votes and what it learns are nowhere on the disk: " + own.storage, cure});
  } else if (!own.storage.empty()) {
    findings.push_back({"kConfigurationNotWritten", false,
                        fmt::format("the configuration file cannot be written ({}): {} has what is learnt",
                                    own.storage, own.kept_in),
                        cure});
  }
  if (!own.twin.empty()) {
    findings.push_back({"kSameId", true,
                        fmt::format("the Sentinel at {} has the same id: the two count as one", own.twin),
                        "there: stop it, delete the line `sentinel myid` from its file, start it"});
  }
  if (tilts) {
    findings.push_back(
        {"kTilt", true, "this machine stood still, and nothing is judged for half a minute",
         "nothing to do, unless it happens again: then the machine has too little time for its processes"});
  }
  return findings;
}

std::vector<Finding> examine(const Shard& shard, const Periods& periods, MonoTime now) {
  return Examination(shard, periods, now).run();
}

}  // namespace skein::sentinel
