// A fixed-size queue of messages from one thread to another, and an eventfd wrapper (Doorbell) that wakes a
// sleeping thread.
//
// The producer and the consumer each advance a private position, and publish it once per event loop
// iteration. The published positions and the wake-up flags use sequentially consistent atomics. A thread that
// is about to sleep sets its flag and then reads the position, while the other thread writes the position and
// then reads the flag. With a weaker memory order, each could miss the other's write, and the sleeping thread
// would never be woken.
#pragma once

#include <sys/eventfd.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <bit>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string_view>

#include <skein/base/assert.h>
#include <skein/base/memory.h>

namespace skein {

// Wakes a sleeping thread through an eventfd. To sleep, a thread calls arm(), checks its message queues once
// more, and then waits for the descriptor.
class Doorbell {
 public:
  Doorbell() : descriptor_(::eventfd(0, EFD_CLOEXEC)) { SKEIN_ASSERT(descriptor_ >= 0); }
  Doorbell(const Doorbell&) = delete;
  Doorbell& operator=(const Doorbell&) = delete;
  ~Doorbell() { ::close(descriptor_); }

  [[nodiscard]] int descriptor() const { return descriptor_; }
  void arm() { is_armed_ = true; }
  void disarm() {
    if (is_armed_) is_armed_ = false;
  }
  // Blocks until another thread calls ring(). An earlier call to ring() may cause a spurious wake-up.
  void wait() const {
    eventfd_t ignored = 0;
    ::eventfd_read(descriptor_, &ignored);
  }
  // Wakes the thread that owns this object. Any thread may call this function. It makes a system call only if
  // the owner has called arm() to go to sleep.
  void ring() {
    if (is_armed_ && is_armed_.exchange(false)) ::eventfd_write(descriptor_, 1);
  }

 private:
  alignas(kCacheLine) std::atomic<bool> is_armed_ = false;
  int descriptor_;
};

// A single-producer, single-consumer ring buffer of messages. `Kind` is a one-byte enum of message types. It
// must not use the value 0, which marks padding.
template <typename Kind>
class MessageRing {
 public:
  struct Message {
    std::uint32_t connection;
    Kind kind;
    std::string_view bytes;  // The payload, which is valid until release().
  };

  // `capacity` must be a power of two. The buffer is allocated with mmap, so that it does not count towards
  // maxmemory.
  MessageRing(std::size_t capacity, Doorbell& producer, Doorbell& consumer)
      : memory_(static_cast<char*>(
            ::mmap(nullptr, capacity, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0))),
        capacity_(capacity),
        producer_(producer),
        consumer_(consumer) {
    SKEIN_ASSERT(memory_ != MAP_FAILED && std::has_single_bit(capacity));
  }
  MessageRing(const MessageRing&) = delete;
  MessageRing& operator=(const MessageRing&) = delete;
  ~MessageRing() { ::munmap(memory_, capacity_); }

  [[nodiscard]] std::size_t max_message() const { return capacity_ / 16; }

  // The producer calls the following functions.

  // Appends a message and returns where to write its `size` bytes, or null if the ring is too full.
  [[nodiscard]] char* add(std::uint32_t connection, Kind kind, std::size_t size) {
    if (!has_room(size)) return nullptr;
    if (const std::size_t padding = padding_before(size); padding != 0)
      append({0, static_cast<std::uint32_t>(padding - sizeof(Header)), kPadding});
    return append({connection, static_cast<std::uint32_t>(size), static_cast<std::uint8_t>(kind)});
  }
  [[nodiscard]] bool has_room(std::size_t size) {
    const std::uint64_t end = written_ + padding_before(size) + footprint(size);
    return end - known_released_ <= capacity_ || end - (known_released_ = released_) <= capacity_;
  }
  // Asks the consumer to wake the producer after freeing space. The producer must call Doorbell::arm() first.
  void request_room() { wants_room_ = true; }
  [[nodiscard]] std::size_t unpublished() const { return written_ - last_published_; }
  void publish() {
    if (unpublished() == 0) return;
    last_published_ = written_;
    published_.store(written_);
    consumer_.ring();
  }

  // The consumer calls the following functions.

  [[nodiscard]] bool has_messages() {
    return read_ != known_published_ || read_ != (known_published_ = published_);
  }
  [[nodiscard]] std::optional<Message> next() {
    while (has_messages()) {
      const char* const at = address_of(read_);
      Header header{};
      std::memcpy(&header, at, sizeof header);
      read_ += footprint(header.size);
      // Prefetch the upcoming messages. They are in the cache of the producer's core, and fetching them from
      // there takes as long as handling several messages.
      if (known_published_ - read_ > kPrefetched) __builtin_prefetch(address_of(read_ + kPrefetched));
      if (header.kind != kPadding)
        return Message{header.connection, static_cast<Kind>(header.kind), {at + sizeof header, header.size}};
    }
    return std::nullopt;
  }
  // Frees the messages that next() has returned, so that the producer can reuse their space.
  void release() {
    if (last_released_ == read_) return;
    last_released_ = read_;
    released_.store(read_);
    if (wants_room_ && wants_room_.exchange(false)) producer_.ring();
  }

 private:
  struct Header {
    std::uint32_t connection;
    std::uint32_t size : 24;
    std::uint32_t kind : 8;
  };
  static constexpr std::uint8_t kPadding = 0;
  static constexpr std::size_t kPrefetched = 4 * kCacheLine;

  static std::size_t footprint(std::size_t size) { return sizeof(Header) + (size + 7) / 8 * 8; }
  [[nodiscard]] char* address_of(std::uint64_t position) const {
    return memory_ + (position & (capacity_ - 1));
  }
  // Returns how many bytes to skip at the end of the buffer, so that a message of `size` bytes does not wrap
  // around.
  [[nodiscard]] std::size_t padding_before(std::size_t size) const {
    const std::size_t rest = capacity_ - (written_ & (capacity_ - 1));
    return rest < footprint(size) ? rest : 0;
  }
  char* append(const Header& header) {
    char* const at = address_of(written_);
    std::memcpy(at, &header, sizeof header);
    written_ += footprint(header.size);
    return at + sizeof header;
  }

  char* const memory_;
  const std::size_t capacity_;
  Doorbell& producer_;
  Doorbell& consumer_;

  // Each position is a total number of bytes since the ring was created. The producer's fields, the
  // consumer's fields and each shared position are on separate cache lines, to avoid false sharing.
  alignas(kCacheLine) std::uint64_t written_ = 0;
  std::uint64_t last_published_ = 0;
  std::uint64_t known_released_ = 0;

  alignas(kCacheLine) std::uint64_t read_ = 0;
  std::uint64_t last_released_ = 0;
  std::uint64_t known_published_ = 0;

  alignas(kCacheLine) std::atomic<std::uint64_t> published_ = 0;
  alignas(kCacheLine) std::atomic<std::uint64_t> released_ = 0;
  std::atomic<bool> wants_room_ = false;
};

}  // namespace skein
