#include "leftover_keys.h"

#include <skein/base/clock.h>
#include <skein/dispatch/dispatcher.h>

#include "loaded_keys.h"

namespace skein {

void LeftoverKeys::update(const SlotAccess& access, bool is_new, bool may_delete) {
  if (is_new) {
    std::vector<Slot> hidden;
    access.hidden.for_each([&](Slot slot) { hidden.push_back(slot); });
    parts_.keyspace.context().hidden = HiddenSlots(std::move(hidden));
  }
  if (is_new || is_deleting_ != may_delete) {
    // Before deleting keys that were loaded at startup, write a backup copy. If writing fails, the keys stay
    // hidden and the next call retries.
    is_deleting_ = may_delete && parts_.loaded.keep(access.to_delete);
    slots_.clear();
    cursor_ = 0;
    if (!is_deleting_) return;
    access.to_delete.for_each([this](Slot slot) {
      if (parts_.keyspace.db(0).count_in_slot(slot) > 0) slots_.push_back(slot);
    });
  }
  if (!slots_.empty() && !slices_.is_scheduled()) slices_.schedule({}, 1);
}

void LeftoverKeys::run_slice() {
  constexpr std::size_t kKeysPerCommand = 64;
  constexpr double kShareOfTime = 0.5;
  if (slots_.empty() || (parts_.facts.gates & (gate::kPauseAll | gate::kPauseWrite | gate::kLoading)) != 0)
    return;
  Database& db = parts_.keyspace.db(0);
  const MonoTime start = read_boot_clock();
  MonoTime now = start;
  std::vector<std::string_view> unlink;
  for (; !slots_.empty() && now - start < SliceTimer::kSlice; now = read_boot_clock()) {
    const std::vector<std::string> keys = db.erase_some_in_slot(slots_.back(), cursor_, kKeysPerCommand);
    unlink.assign(1, "UNLINK");
    unlink.insert(unlink.end(), keys.begin(), keys.end());
    if (!keys.empty()) parts_.dispatcher.tell(0, unlink, nullptr);
    if (db.count_in_slot(slots_.back()) > 0) continue;
    slots_.pop_back();
    cursor_ = 0;
  }
  if (!slots_.empty()) slices_.schedule(std::chrono::duration_cast<microseconds>(now - start), kShareOfTime);
}

}  // namespace skein
