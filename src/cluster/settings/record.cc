// All formats consist of little-endian 64-bit numbers, single bytes for flags, and strings and lists that
// start with their length.
#include <skein/cluster/settings/record.h>

#include <algorithm>
#include <concepts>
#include <utility>

#include <skein/base/checksums.h>

namespace skein::settings_record {

namespace {

constexpr std::string_view kFileMagic = "skein-settings-1\n";
constexpr std::size_t kNumberBytes = 8;

template <typename T, typename Plain>
concept Is = std::same_as<std::remove_const_t<T>, Plain>;

// These functions list the fields of each type once, for both Writer and Reader.
void fields(auto& io, Is<RecordId> auto& id) {
  io(id.cluster, id.takeovers, id.series, id.number, id.version);
}
void fields(auto& io, Is<Ballot> auto& ballot) { io(ballot.round, ballot.proposer); }
void fields(auto& io, Is<Record> auto& record) {
  io(record.id, record.acceptors, record.requests, record.document);
}
void fields(auto& io, Is<Vote> auto& vote) { io(vote.promised, vote.accepted, vote.value); }
void fields(auto& io, Is<Retired> auto& retired) {
  io(retired.record, retired.vote, retired.has_lost_votes, retired.keeps.password, retired.keeps.aof);
}
void fields(auto& io, Is<Status> auto& status) {
  io(status.process, status.revision, status.takes_part, status.can_vote, status.saved, status.applied,
     status.ignored, status.failed);
}
void fields(auto& io, Is<Message> auto& message) {
  io(message.kind, message.serial, message.echo, message.ballot, message.promised, message.accepted,
     message.is_late, message.record, message.status);
}

class Writer {
 public:
  void operator()(const auto&... values) { (write(values), ...); }
  std::string bytes;

 private:
  void write(std::uint64_t number) {
    for (std::size_t i = 0; i < kNumberBytes; ++i) bytes += static_cast<char>(number >> (8 * i));
  }
  void write(bool flag) { bytes += static_cast<char>(flag); }
  void write(Message::Kind kind) { bytes += static_cast<char>(kind); }
  void write(const NodeId& id) { bytes += id.view(); }
  void write(const std::string& text) {
    write(std::uint64_t{text.size()});
    bytes += text;
  }
  void write(const RecordPtr& record) {
    write(record != nullptr);
    if (record) fields(*this, *record);
  }
  template <typename T>
  void write(const std::vector<T>& list) {
    write(std::uint64_t{list.size()});
    for (const T& item : list) write(item);
  }
  void write(const auto& value) { fields(*this, value); }
};

class Reader {
 public:
  explicit Reader(std::string_view bytes) : rest_(bytes) {}
  // Returns false if any input so far was invalid.
  bool operator()(auto&... values) {
    (read(values), ...);
    return is_valid_;
  }
  [[nodiscard]] bool is_at_end() const { return rest_.empty(); }

 private:
  bool require(bool condition) { return is_valid_ = is_valid_ && condition; }
  std::string_view take(std::size_t size) {
    return require(size <= rest_.size()) ? std::exchange(rest_, rest_.substr(size)).substr(0, size) : "";
  }
  std::uint64_t take_number(std::size_t size, std::uint64_t limit) {
    const std::string_view bytes = take(size);
    std::uint64_t number = 0;
    for (std::size_t i = 0; i < bytes.size(); ++i)
      number |= std::uint64_t{static_cast<unsigned char>(bytes[i])} << (8 * i);
    return require(number <= limit) ? number : 0;
  }

  void read(std::uint64_t& number) { number = take_number(kNumberBytes, UINT64_MAX); }
  void read(bool& flag) { flag = take_number(1, 1) != 0; }
  void read(Message::Kind& kind) {
    kind = static_cast<Message::Kind>(take_number(1, static_cast<std::uint64_t>(Message::Kind::kVote)));
  }
  void read(NodeId& id) {
    id = NodeId::parse(take(NodeId::kSize)).value_or(NodeId{});
    require(!id.is_none());
  }
  void read(std::string& text) { text = take(take_number(kNumberBytes, kMaxDocumentBytes)); }
  void read(RecordId& id) {
    fields(*this, id);
    require(id == RecordId{} || (id.number > 0 && id.version > 0));
  }
  void read(RecordPtr& pointer) {
    if (take_number(1, 1) == 0) return;
    Record record;
    fields(*this, record);
    require(!record.id.is_none() && !record.acceptors.empty() &&
            std::ranges::adjacent_find(record.acceptors, std::greater_equal{}) == record.acceptors.end());
    pointer = std::make_shared<const Record>(std::move(record));
  }
  template <typename T>
  void read(std::vector<T>& list) {
    list.resize(take_number(kNumberBytes, kMaxListItems));
    for (T& item : list) {
      read(item);
      if constexpr (std::same_as<T, std::string>) require(item.size() <= kMaxNameBytes);
    }
  }
  void read(auto& value) { fields(*this, value); }

  std::string_view rest_;
  bool is_valid_ = true;
};

std::string to_bytes(const auto&... values) {
  Writer writer;
  writer(values...);
  return std::move(writer.bytes);
}

template <typename T>
std::optional<T> from_bytes(std::string_view bytes) {
  T value;
  if (!Reader(bytes)(value)) return std::nullopt;
  return value;
}

struct ParsedFile {
  State state;
  bool is_extended = false;  // It has the fields that 0.3.0 has added.
};

bool is_vote_on_successor(const Vote& vote, const RecordPtr& record) {
  return !vote.value || vote.value->id.is_successor_of(id_of(record));
}

Result<ParsedFile> parse_any_file(std::string_view bytes) {
  if (bytes.size() < kFileMagic.size() + kNumberBytes) return Error("it is truncated");
  if (!bytes.starts_with(kFileMagic)) return Error("its header is unknown");
  const std::string_view body = bytes.substr(0, bytes.size() - kNumberBytes);
  if (!bytes.ends_with(to_bytes(crc64(0, body)))) return Error("its checksum does not match");
  Reader read(body.substr(kFileMagic.size()));
  State state;
  bool is_valid = read(state.node, state.record, state.vote, state.has_lost_votes);
  const bool is_extended = !read.is_at_end();
  if (is_extended) is_valid = read(state.has_lost_votes, state.retired, state.former_clusters);
  if (!is_valid || !is_vote_on_successor(state.vote, state.record) ||
      !is_vote_on_successor(state.retired.vote, state.retired.record))
    return Error("its contents are invalid");
  return ParsedFile{std::move(state), is_extended};
}

}  // namespace

bool RecordId::replaces(const RecordId& other) const {
  if (is_foreign_to(other)) return false;
  return std::tie(takeovers, series, number) > std::tie(other.takeovers, other.series, other.number);
}

std::string encode(const Status& status) { return to_bytes(status); }
std::optional<Status> parse_status(std::string_view bytes) { return from_bytes<Status>(bytes); }
std::string encode(const Message& message) { return to_bytes(message); }

std::optional<Message> parse_message(std::string_view bytes) {
  auto message = from_bytes<Message>(bytes);
  if (!message) return std::nullopt;
  const RecordPtr& record = message->record;
  const bool fits = message->kind == Message::Kind::kRecord
                        ? record && record->id == message->status.saved
                        : !record || record->id.is_successor_of(message->status.saved);
  if (!fits) return std::nullopt;
  return message;
}

bool State::retire(Safeguards keeps) {
  if (!record) {
    // Every node must accept the first record, so the others have it if it was chosen.
    vote.accepted = {};
    return std::exchange(vote.value, nullptr) != nullptr;
  }
  std::erase(former_clusters, record->id.cluster);
  if (retired.record) former_clusters.insert(former_clusters.begin(), retired.record->id.cluster);
  former_clusters.resize(std::min(former_clusters.size(), kMaxListItems));
  retired = {std::exchange(record, nullptr), std::exchange(vote, {}), std::exchange(has_lost_votes, false),
             keeps};
  return true;
}

// Skein 0.2.0 reads only the first four fields, so a retired vote is lost to it.
std::string encode_file(const State& state) {
  const bool is_lost_after_downgrade = state.has_lost_votes || (!state.record && state.retired.record);
  std::string bytes =
      std::string(kFileMagic) + to_bytes(state.node, state.record, state.vote, is_lost_after_downgrade,
                                         state.has_lost_votes, state.retired, state.former_clusters);
  bytes += to_bytes(crc64(0, bytes));
  return bytes;
}

Result<State> parse_file(std::string_view bytes) {
  auto parsed = parse_any_file(bytes);
  if (!parsed) return parsed.error();
  return std::move(parsed->state);
}

Result<State> decide_start(const std::optional<std::string>& file, const NodeId& self, bool is_expected,
                           Participation participation) {
  if (!file && is_expected) return Error("the file is missing");
  if (!file) return State{self};
  auto parsed = parse_any_file(*file);
  if (!parsed) return parsed.error().within("the file is corrupt");
  State state = std::move(parsed->state);
  if (state.node != self) {
    // An unexpected file is left over from an earlier identity. An expected one is a copy of another node's.
    if (!is_expected) return State{self};
    state = {.node = self, .record = state.record, .has_lost_votes = true};
  }
  // Earlier releases left the file in place while they ran without it, and 0.1.0 drops the note in
  // nodes.conf. The node may then have had no password for months, and its AOF may be as old.
  const bool was_in_use = is_expected && (participation.takes_part || parsed->is_extended);
  if (!participation.takes_part || (!is_expected && state.record) ||
      (participation.is_alone && state.has_other_acceptors()))
    state.retire({.password = was_in_use, .aof = was_in_use});
  return state;
}

}  // namespace skein::settings_record
