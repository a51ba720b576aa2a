// All formats consist of little-endian 64-bit numbers, single bytes for flags, and strings and lists that
// start with their length.
#include <skein/cluster/settings/record.h>

#include <algorithm>
#include <concepts>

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
void fields(auto& io, Is<State> auto& state) {
  io(state.node, state.record, state.vote.promised, state.vote.accepted, state.vote.value,
     state.has_lost_votes);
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

std::string to_bytes(const auto& value) {
  Writer writer;
  writer(value);
  return std::move(writer.bytes);
}

template <typename T>
std::optional<T> from_bytes(std::string_view bytes) {
  T value;
  if (!Reader(bytes)(value)) return std::nullopt;
  return value;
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

std::string encode_file(const State& state) {
  std::string bytes = std::string(kFileMagic) + to_bytes(state);
  bytes += to_bytes(crc64(0, bytes));
  return bytes;
}

Result<State> parse_file(std::string_view bytes) {
  if (bytes.size() < kFileMagic.size() + kNumberBytes) return Error("it is truncated");
  if (!bytes.starts_with(kFileMagic)) return Error("its header is unknown");
  const std::string_view body = bytes.substr(0, bytes.size() - kNumberBytes);
  if (!bytes.ends_with(to_bytes(crc64(0, body)))) return Error("its checksum does not match");
  auto state = from_bytes<State>(body.substr(kFileMagic.size()));
  if (!state || (state->vote.value && !state->vote.value->id.is_successor_of(id_of(state->record))))
    return Error("its contents are invalid");
  return std::move(*state);
}

Result<State> decide_start(const std::optional<std::string>& file, const NodeId& self, bool is_expected) {
  if (!file && is_expected) return Error("the file is missing");
  if (!file) return State{self};
  auto state = parse_file(*file);
  if (!state) return state.error().within("the file is corrupt");
  if (state->node == self) return state;
  // An unexpected file is left over from an earlier identity. An expected one is a copy of another node's.
  if (!is_expected) return State{self};
  return State{.node = self, .record = state->record, .has_lost_votes = true};
}

}  // namespace skein::settings_record
