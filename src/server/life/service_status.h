// The line that `systemctl status` shows. It begins with "Ready" while the node could spare another one of
// its shard, and with "Waiting" else: packaging/systemd/skein-restart goes by that, and needs no password.
#pragma once

#include <string>

namespace skein {

class Loading;
class Replication;
class Role;
struct Departure;
struct ProcessFacts;

class ServiceStatus {
 public:
  struct Parts {
    const ProcessFacts& process;
    const Role& role;
    const Loading& loading;
    const Replication& replication;
    const Departure& departure;
  };
  explicit ServiceStatus(Parts parts) : parts_(parts) {}

  void refresh();  // tells only what has changed
  // Stands behind the state until the next one.
  void note_reload(const std::string& outcome);

 private:
  [[nodiscard]] std::string_view state() const;

  Parts parts_;
  std::string_view told_;
  std::string reload_;
};

}  // namespace skein
