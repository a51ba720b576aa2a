// A host's settings file and applied document. It does what RecordKeeper does in the server.
//
// A document is the list of all changes so far, such as "(1)(3)". Change n revokes password n.
#pragma once

#include <map>

#include <skein/cluster/settings/machine.h>

namespace skein::sim {

class Host;
class SettingsRules;

class SettingsStore {
 public:
  SettingsStore(Host& host, SettingsRules& rules) : host_(host), rules_(rules) {}

  void on_start();
  // Does the machine's next piece of work, and returns false if there is none.
  bool advance();
  void on_sent(std::string_view packet);
  // Sends CLUSTER APPLY or CLUSTER SETTINGS TAKEOVER, and returns the number of the change.
  int submit(bool is_takeover = false);
  [[nodiscard]] settings_record::Machine& machine() const;

  std::optional<std::string> file;
  bool is_disk_full = false;  // Unlike Host::fill_disk, this does not affect nodes.conf.
  bool is_bus_signed = true;
  std::string applied;
  bool was_late = false;
  std::size_t records_sent = 0;

 private:
  void after_disk_wait(std::function<void()> action);
  void save(const settings_record::State& state);

  Host& host_;
  SettingsRules& rules_;
  std::map<settings_record::RequestId, int> changes_;
};

}  // namespace skein::sim
