// A value that is an object of its own: too large, or of too many parts, to lie in its entry as bytes.
//
// Knows no key, no reply and no clock. The entry that points to it owns it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include <skein/base/function_ref.h>
#include <skein/base/memory.h>
#include <skein/base/relocator.h>

namespace skein {

// The progress of defragmentation within one value.
struct DefragCursor {
  std::uint64_t position = 0;
  // Only streams use the remaining members.
  enum class Part : std::uint8_t { kEntries, kGroup, kConsumer };
  Part part = Part::kEntries;
  std::string group;
  std::string consumer;
};

// frozen_value.h defines these two.
class FrozenValue;
struct ValuePart;
using VisitPart = FunctionRef<void(const ValuePart&)>;

class ValueObject {
 public:
  ValueObject() = default;
  ValueObject(const ValueObject&) = delete;
  ValueObject& operator=(const ValueObject&) = delete;
  virtual ~ValueObject() = default;
  // Relocator can move only memory that came from allocate().
  static void* operator new(std::size_t size) { return allocate(size); }
  static void operator delete(void* memory, std::size_t size) { release(memory, size); }

  [[nodiscard]] virtual std::unique_ptr<ValueObject> copy() const = 0;
  // Bytes allocated, its own included, in size classes.
  [[nodiscard]] virtual std::size_t memory() const = 0;
  // What freeing it costs, in allocations: many are better freed where nobody waits (Database::discard).
  [[nodiscard]] virtual std::size_t allocations() const = 0;

  // A value that can be serialized in parts overrides these two. visit_parts() visits all parts now. freeze()
  // returns a reader of the same parts, and adds the memory that the reader keeps to `memory`.
  virtual void visit_parts(VisitPart /*visit*/) const {}
  [[nodiscard]] virtual std::unique_ptr<FrozenValue> freeze(std::size_t& memory);
  // Returns the reader, or null if the value is not frozen. A frozen value must not be moved or destroyed.
  [[nodiscard]] FrozenValue* frozen() const { return frozen_; }

  // Defragments a small part of the value, such as one bucket, and advances `cursor`. Returns false at the
  // end. The value may change between steps, so every cursor must be safe.
  virtual bool defragment_step(DefragCursor& /*cursor*/, Relocator& /*relocator*/) { return false; }
  // Defragments the object itself, and returns its address, which may have changed.
  [[nodiscard]] virtual ValueObject* relocate(Relocator& /*relocator*/) { return this; }

  // Begins to fetch the part that a call with these words is about to look for; at least one word. A hint:
  // whoever has many such calls takes each step, from 0 on, for all of them, as a step reads what the one
  // before fetched. False when there is no further one.
  virtual bool fetch_part(std::span<const std::string_view> /*words*/, int /*step*/) const { return false; }
  // Returns whether the value is so large that lookups miss the CPU cache even if it is used all the time.
  [[nodiscard]] virtual bool exceeds_cache() const { return false; }

 protected:
  ValueObject(ValueObject&&) = default;
  // Implements relocate() for an object of `size` bytes to which only its entry points.
  ValueObject* relocate_bytes(Relocator& relocator, std::size_t size) {
    ValueObject* moved = this;
    relocator.relocate(moved, size);
    return moved;
  }

 private:
  friend class FrozenValue;
  FrozenValue* frozen_ = nullptr;
};

}  // namespace skein
