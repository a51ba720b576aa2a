#include "settings_store.h"

#include <fmt/format.h>

#include "host.h"
#include "rules/settings_rules.h"

namespace skein::sim {

settings_record::Machine& SettingsStore::machine() const {
  return host_.node_->shared_settings.settings_machine();
}

void SettingsStore::on_start() {
  changes_.clear();
  const Topology& topology = host_.node_->topology();
  const auto state =
      settings_record::decide_start(file, host_.node_id(), host_.node_->shared_settings.has_settings_file(),
                                    {host_.settings().shares_settings,
                                     topology.node_count() == 1 && topology.assigned_slots() == 0});
  if (!state)
    return host_.journal_().violation(host_.name() + " refuses to start: " + state.error().message());
  host_.node_->shared_settings.on_settings_loaded(*state, host_.now());
  applied.clear();
  if (!state->record) rules_.on_applied(host_, nullptr);
}

int SettingsStore::submit(bool is_takeover) {
  const int change = rules_.add_change(is_takeover);
  host_.note(fmt::format("gets {} {}", is_takeover ? "takeover" : "change", change));
  changes_[host_.node_->shared_settings.submit_settings(is_takeover, host_.now())] = change;
  host_.node_->shared_settings.advance_settings(host_.now());
  host_.settle();
  return change;
}

bool SettingsStore::advance() {
  if (const auto state = host_.node_->shared_settings.take_settings_save()) save(*state);
  for (const auto& outcome : machine().requests().take_outcomes())
    rules_.on_outcome(host_, changes_.at(outcome.request), outcome);
  settings_record::Store& store = machine().store();
  if (store.needs_apply()) {
    const settings_record::RecordPtr record = store.to_apply();
    applied = record ? record->document : "";
    was_late = store.is_late();
    rules_.on_applied(host_, record);
    store.on_applied(id_of(record));
  } else if (const auto request = machine().wanted_edit()) {
    machine().set_document(*request, applied + SettingsRules::entry(changes_.at(*request)));
  } else {
    return false;
  }
  host_.node_->shared_settings.advance_settings(host_.now());
  return true;
}

void SettingsStore::after_disk_wait(std::function<void()> action) {
  const nanoseconds wait = is_disk_full || host_.is_disk_full_
                               ? kClusterTick
                               : draw_between(host_.random_, host_.least_disk_wait_, host_.most_disk_wait_);
  host_.world_.queue.after(wait, [this, life = host_.starts(), action = std::move(action)] {
    if (life == host_.starts() && host_.is_up()) host_.when_running(action);
  });
}

// The file is replaced atomically. The process can die before that, or before it learns of it.
void SettingsStore::save(const settings_record::State& state) {
  after_disk_wait([this, state] {
    if (is_disk_full || host_.is_disk_full_) return save(state);
    file = state.is_empty() ? std::nullopt : std::optional(encode_file(state));
    rules_.on_saved(host_, state);
    after_disk_wait([this] {
      host_.node_->shared_settings.on_settings_saved(host_.now());
      host_.settle();
    });
  });
}

void SettingsStore::on_sent(std::string_view packet) {
  constexpr std::size_t kModuleHeaderBytes = 13;
  const auto message = settings_record::parse_message(packet.substr(kHeaderBytes + kModuleHeaderBytes));
  if (!message) return host_.journal_().violation(host_.name() + " sends a malformed settings message");
  if (message->record) ++records_sent;
  rules_.on_sent(host_, *message);
}

}  // namespace skein::sim
