#include "dataset.h"

#include <fmt/format.h>

#include <algorithm>

namespace skein::sim {

const Dataset::Keys& Dataset::keys(Slot slot) const {
  static const Keys kNone;
  const auto found = slots_.find(slot);
  return found == slots_.end() ? kNone : found->second;
}

KeyValue Dataset::value(Slot slot, KeyNumber key) const {
  const Keys& here = keys(slot);
  const auto found = here.find(key);
  return found == here.end() ? 0 : found->second;
}

void Dataset::put(const Change& change) {
  if (change.slot == kMarksSlot) return;
  ++changes_;
  if (change.value != 0) {
    total_ += slots_[change.slot].insert_or_assign(change.key, change.value).second ? 1 : 0;
    return;
  }
  const auto here = slots_.find(change.slot);
  if (here == slots_.end()) return;
  total_ -= here->second.erase(change.key);
  if (here->second.empty()) slots_.erase(here);
}

bool Dataset::includes(const ReplicationId& history, ReplOffset offset) const {
  return offset <= stamp_.offset && history_.includes(history, offset);
}

Dataset Dataset::without_position() const {
  Dataset file;
  file.slots_ = slots_;
  file.total_ = total_;
  return file;
}

Dataset Dataset::to_file() const {
  Dataset file = without_position();
  file.history_.id = stamp_.id;
  file.history_.ancestry = history_.ancestry;
  file.set_position(stamp_, database_);
  return file;
}

std::vector<Change> Dataset::contents() const {
  std::vector<Change> all;
  for (const auto& [slot, keys] : slots_) {
    for (const auto& [key, value] : keys) all.push_back({value, key, slot});
  }
  return all;
}

std::optional<DataVersion> version_of(const Dataset& data) {
  const auto id = VersionedId::decode(data.stamp().id);
  return id ? std::optional(DataVersion{id->generation, data.offset()}) : std::nullopt;
}

std::optional<std::string> find_difference(const Dataset& a, const Dataset& b) {
  for (const auto* some : {&a, &b}) {
    for (const auto& [slot, keys] : some->slots()) {
      for (const auto& [key, value] : keys) {
        if (a.value(slot, key) == b.value(slot, key)) continue;
        return fmt::format("key {} of slot {} is {} and {}", key, slot.value, a.value(slot, key),
                           b.value(slot, key));
      }
    }
  }
  return std::nullopt;
}

}  // namespace skein::sim
