// Makes a primary's function libraries match the shared ones. It writes to the replication stream and the AOF
// as FUNCTION does, so a replica only compares.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/result.h>

namespace skein {

class Dispatcher;
class Functions;
class Keyspace;
class Role;
struct NodeFacts;
struct Settings;

// The shared names that a node has not applied, each with the reason.
using UnappliedNames = std::map<std::string, std::string>;

class LibraryLoader {
 public:
  struct Parts {
    const Settings& settings;
    Keyspace& keyspace;
    Functions& functions;
    const Role& role;
    const NodeFacts& facts;
    Dispatcher& dispatcher;
  };
  explicit LibraryLoader(Parts parts) : parts_(parts) {}

  // Loads and deletes libraries if this node may write, and returns those that still differ. It must not be
  // called during a command.
  [[nodiscard]] UnappliedNames update();
  // Returns whether the dataset's libraries or the node's ability to write have changed since update().
  [[nodiscard]] bool is_outdated() const;

 private:
  // Returns why this node must not change its libraries now, or "".
  [[nodiscard]] std::string_view find_obstacle() const;
  [[nodiscard]] Result<void> load(const std::vector<std::string>& codes);

  Parts parts_;
  std::uint64_t revision_ = 0;
  std::string_view obstacle_;
};

}  // namespace skein
