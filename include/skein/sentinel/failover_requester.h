// Runs in a primary that is shutting down, and asks one of its Sentinels for a failover. The requests are:
//
//   1. AUTH, if the primary has a password.
//   2. SENTINEL MASTER, to check that the Sentinel regards this node as the primary.
//   3. SENTINEL CKQUORUM, to check that it can reach a majority.
//   4. SENTINEL SLAVES, to check that every replica that it could promote has caught up.
//   5. SENTINEL FAILOVER.
//   6. GET-MASTER-ADDR-BY-NAME and MASTER in turn, until the primary changes or the failover aborts.
//
// Step 3 matters because SENTINEL FAILOVER needs no votes: a Sentinel in a minority partition could override
// the majority's failover with its own epoch. Skein and Redis Sentinels both support all of these requests.
//
// If the Sentinel already counts this node as down, the primary polls SENTINEL MASTER after step 3 until a
// quorum of Sentinels agrees. Logs and notification scripts then see +sdown, +odown and +try-failover in the
// same order as with Redis.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <skein/base/time.h>
#include <skein/resp/reply.h>
#include <skein/sentinel/address.h>
#include <skein/sentinel/hello.h>

namespace skein::sentinel {

// Tracks the Sentinels that have published a hello message on this server.
class KnownSentinels {
 public:
  void on_hello(std::string_view text, MonoTime now);
  // Returns the last hello message of each recently active Sentinel, newest first.
  [[nodiscard]] std::vector<Hello> recent(MonoTime now) const;

 private:
  struct Heard {
    Hello hello;
    MonoTime at;
  };
  std::vector<Heard> heard_;  // Ordered from oldest to newest.
};

// Requests a failover from one Sentinel, sending one command at a time.
class FailoverRequester {
 public:
  struct Step {
    std::vector<std::string> request{};  // The next command to send, or empty if the exchange has ended.
    bool is_repeated = false;            // The command is a poll, so the caller may delay it briefly.
    std::optional<Address> promoted{};
    std::string refusal{};
  };

  struct Primary {
    std::string run_id;
    std::string password;           // The primary's requirepass, which its Sentinels usually share.
    std::vector<Address> complete;  // The replicas that have received every write, and are fit to take over.
    std::vector<Address> flawed{};  // The replicas that must not be promoted; see is_flaw().
  };
  FailoverRequester(std::string shard, Primary primary)
      : shard_(std::move(shard)), primary_(std::move(primary)) {}

  [[nodiscard]] Step begin();
  [[nodiscard]] Step on_reply(const Reply& reply);
  // Returns whether the Sentinel may be promoting a replica. If so, the primary must neither ask another
  // Sentinel nor acknowledge a write.
  [[nodiscard]] bool may_be_granted() const { return question_ >= Question::kFailover && !is_refused_; }

 private:
  enum class Question : std::uint8_t { kAuth, kWho, kQuorum, kOdown, kReplicas, kFailover, kWhere, kLeads };
  Step ask(Question question);
  Step refuse(std::string why);
  Step await_odown();
  Step on_master_reply(const Reply& reply);
  Step on_replicas(const Reply& reply);
  Step on_address(const Reply& reply);

  std::string shard_;
  Primary primary_;
  Question question_ = Question::kAuth;
  Address own_;                       // This primary's address, as the Sentinel reports it.
  std::uint64_t known_replicas_ = 0;  // The Sentinel's replica count, including unannounced replicas.
  bool is_only_sdown_ = false;        // The last SENTINEL MASTER reply had s_down but not o_down.
  int odown_polls_ = 0;
  bool is_refused_ = false;
};

}  // namespace skein::sentinel
