// Loads the data of the start, from the append-only file or a dump, and says in the log what it leaves aside.
#pragma once

#include <functional>
#include <string>

#include <skein/server/append_only/append_only.h>
#include <skein/server/snapshots/loading.h>

namespace skein {

class Config;
class Front;
class Keyspace;
class Log;
class Replication;
class Role;
class SentinelHandover;
class Snapshots;
class Turn;

class DataAtStart {
 public:
  struct Parts {
    const Config& config;
    Log& log;
    Keyspace& keyspace;
    const Role& role;
    Front& front;
    Turn& turn;
    Loading& loading;
    Snapshots& snapshots;
    Replication& replication;
    AppendOnly& append_only;
    SentinelHandover& sentinels;
  };
  explicit DataAtStart(Parts parts) : parts_(parts) {}

  // Before the load: removes what killed processes have left, and looks at the dump's place.
  void prepare();
  // The error is ready to be logged; the files stay as they are then.
  using Done = std::function<void(const Result<void>&)>;
  // `done` comes once, from the event loop or from inside.
  void load(Done done);

 private:
  void remove_unfinished_dumps(const std::string& folder, std::string_view dump);
  void on_append_only_loaded(const AppendOnly::Loaded& loaded, MonoTime begun);
  void load_dump();
  void on_loaded(const std::string& dump, const Loading::Loaded& loaded, MonoTime begun);
  void finish(const std::string& dump, bool can_be_base = true);
  void tell_unloaded_data(const std::string& dump);
  void tell_unloaded_dump();
  [[nodiscard]] bool starts_as_replica() const;

  Parts parts_;
  Done done_;
};

}  // namespace skein
