// Loads and saves streams and their consumer groups in RDB format.
#include <bit>
#include <cstring>

#include <skein/keyspace/stream_entry.h>

#include "rdb_types.h"
#include "value_stream.h"

namespace skein::rdb {

namespace {

constexpr std::size_t kIdBytes = 16;
constexpr std::uint64_t kUnknown = UINT64_MAX;  // The stored value for an unknown `entries_read`.

std::uint64_t big_endian(const char* bytes) {
  std::uint64_t number = 0;
  std::memcpy(&number, bytes, sizeof number);
  return std::byteswap(number);
}
StreamId read_id(std::string_view bytes) { return {big_endian(bytes.data()), big_endian(bytes.data() + 8)}; }

std::string id_bytes(StreamId id) {
  const std::uint64_t words[] = {std::byteswap(id.ms), std::byteswap(id.seq)};
  return {reinterpret_cast<const char*>(words), kIdBytes};
}

UnixMillis read_time(std::string_view bytes) {
  std::int64_t time = 0;
  std::memcpy(&time, bytes.data(), sizeof time);
  return UnixMillis{time};
}

class StreamBuilder final : public ValueBuilder {
 public:
  explicit StreamBuilder(std::span<const StreamFieldRow> fields) : fields_(fields) {}

  void begin() override {
    stream_ = std::make_unique<Stream>();
    group_ = nullptr;
    consumer_ = nullptr;
    unowned_ = 0;
    losses_ = {};
  }

  const char* take(const ValueTarget& target, std::size_t index, const PartValue& part) override {
    packed::Element::Scratch scratch;
    switch (fields_[index].field) {
      case StreamField::kCount: return nullptr;
      case StreamField::kNodeId:
        if (part.integer || part.bytes.size() != kIdBytes) return "a stream node has an invalid first ID";
        first_ = read_id(part.bytes);
        return nullptr;
      case StreamField::kNode: return take_node(target, part.bytes);
      // The stored length is ignored, because the entries are counted as they are loaded.
      case StreamField::kLength: return nullptr;
      case StreamField::kLastMs: last_.ms = part.number; return nullptr;
      case StreamField::kLastSeq:
        last_.seq = part.number;
        if (stream_->newest_id() > last_) return "a stream has entries after its last ID";
        stream_->set_last_id(last_);
        stream_->set_entries_added(stream_->size());
        return nullptr;
      case StreamField::kFirstId: return nullptr;
      case StreamField::kDeletedMs: deleted_.ms = part.number; return nullptr;
      case StreamField::kDeletedSeq:
        deleted_.seq = part.number;
        stream_->set_max_deleted_id(deleted_);
        return nullptr;
      case StreamField::kAdded: stream_->set_entries_added(part.number); return nullptr;
      case StreamField::kGroup: return begin_group(part.text(scratch));
      case StreamField::kGroupMs: group_->last_id.ms = part.number; return nullptr;
      case StreamField::kGroupSeq:
        group_->last_id.seq = part.number;
        // Derive `entries_read`, because RDB files before Redis 7.0 do not store it.
        group_->entries_read = stream_->count_up_to(group_->last_id);
        return nullptr;
      case StreamField::kGroupRead:
        group_->entries_read = part.number <= INT64_MAX ? std::optional(part.number) : std::nullopt;
        return nullptr;
      case StreamField::kPendingId: pending_ = {.id = read_id(part.bytes)}; return nullptr;
      case StreamField::kPendingTime: pending_.delivered = read_time(part.bytes); return nullptr;
      case StreamField::kPendingCount:
        pending_.deliveries = part.number;
        if (group_->find_pending(pending_.id) != nullptr)
          return "duplicate pending entry in a consumer group";
        group_->add_unassigned(pending_);
        ++unowned_;
        return nullptr;
      case StreamField::kConsumer: return begin_consumer(part.text(scratch));
      case StreamField::kConsumerSeen:
        consumer_->active = consumer_->seen = read_time(part.bytes);
        return nullptr;
      case StreamField::kConsumerActive: consumer_->active = read_time(part.bytes); return nullptr;
      case StreamField::kOwnId: return take_own(read_id(part.bytes));
      case StreamField::kReleasedId: return take_released(read_id(part.bytes));
      case StreamField::kIdempotence:
      case StreamField::kProducer: return nullptr;
      case StreamField::kProducersId: losses_.add(Loss::kIdempotentIds); return nullptr;
    }
    return nullptr;
  }

  // Unlike other types, a stream is loaded even if it has no entries.
  [[nodiscard]] bool is_empty() const override { return false; }
  [[nodiscard]] const char* end() override {
    return unowned_ == 0 ? nullptr : "a stream has pending entries without a consumer";
  }
  OwnedEntry finish(const ValueTarget& target) override {
    return OwnedEntry(Entry::create_object(target.key, Encoding::kStream, std::move(stream_), target.expiry));
  }
  [[nodiscard]] Losses losses() const override { return losses_; }

 private:
  const char* take_node(const ValueTarget& target, std::string_view bytes) {
    std::string storage;
    bytes = normalize_listpack(target, bytes, storage);
    if (const char* problem = stream_->add_node(first_, bytes)) return problem;
    // If the stream is only being validated, drop its earlier nodes to save memory.
    if (!target.keep) stream_->trim({.before = first_, .whole_nodes = true});
    return nullptr;
  }
  const char* begin_group(std::string_view name) {
    if (const char* problem = end()) return problem;
    const auto [at, is_new] = stream_->groups().try_emplace(std::string(name));
    group_ = &at->second;
    return is_new ? nullptr : "duplicate consumer group";
  }
  const char* begin_consumer(std::string_view name) {
    consumer_ = group_->find_consumer(name) == nullptr ? group_->add_consumer(name, {}) : nullptr;
    return consumer_ != nullptr ? nullptr : "duplicate consumer in a stream";
  }
  const char* take_own(StreamId id) {
    PendingEntry* entry = group_->find_pending(id);
    if (entry == nullptr || entry->consumer != nullptr)
      return "a consumer's pending entry is not in its group's PEL";
    group_->assign(*entry, *consumer_);
    --unowned_;
    return nullptr;
  }
  const char* take_released(StreamId id) {
    consumer_ = &group_->placeholder();
    return take_own(id);
  }

  std::span<const StreamFieldRow> fields_;
  std::unique_ptr<Stream> stream_;
  StreamId first_;
  StreamId last_;
  StreamId deleted_;
  StreamGroup* group_ = nullptr;
  StreamConsumer* consumer_ = nullptr;
  PendingEntry pending_;
  // The number of the current group's pending entries whose consumer has not been read yet.
  std::size_t unowned_ = 0;
  Losses losses_;
};

// A snapshot encodes the groups at once. One growing buffer would copy a long list of pending entries several
// times, so the list is handed over in chunks.
void cut_long_chunk(Encoder& encoder) {
  constexpr std::size_t kChunkBytes = 60UZ * 1024;
  if (encoder.deferral() != nullptr && encoder.view().size() >= kChunkBytes) encoder.deferral()->defer(0, {});
}

// Writes a consumer's pending IDs. Servers accept them in any order, so the order is used to record the
// sequence in which XNACK released them.
void write_owned_ids(Encoder& encoder, const StreamGroup& group, const StreamConsumer& consumer) {
  encoder.length(consumer.pending.size());
  const auto write = [&](const auto& entry) {
    encoder.raw(id_bytes(entry.id));
    cut_long_chunk(encoder);
    return true;
  };
  if (consumer.name.empty()) {
    group.walk_in_restore_order(
        [&](const PendingEntry& entry) { return entry.consumer != &consumer || write(entry); });
  } else {
    consumer.pending.walk({}, write);
  }
}

void write_group(Encoder& encoder, std::string_view name, const StreamGroup& group, std::uint8_t type) {
  encoder.string(name);
  encoder.length(group.last_id.ms);
  encoder.length(group.last_id.seq);
  if (type >= kStreamByte) encoder.length(group.entries_read.value_or(kUnknown));
  encoder.length(group.pending().size());
  group.pending().walk({}, [&](const PendingEntry& entry) {
    encoder.raw(id_bytes(entry.id));
    encoder.little_endian(entry.delivered.value);
    encoder.length(entry.deliveries);
    cut_long_chunk(encoder);
    return true;
  });
  encoder.length(group.consumers().size());
  for (const auto& [consumer_name, consumer] : group.consumers()) {
    encoder.string(consumer_name);
    encoder.little_endian(consumer.seen.value);
    if (type >= kStreamByteSince72) encoder.little_endian(consumer.active.value);
    write_owned_ids(encoder, group, consumer);
  }
}

void write_stream_as(Encoder& encoder, const Entry& entry, std::uint8_t type) {
  const Stream& stream = stream_of(entry);
  write_elements(encoder, entry, stream.nodes(), [&encoder](const ValuePart& node) {
    std::string storage;
    encoder.string(id_bytes(node.first_id));
    encoder.string(encoder.backlen() == BacklenForm::kMinimal
                       ? packed::with_minimal_backlens(node.bytes, storage)
                       : node.bytes);
  });
  for (const std::uint64_t number : {std::uint64_t{stream.size()}, stream.last_id().ms, stream.last_id().seq})
    encoder.length(number);
  if (type >= kStreamByte) {
    const StreamId first = stream.first_id();
    const StreamId deleted = stream.max_deleted_id();
    for (const std::uint64_t number : {first.ms, first.seq, deleted.ms, deleted.seq, stream.entries_added()})
      encoder.length(number);
  }
  encoder.length(stream.groups().size());
  for (const auto& [name, group] : stream.groups()) write_group(encoder, name, group, type);
}

}  // namespace

template <std::uint8_t kType>
std::unique_ptr<ValueBuilder> make_stream_builder() {
  return std::make_unique<StreamBuilder>(StreamShape<kType>::kRows);
}
template std::unique_ptr<ValueBuilder> make_stream_builder<kStreamByteBefore7>();
template std::unique_ptr<ValueBuilder> make_stream_builder<kStreamByte>();
template std::unique_ptr<ValueBuilder> make_stream_builder<kStreamByteSince72>();
template std::unique_ptr<ValueBuilder> make_stream_builder<kStreamByteSince86>();
template std::unique_ptr<ValueBuilder> make_stream_builder<kStreamByteSince88>();

void write_stream(Encoder& encoder, const Entry& entry) { write_stream_as(encoder, entry, kStreamByte); }
void write_stream_since_72(Encoder& encoder, const Entry& entry) {
  write_stream_as(encoder, entry, kStreamByteSince72);
}
void write_stream_before_7(Encoder& encoder, const Entry& entry) {
  write_stream_as(encoder, entry, kStreamByteBefore7);
}

}  // namespace skein::rdb
