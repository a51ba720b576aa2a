// Writes the backlog of a synchronous node beside nodes.conf at a clean stop, and reads it at the next start.
// The file only saves full syncs, so no failure here is an error. See replication/saved_backlog.h.
#pragma once

#include <string>

namespace skein {

class Keyspace;
class Log;
class Replication;
class Role;
struct Settings;

class BacklogFile {
 public:
  struct Parts {
    const Settings& settings;
    Log& log;
    const Role& role;
    Keyspace& keyspace;
    Replication& replication;
  };
  explicit BacklogFile(Parts parts) : parts_(parts) {}

  // Call it after the final save. A node whose data is not on disk writes nothing.
  void save();
  // Restores the backlog and deletes the file. Call it once the data is loaded, before the AOF is opened.
  void load();

 private:
  [[nodiscard]] std::string path() const;

  Parts parts_;
};

}  // namespace skein
