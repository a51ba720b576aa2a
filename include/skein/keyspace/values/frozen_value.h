// Reads a large value part by part as it was at one moment, while commands keep changing it.
//
// Before the value changes or frees a part that has not been read, it saves that part here. If the whole
// value is deleted, this object inherits it. Only the main thread may use either of them, until thaw().
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>

#include <skein/base/function_ref.h>
#include <skein/base/time.h>
#include <skein/keyspace/values/stream_id.h>
#include <skein/keyspace/values/value_object.h>

namespace skein {

// A piece of a value. It is valid only during the call that receives it, except as read_some() says. Fields
// and members come in any order, and all other parts in the order of the value.
//
//   Type                    Part                              `count`
//   Hash, set               `name`, `bytes` and `expiry`      1
//   Sorted set              `name` and `score`                1
//   List                    Listpack elements in `bytes`      The number of elements
//   Stream                  A node: `bytes` and `first_id`    1
//   String, Bloom filter    A range of `bytes`                The number of bytes
struct ValuePart {
  std::string_view name{};
  std::string_view bytes{};
  std::optional<UnixMillis> expiry{};
  double score = 0;
  StreamId first_id{};
  std::size_t count = 1;
};

class FrozenValue {
 public:
  FrozenValue(const FrozenValue&) = delete;
  FrozenValue& operator=(const FrozenValue&) = delete;
  virtual ~FrozenValue() = default;

  [[nodiscard]] virtual bool is_read() const = 0;
  // Reads the next few parts, which may be none. A range has about `range_bytes`. Requires !is_read().
  // The bytes of a part above 128 KiB stay valid until the next call, or until the value changes.
  virtual void read_some(std::size_t range_bytes, VisitPart visit) = 0;
  // Returns false while the value has marks that only further reading clears.
  [[nodiscard]] virtual bool may_thaw() const { return true; }
  // Disconnects the value. It must be called before this object is destroyed, which any thread may then do.
  void thaw() {
    disconnect();
    total_ -= memory_;
  }

  // Takes the value, or the part of it that is being read, instead of its being freed.
  void inherit(std::unique_ptr<ValueObject> value) {
    count_kept(value->memory());
    inherited_ = std::move(value);
  }
  // Returns the size of the saved parts and of an inherited value.
  [[nodiscard]] std::size_t memory() const { return memory_; }

 protected:
  // memory() is included in `total` until thaw(). `object` is null for a string.
  FrozenValue(ValueObject* object, std::size_t& total) : total_(total) { connect(object); }
  void connect(ValueObject* object) {
    object_ = object;
    if (object != nullptr) object->frozen_ = this;
  }
  virtual void disconnect() { object_->frozen_ = nullptr; }
  void count_kept(std::size_t bytes) {
    memory_ += bytes;
    total_ += bytes;
  }
  void count_freed(std::size_t bytes) {
    memory_ -= bytes;
    total_ -= bytes;
  }

 private:
  ValueObject* object_ = nullptr;
  std::unique_ptr<ValueObject> inherited_;
  std::size_t memory_ = 0;
  std::size_t& total_;
};

}  // namespace skein
