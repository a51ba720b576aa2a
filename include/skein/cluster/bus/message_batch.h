// The packet in which Skein nodes send each other Pub/Sub messages. It replaces the 2,256-byte header of each
// PUBLISH packet with 21 bytes for all messages of an event loop iteration. It names no sender, because it is
// sent only on a link whose ends know each other. src/cluster/README.md describes the format.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <skein/cluster/bus/packet.h>

namespace skein {

// Returns whether `bytes`, which start at a packet boundary, start like a batch.
[[nodiscard]] bool is_message_batch(std::string_view bytes);

class BatchWriter {
 public:
  // `type` is kPublish or kPublishShard, and must be the same for all messages of a batch.
  void add(MessageType type, const PublishBody& message);
  // Returns the packet, and starts a new one. There must be a message.
  [[nodiscard]] std::string finish();

  [[nodiscard]] std::size_t size() const { return bytes_.size(); }
  [[nodiscard]] std::size_t count() const { return count_; }

 private:
  std::string bytes_;
  std::size_t count_ = 0;
};

// This is a view of the packet's bytes.
class BatchReader {
 public:
  // Checks the whole packet, and returns nullopt if it is malformed or has a wrong checksum.
  [[nodiscard]] static std::optional<BatchReader> open(std::string_view packet);

  [[nodiscard]] MessageType type() const { return type_; }
  [[nodiscard]] std::size_t count() const { return count_; }
  // Returns nullopt after the last message.
  [[nodiscard]] std::optional<PublishBody> next();

 private:
  BatchReader(MessageType type, std::string_view messages) : type_(type), rest_(messages) {}

  MessageType type_;
  std::string_view rest_;
  std::size_t count_ = 0;
};

}  // namespace skein
