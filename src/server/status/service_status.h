// Reports the server's readiness in two places: the file for container health checks (readiness_file.h), and
// the line that `systemctl status` shows. If the server is not ready, the line begins with "Waiting:". If a
// restart would put data at risk, it begins with "Ready, but". Otherwise it begins with "Ready:", which
// skein-restart waits for.
#pragma once

#include <string>

#include "readiness_file.h"

namespace skein {

class FinalSave;
class Loading;
class Replication;
class Role;
struct ShutdownState;
struct ProcessInfo;

class ServiceStatus {
 public:
  struct Parts {
    const ProcessInfo& process;
    const Role& role;
    const Loading& loading;
    const Replication& replication;
    const ShutdownState& stopping;
    FinalSave& final_save;
  };
  explicit ServiceStatus(Parts parts) : parts_(parts) {}

  [[nodiscard]] Readiness readiness() const;
  [[nodiscard]] Result<void> create_readiness_file() { return file_.create(); }
  void publish_readiness() { file_.publish(readiness()); }

  void refresh();  // Sends the status line to systemd if it has changed.
  // Appends the result of a config reload to the status line, where it stays until the next reload.
  void note_reload(const std::string& outcome);

 private:
  [[nodiscard]] std::string_view state() const;

  Parts parts_;
  ReadinessFile file_;
  std::string_view last_sent_;
  std::string reload_;
};

}  // namespace skein
