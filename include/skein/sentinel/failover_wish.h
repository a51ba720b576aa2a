// The other side of Sentinel: a primary that is about to end asks one of those that watch it for a failover.
//
//   AUTH -> SENTINEL MASTER -> CKQUORUM ->    SLAVES ->         FAILOVER -> where is the primary? <-+
//           is it this node?   most in reach? all with all data?            does it still lead?  --+
//
// SENTINEL FAILOVER needs no votes, so a Sentinel that is cut off with this node is not asked: its epoch
// might undo what the majority has done. Both kinds of Sentinel answer all of it.
//
// If the Sentinel already counts this node as down, MASTER is polled after CKQUORUM until a quorum agrees.
// Logs and notification scripts then see +sdown, +odown and +try-failover in the same order as with Redis.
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

// The Sentinels that have published their hello on this server.
class Watchers {
 public:
  void on_hello(std::string_view text, MonoTime now);
  // Those heard lately, the last one first.
  [[nodiscard]] std::vector<Hello> recent(MonoTime now) const;

 private:
  struct Heard {
    Hello hello;
    MonoTime at;
  };
  std::vector<Heard> heard_;  // the last one behind the others
};

// The talk with one Sentinel, a request at a time.
class FailoverWish {
 public:
  struct Step {
    std::vector<std::string> request{};  // empty: it is over
    bool is_repeated = false;            // the request may wait a moment
    std::optional<Address> heir{};
    std::string refusal{};
  };

  struct Primary {
    std::string run_id;
    std::string password;           // Sentinels that have one mostly have that of their servers
    std::vector<Address> complete;  // the replicas that have everything
  };
  FailoverWish(std::string shard, Primary primary) : shard_(std::move(shard)), primary_(std::move(primary)) {}

  [[nodiscard]] Step begin();
  [[nodiscard]] Step on_reply(const Reply& reply);
  // The Sentinel may be promoting a replica: no other one is asked, and no write acknowledged.
  [[nodiscard]] bool may_be_granted() const { return question_ >= Question::kFailover && !is_refused_; }

 private:
  enum class Question : std::uint8_t { kAuth, kWho, kQuorum, kOdown, kReplicas, kFailover, kWhere, kLeads };
  Step ask(Question question);
  Step refuse(std::string why);
  Step await_odown();
  Step on_facts(const Reply& reply);
  Step on_replicas(const Reply& reply);
  Step on_address(const Reply& reply);

  std::string shard_;
  Primary primary_;
  Question question_ = Question::kAuth;
  Address own_;                       // as that Sentinel writes it
  std::uint64_t known_replicas_ = 0;  // to it, also those that it does not list
  bool is_only_sdown_ = false;        // in its last reply to SENTINEL MASTER
  int odown_polls_ = 0;
  bool is_refused_ = false;
};

}  // namespace skein::sentinel
