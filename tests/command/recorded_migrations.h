// Stands in for the connections MIGRATE makes: remembers what was sent, answers what the test has set.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include <skein/services/migration_actions.h>
#include <skein/session/session.h>

namespace skein {

class RecordedMigrations : public MigrationActions {
 public:
  std::optional<Migration> launched;
  std::optional<Migration> brought_over;
  std::vector<std::string> arriving;  // what bring_over says of them
  std::string error;
  std::vector<int> ended;

  void launch(Session&, Migration migration) override { launched = std::move(migration); }
  Migrated bring_over(const Migration& migration) override {
    Migrated migrated{{}, error};
    for (const KeyRef& key : migration.keys) {
      if (std::find(arriving.begin(), arriving.end(), key.bytes) != arriving.end())
        migrated.arrived.push_back(key);
    }
    brought_over.emplace();
    brought_over->requests = migration.requests;
    return migrated;
  }
  void end_flights(Slot slot) override { ended.push_back(slot.value); }
  [[nodiscard]] std::size_t cached_connections() const override { return 0; }
};

}  // namespace skein
