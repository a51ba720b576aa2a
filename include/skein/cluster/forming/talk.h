// What nodes ask and tell each other while a cluster forms, and what each keeps of it on its disk.
//
// All three are texts of names and values with blanks between, as the last line of nodes.conf is. Names that
// are not known are passed over: they are of later versions.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/cluster/forming/plan.h>

namespace skein::forming {

// One attempt of one planner. Of two the later one counts.
struct Ballot {
  std::uint64_t round = 0;  // 0: none
  NodeId planner;
  friend auto operator<=>(const Ballot&, const Ballot&) = default;
};

enum class Stage : std::uint8_t {
  kNone,
  kPlanned,  // the plan is agreed on, and this node has begun to carry it out
  kJoining,  // it comes later, and the members do not know it yet
  kSpare     // it has no slots, and follows a primary that needs a replica
};

struct Memory {
  Stage stage = Stage::kNone;
  Ballot promised;  // it takes no plan of an earlier ballot
  Ballot accepted;  // with which it took `plan`
  Plan plan;
  friend bool operator==(const Memory&, const Memory&) = default;
};

struct Question {
  NodeId asker;
  Ballot ballot;               // none: the asker only looks
  Plan plan;                   // none: it wants a promise
  bool has_news = false;       // the asker carries a plan out: whoever waits for one should ask
  bool is_of_member = false;   // the asker is in a cluster that has this seed, and misses members
  bool needs_replica = false;  // the asker is a primary that is shutting down with the only copy of its data
  friend bool operator==(const Question&, const Question&) = default;
};

inline constexpr std::size_t kMaxMachineIps = 32;

struct Answer {
  Memory memory;
  std::uint64_t members = 1;  // with itself
  NodeId cluster;             // the owner of its first slot, as members of one cluster mostly agree on that
  bool has_keys = false;
  bool is_loading = false;
  bool knows_asker = false;
  bool would_plan = false;
  // Its own wish; zeros where it has none.
  std::uint64_t seeds = 0;
  std::uint64_t seeds_digest = 0;
  std::uint64_t shards = 0;
  std::uint64_t replicas = 0;
  bool is_spare = false;  // it agrees to a question with `needs_replica`
  // Sent by a free node, so that its machine's other addresses are not taken for nodes that do not answer.
  std::vector<std::string> machine_ips{};
  friend bool operator==(const Answer&, const Answer&) = default;

  // A free node may promise, and take a place in a plan.
  [[nodiscard]] bool is_free() const {
    return members == 1 && cluster.is_none() && !has_keys && !is_loading && memory.stage != Stage::kPlanned;
  }
};

// The same for the same seeds in any order.
[[nodiscard]] std::uint64_t digest_of(std::span<const ServerAddress> seeds);

// Each name has a blank in front; an empty memory is an empty text.
[[nodiscard]] std::string encode(const Memory& memory);
[[nodiscard]] std::string encode(const Question& question);
[[nodiscard]] std::string encode(const Answer& answer);
// Nothing where a known name has a value that it cannot have.
[[nodiscard]] std::optional<Memory> parse_memory(std::string_view text);
[[nodiscard]] std::optional<Question> parse_question(std::string_view text);
[[nodiscard]] std::optional<Answer> parse_answer(std::string_view text);

}  // namespace skein::forming
