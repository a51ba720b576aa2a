// AofWriter as the RewriteMachine sees it. A place in the stream is a count of writes.
//
// A write is acknowledged when it is in an increment that is trusted, as under `appendfsync always`.
#pragma once

#include <cstddef>
#include <optional>

#include <skein/append_only/rewrite_effects.h>

#include "world.h"

namespace skein::rewrite_sim {

class ModelStream {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    virtual void on_switched(const Result<void>& switched) = 0;
    virtual void on_file_lost() = 0;
    virtual void on_idle() = 0;
  };
  ModelStream(World& world, Listener& listener) : world_(world), listener_(listener) {}

  [[nodiscard]] append_only::RewriteInputs::Stream facts() const;
  [[nodiscard]] bool has_passed(ReplOffset mark) const { return static_cast<std::int64_t>(at_) > mark.value; }

  void begin(File file, std::size_t from);
  void trust();
  Result<void> write_out(bool syncs);
  void await_quiet() { awaits_quiet_ = true; }
  void switch_to(const Manifest& next) { job_ = Job{.next = next}; }
  void wait();
  void end();

  void on_end_of_turn();
  void on_cron();
  // The other thread does one step, or the event loop hears that it has ended.
  void advance();

  // Faults.
  void fail_next_sync(bool fails) { next_sync_fails_ = fails; }
  // The present increment is as large as a file may be.
  void cap_file(bool caps) { capped_ = caps ? file_ : nullptr; }

 private:
  // A sync, and with `next` the switch behind it.
  struct Job {
    enum class Step : std::uint8_t { kSync, kMake, kName, kOver };
    std::optional<Manifest> next;
    Step step = Step::kSync;
    bool is_synced = false;
    Result<void> outcome;
    File made;
  };
  Result<void> write();
  Result<void> sync();
  void work();
  void take_outcome();
  void lose_file();
  void act_if_quiet();

  World& world_;
  Listener& listener_;
  File file_;
  File capped_;
  std::size_t at_ = 0;
  bool is_trusted_ = false;
  bool has_trouble_ = false;
  bool is_lost_ = false;
  bool awaits_quiet_ = false;
  bool next_sync_fails_ = false;
  std::optional<Job> job_;
};

}  // namespace skein::rewrite_sim
