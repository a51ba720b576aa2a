// A server process around the very RewriteMachine and BaseInstall that the daemon runs: it carries their
// effects out on the model disk, with a child and a job thread that go on only when they are told to.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>

#include <skein/append_only/base_install.h>
#include <skein/append_only/rewrite_machine.h>

#include "model_stream.h"
#include "world.h"

namespace skein::rewrite_sim {

class Process final : private ModelStream::Listener {
 public:
  // Loads what the disk holds, with `appendonly yes`.
  explicit Process(World& world);

  void write();
  void cron();
  append_only::RewriteReply ask_rewrite(bool later);
  void set_append_only(bool on, bool in_transaction);
  void set_keeps_history(bool keeps);
  void begin_snapshot();
  // A full sync: the old data go, and later the new ones come or fail to load.
  void begin_new_data();
  void end_new_data(bool loads);
  void leave_primary() { follows_primary_ = is_loading_; }

  void advance_child();
  void advance_jobs();
  void advance_loop();
  [[nodiscard]] ModelStream& stream() { return stream_; }

  [[nodiscard]] const append_only::RewriteMachine& machine() const { return machine_; }
  [[nodiscard]] bool is_on() const {
    return machine_.status().phase != append_only::RewriteMachine::Phase::kOff;
  }
  // The file is on and sound, and no work is under way or owed.
  [[nodiscard]] bool is_at_rest() const;

  // For run_plan.
  [[nodiscard]] append_only::RewriteInputs facts() const;
  void carry_out(const append_only::RewriteEffect& effect, append_only::RewriteResults& found);

 private:
  struct Effects;
  struct Child {
    std::optional<std::uint64_t> round;  // nothing: a snapshot, and no base
    Writes data;
  };
  // A BaseInstall, or else the removal of history.
  struct Job {
    std::optional<append_only::BaseInstall> install;
    std::string base;
    std::vector<ListedFile> history;
  };

  void on_switched(const Result<void>& switched) override { run(machine_.on_switched(switched, facts())); }
  void on_file_lost() override { run(machine_.schedule_restart()); }
  void on_idle() override { run(machine_.on_idle(facts())); }

  append_only::RewriteReply run(append_only::RewritePlan plan);
  void kill_child();
  Result<void> install_step(const Job& job);

  World& world_;
  append_only::RewriteMachine machine_;
  ModelStream stream_;
  File made_;
  std::optional<Child> child_;
  std::deque<Job> jobs_;
  std::deque<std::function<void()>> posted_;
  std::uint64_t base_size_ = 0;
  bool holds_folder_ = true;
  bool keeps_history_ = false;
  bool is_in_transaction_ = false;
  bool is_loading_ = false;
  bool follows_primary_ = false;
};

}  // namespace skein::rewrite_sim
