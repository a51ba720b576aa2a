// The servers that could not replicate the values of some built-in module. While one is listed, a primary
// creates no such values, so that the server can still sync when it returns.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include <skein/base/builtin_modules.h>

namespace skein {

class ModulePeers {
 public:
  // Further servers are not remembered, because any client may introduce itself as a replica.
  static constexpr std::size_t kMaxPeers = 32;

  // Records the modules that a server lacks. An empty set removes the server. `name` is an address or a node
  // ID.
  void set(std::string_view name, ModuleSet lacked);
  // Forgets that any server lacks these modules.
  void forget(ModuleSet modules);
  // Removes the servers for whose name `is_gone` returns true.
  template <typename IsGone>
  void remove_if(IsGone is_gone) {
    std::erase_if(lacked_, [&](const auto& peer) { return is_gone(peer.first); });
  }

  [[nodiscard]] bool empty() const { return lacked_.empty(); }
  // Returns the name of a server that lacks the module, or an empty string.
  [[nodiscard]] std::string find_without(ModuleIndex module) const;

  // The text is one word, such as "10.0.0.1:6379=json,bloom;10.0.0.2:6379=bloom". Invalid items are skipped.
  [[nodiscard]] std::string encode() const;
  [[nodiscard]] static ModulePeers decode(std::string_view text);

  friend bool operator==(const ModulePeers&, const ModulePeers&) = default;

 private:
  std::map<std::string, ModuleSet> lacked_;
};

}  // namespace skein
