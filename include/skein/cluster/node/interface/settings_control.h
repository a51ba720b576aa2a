// Connects the server to the settings record and to drift detection.
#pragma once

#include <optional>
#include <string>

#include <skein/base/ids.h>
#include <skein/base/time.h>

namespace skein {

namespace member {
class Member;
}
namespace settings_record {
class Machine;
struct State;
}  // namespace settings_record
struct Fingerprint;
struct KnownFingerprint;
struct PeerLogins;

class SettingsControl {
 public:
  explicit SettingsControl(member::Member& member) : member_(&member) {}

  // The settings record; see cluster/settings/machine.h. Report its file before the first tick. Call
  // advance_settings() after a direct input to the machine.
  [[nodiscard]] settings_record::Machine& settings_machine();
  [[nodiscard]] bool has_settings_file() const;
  void on_settings_loaded(const settings_record::State& state, Now now);
  [[nodiscard]] std::optional<settings_record::State> take_settings_save();
  void on_settings_saved(Now now);
  std::uint64_t submit_settings(bool is_takeover, Now now);
  void advance_settings(Now now);
  [[nodiscard]] std::uint64_t settings_version() const;
  [[nodiscard]] bool is_behind_in_settings() const;
  // Drift detection; see types/fingerprint.h.
  void set_fingerprint(const Fingerprint& own, MonoTime now);
  void set_plain_passwords(const NodeId& node, std::uint32_t hash);
  [[nodiscard]] const KnownFingerprint& fingerprint(const NodeId& node) const;
  [[nodiscard]] PeerLogins compare_logins(const Fingerprint& own) const;
  // Returns a warning if `target`, which is to get data from `source`, differs from it, or else an empty
  // string.
  [[nodiscard]] std::string describe_drift(const NodeId& target, const NodeId& source) const;

 private:
  member::Member* member_;
};

}  // namespace skein
