#include <skein/cluster/node/types/migration_marks.h>

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/cluster/topology/slot_ranges.h>
#include <skein/cluster/topology/topology.h>

namespace skein {

namespace {

constexpr std::array<std::string_view, 8> kMigrationPhaseNames{"none",     "exporting",  "granted",
                                                               "released", "importing",  "imported",
                                                               "taken",    "other-shard"};

std::string_view phase_name(MigrationPhase phase) {
  return kMigrationPhaseNames.at(static_cast<std::size_t>(phase));
}

// Reads fields that are separated by semicolons, and remembers whether any was invalid. Fields after the last
// known one are ignored, so that later versions can add some.
class MarkFields {
 public:
  explicit MarkFields(std::string_view text) : rest_(text) {}

  std::string_view next() { return take_until(';', rest_); }
  // Consumes the next field only if it is empty.
  bool skip_empty() {
    const bool is_empty = rest_.empty() || rest_.front() == ';';
    if (is_empty) next();
    return is_empty;
  }
  NodeId id() { return checked(NodeId::parse(next())); }
  std::uint64_t number() { return checked(parse_uint64(next())); }
  SlotBitmap slots() { return checked(parse_slot_ranges(next())); }
  MigrationPhase phase() {
    const auto* const found = std::ranges::find(kMigrationPhaseNames, next());
    is_valid_ = is_valid_ && found != kMigrationPhaseNames.end();
    return is_valid_ ? static_cast<MigrationPhase>(found - kMigrationPhaseNames.begin())
                     : MigrationPhase::kNone;
  }
  std::vector<NodeId> ids() {
    std::vector<NodeId> all;
    for (std::string_view list = next(); !list.empty() && all.size() < kMaxNodes;)
      all.push_back(checked(NodeId::parse(take_until(',', list))));
    return all;
  }
  [[nodiscard]] bool is_valid() const { return is_valid_; }

 private:
  template <typename Value>
  Value checked(const std::optional<Value>& value) {
    is_valid_ = is_valid_ && value.has_value();
    return value.value_or(Value{});
  }

  std::string_view rest_;
  bool is_valid_ = true;
};

}  // namespace

std::string encode(const MigrationMarks& marks) {
  if (marks.shard.is_none()) return {};
  std::string peers;
  for (const NodeId& peer : marks.peers) peers += fmt::format("{}{}", peers.empty() ? "" : ",", peer.view());
  return fmt::format("{};{};{};{};{};{};{};", marks.shard.view(), marks.job.view(), phase_name(marks.phase),
                     format_slot_ranges(marks.slots),
                     marks.other_shard.is_none() ? "" : marks.other_shard.view(), peers,
                     format_slot_ranges(marks.leftovers));
}

std::optional<MigrationMarks> parse_migration_marks(std::string_view text) {
  MigrationMarks marks;
  if (text.empty()) return marks;
  MarkFields fields(text);
  marks.shard = fields.id();
  marks.job = fields.id();
  marks.phase = fields.phase();
  marks.slots = fields.slots();
  if (!fields.skip_empty()) marks.other_shard = fields.id();
  marks.peers = fields.ids();
  marks.leftovers = fields.slots();
  if (!fields.is_valid() || std::ranges::count(text, ';') < 7 || marks.shard.is_none() ||
      marks.slots.empty() || marks.peers.empty() || marks.phase == MigrationPhase::kOtherShard)
    return std::nullopt;
  return marks;
}

std::string encode(const MigrationMessage& message) {
  std::string text = fmt::format("{};", message.digest);
  if (const auto& question = message.question) {
    text +=
        fmt::format("{};{};{};{};{}", question->job.view(), question->shard.view(), question->primary.view(),
                    question->phase ? phase_name(*question->phase) : "", question->nonce);
  }
  text += ';';
  if (const auto& answer = message.answer)
    text += fmt::format("{};{};{}", answer->job.view(), phase_name(answer->phase), answer->nonce);
  return text + ';';
}

std::optional<MigrationMessage> parse_migration_message(std::string_view text) {
  MarkFields fields(text);
  MigrationMessage message;
  message.digest = fields.number();
  if (!fields.skip_empty()) {
    MigrationMessage::Question question;
    question.job = fields.id();
    question.shard = fields.id();
    question.primary = fields.id();
    if (!fields.skip_empty()) question.phase = fields.phase();
    question.nonce = fields.number();
    message.question = question;
  }
  if (!fields.skip_empty())
    message.answer =
        MigrationMessage::Answer{.job = fields.id(), .phase = fields.phase(), .nonce = fields.number()};
  if (!fields.is_valid()) return std::nullopt;
  return message;
}

}  // namespace skein
