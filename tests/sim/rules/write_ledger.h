// Records every write that a node executes, and which earlier write it overwrote.
//
// Each write stores a value that is unique in the run. A value therefore identifies the whole history of its
// key, as if every write were an APPEND, and a later write cannot hide the loss of an earlier one.
#pragma once

#include <vector>

#include "machines/dataset.h"
#include "machines/event_queue.h"
#include "rules/exemptions.h"

namespace skein::sim {

class Host;

class WriteLedger {
 public:
  struct Write {
    Slot slot;
    KeyNumber key = 0;
    KeyValue previous = 0;
    const Host* host = nullptr;
    WorldTime at;
    bool is_acknowledged = false;
    Exemption exemption;  // Why the write may be lost. If this is empty, it must survive.
  };
  // A set of writes, indexed by their values.
  using Set = std::vector<bool>;

  // Returns the value that the write stores. Values count up from 1.
  KeyValue add(const Write& write) {
    writes_.push_back(write);
    return last();
  }
  [[nodiscard]] KeyValue last() const { return writes_.size(); }
  [[nodiscard]] Write& at(KeyValue value) { return writes_.at(value - 1); }
  [[nodiscard]] const Write& at(KeyValue value) const { return writes_.at(value - 1); }

  // Allows the write to be lost. The first reason is kept.
  void exempt(KeyValue value, Exemption reason) {
    if (at(value).exemption.empty()) at(value).exemption = reason;
  }

  [[nodiscard]] Set empty_set() const { return Set(last() + 1); }
  // Adds the writes that led to the current values of `keys`.
  void collect(const Dataset::Keys& keys, Set& into) const {
    for (const auto& [key, newest] : keys) {
      for (KeyValue value = newest; value != 0 && !into[value]; value = at(value).previous)
        into[value] = true;
    }
  }
  void collect(const Dataset& data, Set& into) const {
    for (const auto& [slot, keys] : data.slots()) collect(keys, into);
  }
  [[nodiscard]] Set held_in(const Dataset& data) const {
    Set held = empty_set();
    collect(data, held);
    return held;
  }

 private:
  std::vector<Write> writes_;
};

}  // namespace skein::sim
