#include "run_list.h"

#include <algorithm>

#include <skein/modules/json/builder.h>

namespace skein::json {

namespace {

// Collects children in as few runs as the limits allow.
struct RunWriter {
  std::size_t max_bytes;
  std::vector<Run> runs{};

  [[nodiscard]] bool fits(std::size_t bytes, std::size_t count) const {
    return !runs.empty() && runs.back().bytes.size() + bytes <= max_bytes &&
           runs.back().count + count <= Run::kMaxChildren;
  }
  void add(Run run) {
    if (run.count == 0) return;
    fits(run.bytes.size(), run.count) ? join(run.view(), run.count) : runs.push_back(std::move(run));
  }
  void add_children(Value rest) {
    while (!rest.empty()) {
      Value part = take_children(rest, 1);
      if (!fits(part.size, 1)) runs.push_back({.form = rest.form});
      std::size_t count = 1;
      for (rest = drop_children(rest, 1); !rest.empty(); ++count) {
        const Value after = drop_children(rest, 1);
        if (!fits(part.size + rest.size - after.size, count + 1)) break;
        part.size += rest.size - after.size;
        rest = after;
      }
      join(part, count);
    }
  }
  void join(const Value& part, std::size_t count) {
    Run& last = runs.back();
    if (part.form > last.form) {
      Buffer widened;
      append_children(widened, part.form, last.view());
      last.bytes = std::move(widened);
      last.form = part.form;
    }
    if (!last.bytes.has_spare(part.size)) last.bytes.set_capacity(last.bytes.size() + part.size);
    append_children(last.bytes, last.form, part);
    last.count = static_cast<std::uint16_t>(last.count + count);
  }
};

// Removes the children from `position` on, and returns them.
Run split_off(Run& run, std::size_t position) {
  if (position == 0) return std::exchange(run, {});
  if (position == run.count) return {};
  Run tail{.bytes = Buffer(drop_children(run.view(), position).bytes()),
           .count = static_cast<std::uint16_t>(run.count - position),
           .form = run.form};
  run.bytes.truncate(run.bytes.size() - tail.bytes.size());
  run.count = static_cast<std::uint16_t>(position);
  return tail;
}

}  // namespace

RunList::RunList(const RunList& other) { replace(0, 0, other.runs_, other.children_); }

std::size_t RunList::memory() const {
  return capacity_ + (runs_.capacity() == 0 ? 0 : allocation_size(runs_.capacity() * sizeof(Run)));
}

std::size_t RunList::find(std::size_t position) const {
  std::size_t run = 0;
  for (std::size_t left = runs_.size(); left > 1; left -= left / 2)
    run += first_of(run + left / 2) <= position ? left / 2 : 0;
  return run;
}

void RunList::splice(std::size_t position, std::size_t removed, const Value& added, std::size_t run_bytes,
                     Run moved) {
  // A replacement may overfill its run. Otherwise, the first edit of each full run would split it.
  RunWriter writer{removed == 0 ? run_bytes : 2 * run_bytes};
  const std::size_t children = children_ - removed + added.count() + moved.count;
  if (runs_.empty()) {
    writer.add_children(added);
    writer.add(std::move(moved));
    return replace(0, 0, std::move(writer.runs), children);
  }
  // An insertion between two runs goes to the earlier one.
  std::size_t end = find(std::max<std::size_t>(position + removed, 1) - 1) + 1;
  std::size_t begin = removed <= 1 ? end - 1 : find(position);
  const std::size_t kept = position - first_of(begin);
  Run head = take(end - 1);
  Run tail = split_off(head, position + removed - first_of(end - 1));
  for (std::size_t run = end - 1; run > begin; --run) head = take(run - 1);
  split_off(head, kept);

  // Small neighbors are merged, but only into runs that are well below the limits, so that the next edit does
  // not split them again.
  const auto is_small = [&](const Run& run) {
    return run.bytes.size() <= run_bytes / 3 && run.count <= Run::kMaxChildren / 3;
  };
  const bool merges = is_small(head) && is_small(tail) && added.size <= run_bytes / 3;
  if (merges && begin > 0 && is_small(runs_[begin - 1])) writer.add(take(--begin));
  writer.add(std::move(head));
  writer.add_children(added);
  writer.add(std::move(moved));
  writer.add(std::move(tail));
  if (end < runs_.size() && is_small(runs_[end]) && !writer.runs.empty() && is_small(writer.runs.back()))
    writer.add(take(end++));
  replace(begin, end, std::move(writer.runs), children);
}

Run RunList::pop_back() {
  std::vector<Run> rest;
  Run run = take(runs_.size() - 1);
  Run child = split_off(run, run.count - 1U);
  if (run.count > 0) rest.push_back(std::move(run));
  replace(runs_.size() - 1, runs_.size(), std::move(rest), children_ - 1);
  return child;
}

char* RunList::extend(std::size_t run, std::size_t bytes) {
  Buffer& buffer = runs_[run].bytes;
  capacity_ -= buffer.capacity();
  buffer.end_at(buffer.spare(bytes) + bytes);
  capacity_ += buffer.capacity();
  bytes_ += bytes;
  return buffer.data();
}

void RunList::defragment(std::size_t run, Relocator& relocator) {
  if (run == 0) relocator.relocate(runs_);
  runs_[run].bytes.defragment(relocator);
}

void RunList::move_shift_to(std::size_t run) {
  if (shift_ == 0) shift_from_ = run;
  while (shift_from_ < run) runs_[shift_from_++].first += shift_;
  while (shift_from_ > run) runs_[--shift_from_].first -= shift_;
}

// Takes a run's bytes out of the list. Its position stays valid.
Run RunList::take(std::size_t run) {
  bytes_ -= runs_[run].bytes.size();
  capacity_ -= runs_[run].bytes.capacity();
  return std::move(runs_[run]);
}

// Replaces the runs from `begin` to `end`, which have been taken. The list then has `children` children.
void RunList::replace(std::size_t begin, std::size_t end, std::vector<Run> runs, std::size_t children) {
  auto position = static_cast<std::uint32_t>(begin == 0 ? 0 : first_of(begin));
  if (children != children_ && end < runs_.size()) {
    move_shift_to(end);
    shift_ += static_cast<std::uint32_t>(children) - children_;
  }
  children_ = static_cast<std::uint32_t>(children);
  const std::size_t new_end = begin + runs.size();
  if (shift_from_ > begin) shift_from_ = std::max(shift_from_, end) - end + new_end;

  const auto at = [&](std::size_t run) { return runs_.begin() + static_cast<std::ptrdiff_t>(run); };
  if (new_end > end) {
    const std::size_t old_size = runs_.size();
    runs_.resize(old_size + new_end - end);
    std::move_backward(at(end), at(old_size), runs_.end());
  } else if (new_end < end) {
    runs_.erase(at(new_end), at(end));
    if (runs_.size() < runs_.capacity() / 4) runs_.shrink_to_fit();
  }
  for (Run& run : runs) {
    if (fits_smaller_allocation(run.bytes.size(), run.bytes.capacity()))
      run.bytes.set_capacity(run.bytes.size());
    run.first = position - shift_of(begin);
    position += run.count;
    bytes_ += run.bytes.size();
    capacity_ += run.bytes.capacity();
    runs_[begin++] = std::move(run);
  }
}

}  // namespace skein::json
