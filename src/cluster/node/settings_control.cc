#include <skein/cluster/node/interface/settings_control.h>

#include "member.h"

namespace skein {

settings_record::Machine& SettingsControl::settings_machine() { return member_->settings_exchange.machine(); }

bool SettingsControl::has_settings_file() const { return member_->settings_exchange.has_file(); }

void SettingsControl::on_settings_loaded(const settings_record::State& state, Now now) {
  if (state.is_empty()) return;
  member_->settings_exchange.on_loaded(state);
  advance_settings(now);
}

std::optional<settings_record::State> SettingsControl::take_settings_save() {
  return member_->settings_exchange.take_save();
}

void SettingsControl::on_settings_saved(Now now) {
  member_->settings_exchange.on_file_saved();
  advance_settings(now);
}

std::uint64_t SettingsControl::submit_settings(bool is_takeover, Now now) {
  return member_->settings_exchange.submit(is_takeover, now.mono);
}

void SettingsControl::advance_settings(Now now) {
  member_->settings_exchange.on_input();
  member_->settle_input(now);
}

std::uint64_t SettingsControl::settings_version() const {
  return member_->settings_exchange.machine().store().status().applied.version;
}

bool SettingsControl::is_behind_in_settings() const {
  return member_->settings_exchange.machine().is_behind();
}

void SettingsControl::set_fingerprint(const Fingerprint& own, MonoTime now) {
  member_->drift.set_own(own, now);
}

void SettingsControl::set_plain_passwords(const NodeId& node, std::uint32_t hash) {
  member_->drift.set_plain_passwords(node, hash);
}

const KnownFingerprint& SettingsControl::fingerprint(const NodeId& node) const {
  return member_->drift.of(node);
}

PeerLogins SettingsControl::compare_logins(const Fingerprint& own) const {
  return member_->drift.compare_logins(own);
}

std::string SettingsControl::describe_drift(const NodeId& target, const NodeId& source) const {
  return member_->drift.describe(target, source);
}

}  // namespace skein
