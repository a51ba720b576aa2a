// The effects of a member, held back until what they promise is on disk.
//
// A decision that must survive a crash marks a barrier. Effects that show it to the world
// (packets) or cannot be taken back (giving up the data) and come after it wait until a save
// that was begun after it has been reported complete. Links, logs and state changes promise
// nothing and never wait; nor do lost slots, whose keys must be gone before the slot can come
// back. One save is under way at a time; what changes meanwhile goes into the next.
#pragma once

#include <deque>
#include <functional>
#include <optional>

#include <skein/base/time.h>
#include <skein/cluster/node/types/effects.h>
#include <skein/cluster/node/types/saved_state.h>
#include <skein/cluster/node/types/views.h>

namespace skein {

class Outbox {
 public:
  // State worth saving changed; nobody waits for it.
  void want_save() { dirty_ = true; }
  // State changed that later effects must not show before it is saved.
  void mark_barrier();
  [[nodiscard]] bool is_all_saved() const { return !dirty_ && !under_way_; }
  // Returns whether the state has changed since the last save began.
  [[nodiscard]] bool is_save_due() const { return dirty_; }
  // A barrier is waiting for its save at the moment.
  [[nodiscard]] bool has_barrier() const { return last_barrier_ > saved_barrier_; }
  // Returns the number of the latest barrier, for is_saved().
  [[nodiscard]] std::uint64_t last_barrier() const { return last_barrier_; }
  [[nodiscard]] bool is_saved(std::uint64_t barrier) const { return barrier <= saved_barrier_; }
  // Returns the ticket of the first save that will contain the present state.
  [[nodiscard]] SaveTicket next_save() const { return {last_ticket_ + 1}; }
  [[nodiscard]] bool is_saved(SaveTicket ticket) const {
    return ticket.value + (under_way_ ? 1 : 0) <= last_ticket_;
  }

  void push(Effect effect) { push(std::move(effect), MonoTime{}); }
  // Given up when it could not leave by `deadline`.
  void push(Effect effect, MonoTime deadline);
  // For an effect that promises nothing, and must not overtake those that do.
  void push_in_turn(Effect effect);
  // For an effect that shows nothing that is not saved yet.
  void push_at_once(Effect effect) { release(std::move(effect)); }

  // After each input: begins a save when one is due. `state` is asked only then.
  void begin_save(MonoTime now, const std::function<UnsavedState()>& state);
  // False for a ticket that is none of the save under way.
  bool on_saved(SaveTicket ticket, MonoTime now);

  // The duration of the last save that was reported complete.
  [[nodiscard]] nanoseconds last_save_took() const { return last_save_took_; }

  [[nodiscard]] Effects take();
  [[nodiscard]] bool is_waiting() const { return !waiting_.empty(); }
  [[nodiscard]] const MessageCounts& counts() const { return counts_; }
  void count_received(MessageType type, std::size_t count = 1) {
    counts_.received[static_cast<std::size_t>(type)] += count;
  }

 private:
  struct Waiting {
    Effect effect;
    std::uint64_t barrier = 0;
    MonoTime deadline{};
  };
  void release(Effect effect);

  bool dirty_ = false;
  std::uint64_t last_barrier_ = 0;
  std::uint64_t saved_barrier_ = 0;
  std::uint64_t last_ticket_ = 0;
  struct Save {
    SaveTicket ticket;
    std::uint64_t barrier = 0;
    MonoTime begun{};
  };
  std::optional<Save> under_way_;
  nanoseconds last_save_took_{0};
  std::deque<Waiting> waiting_;
  Effects ready_;
  MessageCounts counts_;
};

}  // namespace skein
