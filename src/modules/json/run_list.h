// The children of a large container, in runs of limited size, so that an edit moves only the bytes of one
// run.
#pragma once

#include <vector>

#include <skein/modules/json/buffer.h>
#include <skein/modules/json/value.h>

namespace skein::json {

// Consecutive children, as the payload of a packed container. A run in a list is never empty, and a child
// that exceeds the size limit has a run to itself.
struct Run {
  static constexpr std::size_t kMaxChildren = 128;

  Buffer bytes;
  std::uint32_t first = 0;  // See RunList::first_of().
  std::uint16_t count = 0;
  Form form = Form::kArray;

  [[nodiscard]] Value view() const { return Value::of(form, bytes.view()); }
};

class RunList {
 public:
  RunList() = default;
  RunList(const RunList& other);
  RunList(RunList&&) = default;
  RunList& operator=(RunList&&) = default;

  [[nodiscard]] std::size_t size() const { return runs_.size(); }
  const Run& operator[](std::size_t run) const { return runs_[run]; }
  [[nodiscard]] std::size_t children() const { return children_; }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] std::size_t memory() const;

  // Returns the run that has the child at `position`.
  [[nodiscard]] std::size_t find(std::size_t position) const;
  // Returns the position of the run's first child.
  [[nodiscard]] std::size_t first_of(std::size_t run) const { return runs_[run].first + shift_of(run); }

  // Replaces `removed` children from `position` on with those of a packed container, which must not point
  // into this list.
  // The children of `moved` follow them, and a large one is not copied.
  void splice(std::size_t position, std::size_t removed, const Value& added, std::size_t run_bytes,
              Run moved = {});
  // Removes the last child, and returns it.
  [[nodiscard]] Run pop_back();
  // Adds uninitialized bytes to the end of a run, and returns the run's new address.
  char* extend(std::size_t run, std::size_t bytes);
  [[nodiscard]] char* bytes_of(std::size_t run) { return runs_[run].bytes.data(); }
  void shrink_to_fit() { runs_.shrink_to_fit(); }
  void defragment(std::size_t run, Relocator& relocator);

 private:
  [[nodiscard]] std::uint32_t shift_of(std::size_t run) const { return run >= shift_from_ ? shift_ : 0; }
  void move_shift_to(std::size_t run);
  Run take(std::size_t run);
  void replace(std::size_t begin, std::size_t end, std::vector<Run> runs, std::size_t children);

  std::vector<Run> runs_;
  std::size_t bytes_ = 0;
  std::size_t capacity_ = 0;
  std::uint32_t children_ = 0;
  // An insertion or removal changes the positions in all later runs. That change stays pending for the runs
  // from `shift_from_` on, modulo 2^32, so that a series of nearby edits does not have to visit them.
  std::uint32_t shift_ = 0;
  std::size_t shift_from_ = 0;
};

}  // namespace skein::json
