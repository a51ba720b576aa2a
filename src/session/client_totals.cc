#include <skein/session/client_totals.h>

#include <algorithm>

#include <skein/session/session.h>
#include <skein/session/session_line.h>

namespace skein {

void ClientTotals::add(Session& session) {
  Entry& entry = session.totals_entry;
  entry.state_ = Entry::State::kActive;
  entry.touched_in_ = turn_;
  entry.value_ = static_cast<std::uint32_t>(active_.size());
  active_.push_back(&session);
}

void ClientTotals::remove(Session& session) {
  touch(session);
  erase_active(session.totals_entry);
  session.totals_entry = {};
}

void ClientTotals::touch(Session& session) {
  Entry& entry = session.totals_entry;
  entry.touched_in_ = turn_;
  if (entry.state_ != Entry::State::kIdle) [[likely]]
    return;
  idle_.memory -= entry.value_;
  idle_.subscribers -= entry.is_subscriber_ ? 1 : 0;
  idle_.watchers -= entry.is_watcher_ ? 1 : 0;
  add(session);
}

void ClientTotals::erase_active(const Entry& entry) {
  active_.back()->totals_entry.value_ = entry.value_;
  active_[entry.value_] = active_.back();
  active_.pop_back();
}

ClientTotals::Totals ClientTotals::count() {
  Totals all = idle_;
  for (std::size_t i = active_.size(); i-- > 0;) {
    Session& session = *active_[i];
    Entry& entry = session.totals_entry;
    entry.is_subscriber_ = session.subscriptions != nullptr;
    entry.is_watcher_ = !session.watched.empty();
    const std::size_t memory =
        session.is_replica() || session.is_primary_link ? 0 : sizeof session + memory_of(session);
    const auto add_to = [&](Totals& totals) {
      totals.memory += memory;
      totals.subscribers += entry.is_subscriber_ ? 1 : 0;
      totals.watchers += entry.is_watcher_ ? 1 : 0;
    };
    add_to(all);
    const std::size_t input = session.peer() != nullptr ? session.peer()->input_figures().memory : 0;
    const std::size_t output = session.output().memory();
    all.max_input = std::max(all.max_input, input);
    all.max_output = std::max(all.max_output, output);
    all.replicas += session.is_replica() ? 1 : 0;

    // Buffers and replication links change without a touch.
    const bool may_change = entry.touched_in_ == turn_ || input != 0 || output != 0 ||
                            session.replica != nullptr || session.is_primary_link;
    if (may_change || memory > UINT32_MAX) continue;
    erase_active(entry);
    add_to(idle_);
    entry.state_ = Entry::State::kIdle;
    entry.value_ = static_cast<std::uint32_t>(memory);
  }
  return all;
}

}  // namespace skein
