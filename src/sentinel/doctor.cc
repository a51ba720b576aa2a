#include <skein/sentinel/doctor.h>

#include <algorithm>

#include <fmt/format.h>

#include <skein/sentinel/promotion.h>

#include "parts/roles.h"

namespace skein::sentinel {

namespace {

std::string endpoint(const Address& address) { return fmt::format("{}:{}", address.host, address.port); }

std::string endpoints(const Shard::Members& members) {
  std::string text;
  for (const auto& one : members) text += (text.empty() ? "" : ", ") + endpoint(one->address);
  return text;
}

class ShardDoctor {
 public:
  ShardDoctor(const Shard& shard, const Periods& periods, MonoTime now)
      : shard_(shard), periods_(periods), now_(now) {}

  std::vector<Finding> run() {
    check_auth();
    check_commands();
    check_promotions();
    if (check_primary()) {
      check_sentinels();
      check_replicas();
    }
    std::stable_partition(findings_.begin(), findings_.end(),
                          [](const Finding& one) { return one.is_critical; });
    return std::move(findings_);
  }

 private:
  void add(FindingId id, bool is_critical, std::string text, std::string fix) {
    findings_.push_back({id, is_critical, shard_.name + ": " + std::move(text), std::move(fix)});
  }

  void check_auth() {
    Shard::Members refusing;
    for (const auto* members : {&shard_.replicas, &shard_.sentinels}) {
      for (const auto& one : *members) {
        if (!one->link->refusal.empty()) refusing.push_back(one);
      }
    }
    if (!shard_.primary->link->refusal.empty()) refusing.push_back(shard_.primary);
    for (const auto& one : refusing) {
      add(FindingId::kRefused, one == shard_.primary,
          fmt::format("{} is reachable but rejects this Sentinel: {}", endpoint(one->address),
                      one->link->refusal),
          one->is_server()
              ? fmt::format("run SENTINEL SET {} auth-pass <password>, and set auth-user for an ACL user",
                            shard_.name)
              : "run SENTINEL CONFIG SET sentinel-pass <the password of the Sentinels>");
    }
  }

  void check_commands() {
    for (const auto& [command, refusal] : shard_.refusals) {
      // Skip a rejected command if the operator has since changed its name with rename-command.
      if (refusal.sent_as != shard_.renamed(command)) continue;
      // Only these three commands are critical. If another command is rejected, a failover still works, but
      // may be unable to rewrite the server's configuration file or disconnect its clients.
      const bool is_needed = command == "SLAVEOF" || command == "INFO" || command == "PING";
      add(FindingId::kCommandRefused, is_needed, describe_refusal(command, refusal),
          advice_for_refusal(shard_, command, refusal));
    }
  }

  void check_promotions() {
    for (const auto& replica : shard_.replicas) {
      if (replica->conflict == Conflict::kDiverged) add_diverged(*replica);
      if (replica->conflict == Conflict::kHasAll) add_manual_promotion(*replica);
    }
  }

  void add_diverged(const Instance& replica) {
    const Instance& primary = *shard_.primary;
    const auto offset = [](const Instance& one) { return one.history ? one.history->end : 0; };
    const auto follow = [](const Instance& one, const Instance& other) {
      return fmt::format("`redis-cli -h {} -p {} REPLICAOF {} {}`", one.address.host, one.address.port,
                         other.address.host, other.address.port);
    };
    add(FindingId::kTwoPrimaries, true,
        fmt::format(
            "{} (offset {}) was promoted manually, and its data has diverged from {} (offset {}), which clients are still directed to",
            endpoint(replica.address), offset(replica), endpoint(primary.address), offset(primary)),
        fmt::format(
            "back up the data that only one of them has; then {} keeps the data of {}, or {} keeps the data of {}",
            follow(replica, primary), endpoint(primary.address), follow(primary, replica),
            endpoint(replica.address)));
  }

  void add_manual_promotion(const Instance& replica) {
    const std::string& refusal = shard_.demotion.refusal;
    add(FindingId::kPromotedByHand, true,
        fmt::format("{} was promoted manually, but clients are still directed to {}{}",
                    endpoint(replica.address), endpoint(shard_.primary->address),
                    refusal.empty() ? "" : ", which could not be demoted: " + refusal),
        fmt::format("run SENTINEL FAILOVER {} to direct clients to the promoted server", shard_.name));
  }

  // Reports a primary that is unresolvable, down or really a replica. Returns false if the monitored address
  // is wrong, which makes the checks of Sentinels and replicas pointless.
  bool check_primary() {
    const Instance& primary = *shard_.primary;
    const Address& address = primary.address;
    if (address.ip.empty()) {
      add(FindingId::kNoAddress, true, fmt::format("cannot resolve the hostname {}", address.host),
          fmt::format("run SENTINEL REMOVE {}, then SENTINEL MONITOR with the right name", shard_.name));
      return false;
    }
    if (!primary.is_down || shard_.in_failover()) return true;
    if (primary.role == Role::kReplica && find_successor(shard_) == nullptr) {
      add(FindingId::kIsReplica, true,
          fmt::format("{} is a replica of {}:{}", endpoint(address), primary.primary_host,
                      primary.primary_port),
          fmt::format("run SENTINEL REMOVE {}, then SENTINEL MONITOR {} with the address of its primary",
                      shard_.name, shard_.name));
      return false;
    }
    if (primary.link->refusal.empty()) {
      add(FindingId::kPrimaryDown, true,
          fmt::format("{} is down, and no replica has been promoted", endpoint(address)),
          fmt::format(
              "fix the findings below; the failover is retried automatically. Only after checking on its host that the primary is stopped: SENTINEL FAILOVER {}, which loses the writes that the promoted replica lacks",
              shard_.name));
    }
    return true;
  }

  void check_sentinels() {
    const std::size_t all = shard_.voters();
    const std::size_t needed = shard_.votes_needed();
    Shard::Members silent;
    for (const auto& other : shard_.sentinels) {
      if (!other->is_down) continue;
      silent.push_back(other);
      // Report a Sentinel whose hello messages still arrive through the servers, although it is unreachable
      // at the address that it announces.
      if (!other->link->refusal.empty() || now_ - other->hello_heard > 3 * periods_.publish) continue;
      add(FindingId::kSentinelUnreachable, false,
          fmt::format("a Sentinel announces the address {}, but is unreachable there",
                      endpoint(other->address)),
          "run SENTINEL CONFIG SET announce-ip <reachable address> on that Sentinel, and open its port");
    }
    const std::size_t usable = all - silent.size();
    if (shard_.settings.quorum > all) {
      // Do not report the quorum as too large before the Sentinels have had time to discover each other.
      if (!knows_primary()) return;
      add(FindingId::kQuorumTooLarge, true,
          fmt::format("the quorum is {}, but only {} Sentinels are known", shard_.settings.quorum, all),
          all < 3 ? "add Sentinels: run three, on machines that fail independently"
                  : fmt::format("run SENTINEL SET {} quorum {} on each Sentinel, or add Sentinels",
                                shard_.name, all / 2 + 1));
    } else if (usable < needed) {
      // Do not suggest SENTINEL RESET while the primary is down: it also forgets the replicas, which can only
      // be rediscovered through the primary.
      add(FindingId::kTooFewUsable, true,
          fmt::format("{} of {} Sentinels are usable, but a failover needs {}. Not responding: {}", usable,
                      all, needed, endpoints(silent)),
          shard_.primary->is_down
              ? fmt::format(
                    "start the others or fix the network: the primary may still be serving on their side of a partition. "
                    "Only after checking on its host that it is stopped: SENTINEL FAILOVER {} on one Sentinel, which loses the writes that the promoted replica lacks",
                    shard_.name)
              : fmt::format(
                    "start the others or fix the network. Only after checking on their hosts that they are gone for good, because both sides of a partition could fail over afterwards: SENTINEL RESET {} on one Sentinel at a time",
                    shard_.name));
    } else if (!silent.empty()) {
      add(FindingId::kSentinelDown, false, "Sentinels are not responding: " + endpoints(silent),
          fmt::format(
              "start them; if they are gone for good, run SENTINEL RESET {} on one Sentinel at a time, while the primary is up",
              shard_.name));
    } else if (all < 3 && knows_primary()) {
      add(FindingId::kTooFewSentinels, false,
          fmt::format("only {} Sentinel(s) monitor this primary, so losing one prevents a failover", all),
          "run three Sentinels, on machines that fail independently");
    }
  }

  [[nodiscard]] bool knows_primary() const {
    return shard_.primary->info_at && !shard_.primary->is_down &&
           now_ - shard_.primary->link->requests.since > 5 * periods_.publish;
  }

  void check_replicas() {
    Shard::Members down;
    Shard::Members cut_off;
    bool has_candidate = false;
    bool has_diverged = false;  // If true, add_diverged() has already reported the problem.
    for (const auto& replica : shard_.replicas) {
      const Eligibility fitness = check_replica(*replica, periods_, now_);
      has_candidate = has_candidate || fitness == Eligibility::kEligible;
      has_diverged = has_diverged || replica->conflict == Conflict::kDiverged;
      if (replica->membership.verdict == MembershipVerdict::kUnrelated) {
        add(FindingId::kUnrelatedServer, false, describe_unrelated(*replica), advice_for_unrelated(*replica));
      } else if (replica->is_down) {
        down.push_back(replica);
      } else if (!shard_.primary->is_down && replica->unlinked_for() > shard_.settings.down_after) {
        cut_off.push_back(replica);
      } else if (is_flaw(replica->obstacle) && replica->priority != 0) {
        add(FindingId::kCannotTakeOver, false, describe_flaw(endpoint(replica->address), replica->obstacle),
            std::string(describe(replica->obstacle).fix));
      }
    }
    if (shard_.replicas.empty()) {
      add(FindingId::kNoReplica, false, "the primary has no replica, so a failover is impossible",
          "add a replica by running REPLICAOF on another server, which discards the data there");
      return;
    }
    const std::string reasons = describe_replicas(shard_, periods_, now_);
    if (const auto until = data_wait_deadline(shard_, periods_, now_)) {
      add(FindingId::kDataAwaited, true,
          fmt::format(
              "the failover is delayed because no eligible replica has the data of {}; unless that primary returns within {} s, a replica is promoted without the data: {}",
              endpoint(shard_.primary->address), std::chrono::ceil<seconds>(*until - now_).count(), reasons),
          fmt::format(
              "start the primary; SENTINEL FAILOVER {} skips the wait, but the data is then lost unless the primary's RDB file or AOF has it",
              shard_.name));
    } else if (!has_candidate && !has_diverged) {
      add(FindingId::kNoHeir, shard_.primary->is_down, "no replica can be promoted; " + reasons,
          "start the replicas; run CONFIG SET replica-priority 100 on those with priority 0");
    } else if (!down.empty()) {
      add(FindingId::kReplicaDown, false, "replicas are not responding: " + endpoints(down), "start them");
    }
    if (!cut_off.empty()) {
      add(FindingId::kReplicaCutOff, false,
          "replicas are disconnected from the primary: " + endpoints(cut_off),
          "check the logs of these replicas; masterauth may be missing");
    }
  }

  const Shard& shard_;
  const Periods& periods_;
  const MonoTime now_;
  std::vector<Finding> findings_;
};

}  // namespace

std::vector<Finding> examine(const LocalProblems& own, bool in_tilt) {
  std::vector<Finding> findings;
  const std::string fix =
      "make the configuration file and its directory writable, then run SENTINEL FLUSHCONFIG";
  if (!own.storage.empty() && own.kept_in.empty()) {
    findings.push_back({FindingId::kNothingSaved, true,
                        "this Sentinel cannot save its votes and state to disk: " + own.storage, fix});
  } else if (!own.storage.empty()) {
    findings.push_back(
        {FindingId::kConfigurationNotWritten, false,
         fmt::format("the configuration file cannot be written ({}), so the state is saved in {}",
                     own.storage, own.kept_in),
         fix});
  }
  if (!own.duplicate.empty()) {
    findings.push_back(
        {FindingId::kSameId, true,
         fmt::format("the Sentinel at {} has the same ID, so the two count as one", own.duplicate),
         "stop that Sentinel, delete `sentinel myid` from its configuration, and start it"});
  }
  if (in_tilt) {
    findings.push_back({FindingId::kTilt, true,
                        "this Sentinel stalled and is in TILT mode, so it starts no failover for 30 s",
                        "wait for TILT to end; if it recurs, check whether the machine is overloaded"});
  }
  return findings;
}

std::vector<Finding> examine(const Shard& shard, const Periods& periods, MonoTime now) {
  return ShardDoctor(shard, periods, now).run();
}

}  // namespace skein::sentinel
