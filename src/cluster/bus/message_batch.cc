#include <skein/cluster/bus/message_batch.h>

#include <utility>

#include "wire_format.h"

namespace skein {

namespace {

constexpr unsigned kLengthBitsPerByte = 7;
constexpr unsigned kLengthContinues = 1U << kLengthBitsPerByte;
constexpr unsigned kMaxLengthBytes = 5;

void append_length(std::string& bytes, std::size_t length) {
  for (; length >= kLengthContinues; length >>= kLengthBitsPerByte)
    bytes += static_cast<char>(length | kLengthContinues);
  bytes += static_cast<char>(length);
}

// Removes a length and that many bytes from the front of `rest`.
std::optional<std::string_view> take_text(std::string_view& rest) {
  std::uint64_t length = 0;
  for (unsigned index = 0; index < kMaxLengthBytes && index < rest.size(); ++index) {
    const auto byte = static_cast<std::uint8_t>(rest[index]);
    length |= std::uint64_t{byte % kLengthContinues} << (index * kLengthBitsPerByte);
    if (byte >= kLengthContinues) continue;
    if (length > rest.size() - index - 1) break;
    const std::string_view text = rest.substr(index + 1, length);
    rest.remove_prefix(index + 1 + length);
    return text;
  }
  return std::nullopt;
}

}  // namespace

bool is_message_batch(std::string_view bytes) {
  return !bytes.empty() && (static_cast<std::uint8_t>(bytes[0]) &
                            ~(wire::kBatchIsSigned | wire::kBatchIsSharded)) == wire::kBatchMark;
}

void BatchWriter::add(MessageType type, const PublishBody& message) {
  if (count_++ == 0) {
    bytes_.reserve(sizeof(wire::BatchHead) + (2UL * kMaxLengthBytes) + message.channel.size() +
                   message.message.size());
    bytes_.resize(sizeof(wire::BatchHead));
    bytes_[0] = static_cast<char>(wire::kBatchMark |
                                  (type == MessageType::kPublishShard ? wire::kBatchIsSharded : 0));
  }
  for (const std::string_view text : {message.channel, message.message}) {
    append_length(bytes_, text.size());
    bytes_ += text;
  }
}

std::string BatchWriter::finish() {
  auto& head = *reinterpret_cast<wire::BatchHead*>(bytes_.data());
  wire::set_number(head.total_length, bytes_.size());
  wire::set_number(head.proof, wire::batch_checksum(bytes_));
  count_ = 0;
  return std::exchange(bytes_, {});
}

std::optional<BatchReader> BatchReader::open(std::string_view packet) {
  if (packet.size() <= sizeof(wire::BatchHead) || !is_message_batch(packet)) return std::nullopt;
  const auto& head = wire::view<wire::BatchHead>(packet);
  const std::uint64_t kind = wire::number(head.kind);
  if (wire::number(head.total_length) != packet.size() ||
      wire::number(head.proof) != wire::batch_checksum(packet))
    return std::nullopt;
  BatchReader batch((kind & wire::kBatchIsSharded) != 0 ? MessageType::kPublishShard : MessageType::kPublish,
                    packet.substr(sizeof head));
  for (BatchReader check = batch; !check.rest_.empty(); ++batch.count_) {
    if (!check.next()) return std::nullopt;
  }
  return batch;
}

std::optional<PublishBody> BatchReader::next() {
  const auto channel = take_text(rest_);
  const auto message = channel ? take_text(rest_) : std::nullopt;
  if (!channel || !message) return std::nullopt;
  return PublishBody{*channel, *message};
}

}  // namespace skein
