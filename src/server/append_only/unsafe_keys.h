// Keys that have changed since the append-only file was safe last: who reads one waits for it, too.
//
// Known by some bits of their hashes, so two may look like one. Then a reply waits for some milliseconds in
// vain.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include <skein/keyspace/key_events.h>

namespace skein {

class UnsafeKeys final : public KeyListener {
 public:
  void on_changed(const KeyChange& change) override {
    const auto place = static_cast<std::uint32_t>(change.key.hash % kPlaces);
    if (marks_.empty()) marks_.resize(kPlaces / 64);
    mark(place);
    changed_.push_back(place);
  }
  void on_flushed(int) override { all_ = true; }

  // The changes made until now are on their way to the disk.
  void begin_sync() {
    on_the_way_.insert(on_the_way_.end(), changed_.begin(), changed_.end());
    changed_.clear();
    all_on_the_way_ = all_on_the_way_ || std::exchange(all_, false);
  }
  // The changes that were on their way have arrived.
  void end_sync() {
    for (const std::uint32_t place : on_the_way_) marks_[place / 64] = 0;
    on_the_way_.clear();
    all_on_the_way_ = false;
    for (const std::uint32_t place : changed_) mark(place);
  }

  // Whatever has changed may be told of.
  void forget() {
    marks_.clear();
    changed_.clear();
    on_the_way_.clear();
    all_ = all_on_the_way_ = false;
  }

  [[nodiscard]] bool has(std::uint64_t hash) const {
    const std::uint64_t place = hash % kPlaces;
    return is_everything() || (!marks_.empty() && (marks_[place / 64] >> (place % 64) & 1) != 0);
  }
  [[nodiscard]] bool empty() const { return !is_everything() && changed_.empty() && on_the_way_.empty(); }

 private:
  static constexpr std::uint64_t kPlaces = 1U << 18;

  [[nodiscard]] bool is_everything() const { return all_ || all_on_the_way_; }
  void mark(std::uint32_t place) { marks_[place / 64] |= std::uint64_t{1} << (place % 64); }

  std::vector<std::uint64_t> marks_;  // a bit for each place; none until a key changes
  std::vector<std::uint32_t> changed_;
  std::vector<std::uint32_t> on_the_way_;
  bool all_ = false;
  bool all_on_the_way_ = false;
};

}  // namespace skein
