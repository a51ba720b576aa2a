#include <skein/cluster/node/shard_record/message.h>

#include <charconv>
#include <tuple>
#include <type_traits>

namespace skein::insync {

namespace {

// Precedes a part of a message that is mandatory, but has the encoding of an optional that is set.
struct Present {};
constexpr Present kPresent;

// Returns references to the encoded fields of a struct, in their order in the text.
template <typename Struct>
auto fields_of(Struct& s) {
  using T = std::remove_const_t<Struct>;
  if constexpr (std::is_same_v<T, RecordId>) return std::tie(s.shard, s.epoch, s.series, s.founder, s.number);
  if constexpr (std::is_same_v<T, Member>) return std::tie(s.node, s.incarnation);
  if constexpr (std::is_same_v<T, Record>) return std::tie(s.id, s.term, s.is_on, s.members, s.acceptors);
  if constexpr (std::is_same_v<T, Ballot>) return std::tie(s.round, s.proposer);
  if constexpr (std::is_same_v<T, Vote>) return std::tie(s.promised, s.accepted, s.value);
  if constexpr (std::is_same_v<T, ShardState>) return std::tie(s.record, s.vote);
  if constexpr (std::is_same_v<T, SavedRecords>) return std::tie(s.shards, s.shard_of, s.lineage);
  if constexpr (std::is_same_v<T, Lineage>) return std::tie(s.current, s.abandoned);
  if constexpr (std::is_same_v<T, Request>) return std::tie(s.ballot, s.value, s.is_forced);
  if constexpr (std::is_same_v<T, ReplOffset> || std::is_same_v<T, Epoch> || std::is_same_v<T, Slot>)
    return std::tie(s.value);
  if constexpr (std::is_same_v<T, ShardClaim>) return std::tie(s.epoch, s.slots);
  if constexpr (std::is_same_v<T, DataPosition>) return std::tie(s.history, s.offset);
  if constexpr (std::is_same_v<T, Generation>) return std::tie(s.epoch, s.series, s.founder, s.number);
  if constexpr (std::is_same_v<T, DataVersion>) return std::tie(s.generation, s.offset);
  if constexpr (std::is_same_v<T, DataStamp>) return std::tie(s.id, s.offset, s.last_write);
  if constexpr (std::is_same_v<T, VersionReport>) return std::tie(s.stamp);
  if constexpr (std::is_same_v<T, Seal>) return std::tie(s.incarnation, s.version);
  if constexpr (std::is_same_v<T, Candidacy>)
    return std::tie(s.offset, s.has_data, s.is_loading, s.is_comparable, s.can_be_elected, s.is_recovering,
                    s.loaded_position);
  if constexpr (std::is_same_v<T, LeaseRequest>) return std::tie(s.term, s.sent, s.gives_up);
  if constexpr (std::is_same_v<T, LeaseAnswer>) return std::tie(s.request, s.is_granted, s.is_confirmed);
  if constexpr (std::is_same_v<T, LeaseMessage>) return std::tie(s.request, s.answer);
  if constexpr (std::is_same_v<T, PathRequest>) return std::tie(s.number, s.other);
  if constexpr (std::is_same_v<T, LinkReport>)
    return std::tie(s.request, s.answered, s.verdict, s.misses_acks);
  if constexpr (std::is_same_v<T, HealthReport>)
    return std::tie(s.sickness, s.is_stopping, s.asks_probe, s.probed, s.was_port_open, s.finds_slow,
                    s.keeps_vote, kPresent, s.links);
  if constexpr (std::is_same_v<T, GuaranteeStatus>) return std::tie(s.state, s.node);
  if constexpr (std::is_same_v<T, AutoReport>)
    return std::tie(s.is_auto, s.may_diverge, s.is_streaming, s.finds_far, s.is_placed, s.is_empty,
                    s.guarantee);
  if constexpr (std::is_same_v<T, PeerStatus>)
    return std::tie(s.incarnation, s.is_enabled, s.is_leaving, s.own, s.yours, s.candidacy);
  if constexpr (std::is_same_v<T, Message>)
    return std::tie(s.status, s.own_record, s.your_record, s.request, s.vote, s.seal, s.version, kPresent,
                    s.lease, kPresent, s.health, s.automatic);
  if constexpr (requires { s.second; }) return std::tie(s.first, s.second);
}

template <typename T>
concept HexName = std::is_same_v<T, NodeId> || std::is_same_v<T, ReplicationId>;

// With `has_claims`, the text starts with kClaimsPrefix, and each Record and Request ends with its claim.
struct FieldWriter : std::string {
  bool has_claims = false;
};
struct FieldReader : std::string_view {
  bool has_claims = false;
};

bool has_claims(const SavedRecords& saved) {
  return std::ranges::any_of(saved.shards, &ShardState::has_claim);
}
bool has_claims(const Message& message) { return highest_claim_epoch(message).has_value(); }

// An optional and a container are written as a count followed by the elements.
template <typename T>
void write_field(FieldWriter& text, const T& value) {
  if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
    char digits[16];
    text.append(digits, std::to_chars(digits, std::end(digits), static_cast<std::uint64_t>(value), 16).ptr);
    text += ',';
  } else if constexpr (std::is_same_v<T, Present>) {
    write_field(text, true);
  } else if constexpr (HexName<T>) {
    text.append(value.view()) += ',';
  } else if constexpr (std::is_same_v<T, SlotBitmap>) {
    write_field(text, SlotRuns(value.wire()).ranges());
  } else if constexpr (requires { value.has_value(); }) {
    write_field(text, value.has_value());
    if (value) write_field(text, *value);
  } else if constexpr (requires { value.size(); }) {
    write_field(text, value.size());
    for (const auto& element : value) write_field(text, element);
  } else {
    std::apply([&](const auto&... field) { (write_field(text, field), ...); }, fields_of(value));
    if constexpr (requires { value.claim; }) {
      if (text.has_claims) write_field(text, value.claim);
    }
  }
}

bool follows(const std::optional<Record>& value, RecordId base) {
  ++base.number;
  return !value || value->id == base;
}

// Counters are limited so that incrementing one cannot overflow.
bool is_valid(const RecordId& id) { return std::max({id.epoch, id.series, id.number}) <= 2 * kMaxEpoch; }
bool is_valid(const Ballot& ballot) { return ballot.round <= kMaxEpoch; }
bool is_valid(const ShardClaim& claim) { return claim.epoch.value <= 2 * kMaxEpoch; }
bool is_valid(const ShardState& state) { return follows(state.vote.value, state.record.id); }

bool is_valid(const Record& record) {
  return record.id.shard != 0 && record.term != 0 && !record.members.empty() &&
         record.members.size() <= kMaxMembers && !record.acceptors.empty() &&
         record.acceptors.size() <= kMaxAcceptors &&
         std::ranges::adjacent_find(record.acceptors, std::greater_equal<>{}) == record.acceptors.end();
}

bool is_valid(const Message& message) {
  const PeerStatus& status = message.status;
  return (!message.own_record || message.own_record->id == status.own) &&
         (!message.your_record || message.your_record->id == status.yours) &&
         (!message.request || follows(message.request->value, status.own)) &&
         (!message.vote || follows(message.vote->value, status.yours));
}

// Returns an empty view if the text has no complete field left.
std::string_view take_field(std::string_view& text) {
  const std::size_t end = text.find(',');
  if (end == std::string_view::npos) return {};
  return std::exchange(text, text.substr(end + 1)).substr(0, end);
}

template <typename T>
bool read_field(FieldReader& text, T& value) {
  std::uint64_t number = 0;
  if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
    const std::string_view field = take_field(text);
    const auto [end, error] = std::from_chars(field.data(), field.data() + field.size(), number, 16);
    value = static_cast<T>(number);
    return error == std::errc{} && end == field.data() + field.size();
  } else if constexpr (std::is_same_v<T, const Present>) {
    return read_field(text, number) && number == 1;
  } else if constexpr (HexName<T>) {
    const auto name = T::parse(take_field(text));
    value = name.value_or(T{});
    return name.has_value();
  } else if constexpr (std::is_same_v<T, SlotBitmap>) {
    std::vector<std::pair<std::uint64_t, std::uint64_t>> ranges;
    if (!read_field(text, ranges)) return false;
    for (const auto& [first, last] : ranges) {
      if (first < number || first > last || last >= kSlotCount) return false;
      for (number = first; number <= last; ++number) value.set({static_cast<std::uint16_t>(number)});
    }
    return true;
  } else if constexpr (requires { value.has_value(); }) {
    return read_field(text, number) && (number == 0 || (number == 1 && read_field(text, value.emplace())));
  } else if constexpr (requires { typename T::mapped_type; }) {
    std::vector<std::pair<typename T::key_type, typename T::mapped_type>> entries;
    if (!read_field(text, entries)) return false;
    value = T(entries.begin(), entries.end());
    return true;
  } else if constexpr (requires { value.size(); }) {
    bool ok = read_field(text, number);
    while (ok && value.size() < number) ok = read_field(text, value.emplace_back());
    return ok;
  } else {
    if (std::is_same_v<T, AutoReport> && text.empty()) return true;  // The sender runs release 0.4.0.
    bool ok = std::apply([&](auto&... field) { return (read_field(text, field) && ...); }, fields_of(value));
    if constexpr (requires { value.claim; }) ok = ok && (!text.has_claims || read_field(text, value.claim));
    if constexpr (requires { is_valid(value); }) ok = ok && is_valid(value);
    return ok;
  }
}

template <typename T>
std::string encode_fields(const T& value) {
  FieldWriter text{{}, has_claims(value)};
  text.reserve(256);
  if (text.has_claims) text += kClaimsPrefix;
  write_field(text, value);
  return static_cast<std::string&&>(text);
}

template <typename T>
std::optional<T> parse_fields(std::string_view encoded) {
  FieldReader text{encoded, encoded.starts_with(kClaimsPrefix)};
  if (text.has_claims) text.remove_prefix(kClaimsPrefix.size());
  std::optional<T> value{std::in_place};
  if (!read_field(text, *value)) value.reset();
  return value;
}

}  // namespace

std::optional<Epoch> highest_claim_epoch(const Message& message) {
  std::optional<Epoch> highest;
  const auto add = [&](const auto& holder) {
    if (holder && holder->claim) highest = std::max(highest.value_or(Epoch{}), holder->claim->epoch);
  };
  add(message.own_record);
  add(message.your_record);
  add(message.request);
  if (message.request) add(message.request->value);
  if (message.vote) add(message.vote->value);
  return highest;
}

std::string encode(const Message& message) { return encode_fields(message); }
std::string encode(const SavedRecords& saved) { return encode_fields(saved); }
std::optional<Message> parse_message(std::string_view text) { return parse_fields<Message>(text); }
std::optional<SavedRecords> parse_saved_records(std::string_view text) {
  return parse_fields<SavedRecords>(text);
}

}  // namespace skein::insync
