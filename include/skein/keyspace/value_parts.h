// Lets one serializer write a value either at once, or for a snapshot with its parts left for later.
//
// The serializer writes the value's header, calls write_parts() and writes the trailer.
#pragma once

#include <cstddef>
#include <functional>
#include <string_view>
#include <utility>

#include <skein/keyspace/entry.h>
#include <skein/keyspace/values/frozen_value.h>

namespace skein {

// Takes the parts of a value that is about to be frozen.
class PartDeferral {
 public:
  static constexpr std::size_t kLongString = std::size_t{256} << 10;
  using Write = std::move_only_function<void(const ValuePart&)>;

  virtual ~PartDeferral() = default;
  // Leaves a gap at this point of the output. It is filled later by calling `write` for the value's next
  // parts, whose ValuePart::count adds up to `count`. `write` must not refer to the entry. A count of 0 only
  // ends the current chunk.
  virtual void defer(std::size_t count, Write write) = 0;
  // Puts a string of at least kLongString bytes at this point of the output, in chunks of its own. If it lies
  // in a part, it is copied in later steps.
  virtual void add_long_string(std::string_view bytes) = 0;
};

// Visits the parts of a collection or module value in any encoding.
void visit_parts(const Entry& entry, VisitPart visit);

// Calls `write` for all parts of the value: now if `deferral` is null, and otherwise later.
template <typename Write>
void write_parts(PartDeferral* deferral, const Entry& entry, std::size_t count, Write write) {
  if (deferral != nullptr) return deferral->defer(count, std::move(write));
  visit_parts(entry, [&](const ValuePart& part) { write(part); });
}

}  // namespace skein
