#include <skein/cluster/forming/protocol.h>

#include <algorithm>
#include <array>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/base/checksums.h>
#include <skein/base/host_text.h>
#include <skein/base/text.h>
#include <skein/cluster/topology/slot_ranges.h>

namespace skein::forming {

namespace {

constexpr std::array<std::string_view, 4> kStageNames{"none", "planned", "joining", "spare"};
// The upper limit for parsed rounds and epochs. It leaves room to increment an epoch without exceeding what
// the cluster bus accepts.
constexpr std::uint64_t kMaxCounter = std::uint64_t{1} << 55;

std::string print(std::uint64_t number) { return std::to_string(number); }
std::string print(bool flag) { return flag ? "1" : "0"; }
std::string print(const NodeId& id) { return std::string(id.view()); }
std::string print(const ReplicationId& id) { return std::string(id.view()); }
std::string print(const std::string& word) { return word; }
std::string print(Stage stage) { return std::string(kStageNames[static_cast<std::size_t>(stage)]); }
std::string print(const Ballot& ballot) { return fmt::format("{},{}", ballot.round, ballot.proposer.view()); }
std::string print(const std::vector<std::string>& ips) { return fmt::format("{}", fmt::join(ips, ",")); }
std::string print(const SlotBitmap& slots) { return format_slot_ranges(slots); }
std::string print(const Plan& plan) {
  std::string text = fmt::format("{},{}", plan.first_epoch.value, plan.shards);
  for (const PlanNode& place : plan.nodes)
    text += fmt::format(",{},{},{}", place.id.view(), place.address.text(), place.shard);
  for (const SlotBitmap& slots : plan.slots) text += "/" + print(slots);
  return text;
}

bool read(std::string_view text, std::uint64_t& number) {
  const auto parsed = parse_uint64(text);
  number = parsed.value_or(0);
  return parsed.has_value();
}
bool read(std::string_view text, bool& flag) {
  flag = text == "1";
  return flag || text == "0";
}
bool read(std::string_view text, NodeId& id) {
  id = NodeId::parse(text).value_or(NodeId{});
  return !id.is_none();
}
bool read(std::string_view text, ReplicationId& id) {
  id = ReplicationId::parse(text).value_or(ReplicationId{});
  return !id.is_none();
}
bool read(std::string_view text, std::string& word) {
  word = text;
  return !word.empty();
}
bool read(std::string_view text, Stage& stage) {
  const auto* const found = std::ranges::find(kStageNames, text);
  if (found != kStageNames.end()) stage = static_cast<Stage>(found - kStageNames.begin());
  return found != kStageNames.end();
}
bool read(std::string_view text, Ballot& ballot) {
  return read(take_until(',', text), ballot.round) && ballot.round > 0 && ballot.round < kMaxCounter &&
         read(text, ballot.proposer);
}
bool read(std::string_view text, std::vector<std::string>& ips) {
  ips.clear();
  while (!text.empty() && ips.size() < kMaxMachineIps) ips.emplace_back(take_until(',', text));
  return text.empty() && std::ranges::all_of(ips, is_ip_address);
}
bool read(std::string_view text, SlotBitmap& slots) {
  slots = parse_slot_ranges(text).value_or(SlotBitmap{});
  return !slots.empty();
}
bool read_shard_slots(std::string_view text, Plan& plan) {
  SlotBitmap all;
  std::size_t count = 0;
  while (!text.empty() && plan.slots.size() < plan.shards) {
    if (!read(take_until('/', text), plan.slots.emplace_back())) return false;
    all = all | plan.slots.back();
    count += plan.slots.back().count();
  }
  return text.empty() &&
         (count == 0 || (plan.slots.size() == plan.shards && count == kSlotCount && all.count() == count));
}
bool read(std::string_view shard_slots, Plan& plan) {
  std::string_view text = take_until('/', shard_slots);
  plan = {};
  if (!read(take_until(',', text), plan.first_epoch.value) || !read(take_until(',', text), plan.shards))
    return false;
  std::set<NodeId> ids;
  while (!text.empty() && plan.nodes.size() < kMostSeeds) {
    PlanNode place;
    if (!read(take_until(',', text), place.id) || !ids.insert(place.id).second) return false;
    auto address = parse_seed(take_until(',', text));
    if (!address || !is_host(address->host) || !read(take_until(',', text), place.shard)) return false;
    const std::size_t number = plan.nodes.size();
    if (number < plan.shards ? place.shard != number : place.shard >= plan.shards) return false;
    place.address = std::move(*address);
    plan.nodes.push_back(std::move(place));
  }
  return text.empty() && plan.shards > 0 && plan.shards <= plan.nodes.size() && plan.first_epoch.value > 0 &&
         plan.first_epoch.value < kMaxCounter && read_shard_slots(shard_slots, plan);
}

// Each of these visitors calls `field(name, value)` for every serialized field of its struct.
constexpr auto kStateFields = [](auto& memory, auto&& field) {
  field("formStage", memory.stage);
  field("formPromised", memory.vote.promised);
  field("formAccepted", memory.vote.accepted);
  field("formPlan", memory.vote.value);
  field("formWitnesses", memory.vote.value.witnesses);
  field("formAdopted", memory.vote.value.adopted);
};
constexpr auto kQuestionFields = [](auto& question, auto&& field) {
  field("asker", question.asker);
  field("ballot", question.ballot);
  field("plan", question.plan);
  field("news", question.has_agreed_plan);
  field("member", question.from_member);
  field("needsReplica", question.needs_replica);
  field("witnesses", question.plan.witnesses);
  field("adopted", question.plan.adopted);
};
constexpr auto kAnswerFields = [](auto& answer, auto&& field) {
  kStateFields(answer.memory, field);
  field("members", answer.members);
  field("cluster", answer.cluster);
  field("keys", answer.has_keys);
  field("loading", answer.is_loading);
  field("knows", answer.knows_asker);
  field("plans", answer.would_plan);
  field("seeds", answer.seeds);
  field("digest", answer.seeds_digest);
  field("shards", answer.shards);
  field("replicas", answer.replicas);
  field("spare", answer.is_spare);
  field("ips", answer.machine_ips);
  field("keySlots", answer.key_slots);
  field("zone", answer.zone);
  field("witness", answer.is_witness);
  field("group", answer.group);
  field("plain", answer.is_plain);
  field("replica", answer.is_replica);
  field("failover", answer.is_failing_over);
  field("noFailover", answer.avoids_promotion);
  field("replid", answer.replication_id);
  field("offset", answer.offset);
  field("host", answer.host);
  field("replaced", answer.replaced);
};

template <typename Whole, typename Fields>
std::string encode_fields(const Whole& whole, const Fields& fields) {
  std::string text;
  fields(whole, [&]<typename Value>(std::string_view name, const Value& value) {
    if (value != Value{}) text += fmt::format(" {} {}", name, print(value));
  });
  return text;
}

template <typename Whole, typename Fields>
std::optional<Whole> parse_fields(std::string_view text, const Fields& fields) {
  Whole whole;
  bool is_valid = true;
  while (is_valid && !text.empty()) {
    const std::string_view given = take_until(' ', text);
    if (given.empty()) continue;
    const std::string_view its_value = take_until(' ', text);
    fields(whole, [&](std::string_view name, auto& value) {
      if (name == given) is_valid = read(its_value, value);
    });
  }
  return is_valid ? std::optional(std::move(whole)) : std::nullopt;
}

bool is_consistent(const Plan& plan) {
  return plan.witnesses <= plan.nodes.size() - plan.shards && (!plan.is_adoption() || plan.shards == 1);
}

bool has_its_plan(const FormingState& memory) {
  const bool needs_one = memory.stage == Stage::kPlanned || memory.vote.accepted != Ballot{};
  return needs_one != memory.plan().nodes.empty() && is_consistent(memory.plan());
}

}  // namespace

std::uint64_t digest_of(std::span<const ServerAddress> seeds) {
  std::uint64_t sum = 0;
  for (const ServerAddress& seed : seeds) sum += crc64(0, seed.text());
  return sum;
}

std::string encode(const FormingState& memory) { return encode_fields(memory, kStateFields); }
std::string encode(const Question& question) { return encode_fields(question, kQuestionFields); }
std::string encode(const Answer& answer) { return encode_fields(answer, kAnswerFields); }

std::optional<FormingState> parse_forming_state(std::string_view text) {
  auto memory = parse_fields<FormingState>(text, kStateFields);
  return memory && has_its_plan(*memory) ? memory : std::nullopt;
}

std::optional<Question> parse_question(std::string_view text) {
  auto question = parse_fields<Question>(text, kQuestionFields);
  return question && !question->asker.is_none() && is_consistent(question->plan) ? question : std::nullopt;
}

std::optional<Answer> parse_answer(std::string_view text) {
  auto answer = parse_fields<Answer>(text, kAnswerFields);
  return answer && answer->members > 0 && has_its_plan(answer->memory) ? answer : std::nullopt;
}

}  // namespace skein::forming
