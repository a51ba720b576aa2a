#include <skein/replication/module_peers.h>

#include <algorithm>

#include <skein/base/text.h>

namespace skein {

void ModulePeers::set(std::string_view name, ModuleSet lacked) {
  constexpr std::size_t kMaxPeerName = 300;
  std::string key(name.substr(0, kMaxPeerName));
  std::ranges::replace_if(
      key, [](char c) { return c <= ' ' || c > '~' || c == ';' || c == '='; }, '?');
  lacked_.erase(key);
  if (!key.empty() && !lacked.empty() && lacked_.size() < kMaxPeers) lacked_.emplace(std::move(key), lacked);
}

void ModulePeers::forget(ModuleSet modules) {
  for (auto& [name, lacked] : lacked_) lacked = lacked - modules;
  std::erase_if(lacked_, [](const auto& peer) { return peer.second.empty(); });
}

std::string ModulePeers::find_without(ModuleIndex module) const {
  for (const auto& [name, lacked] : lacked_) {
    if (lacked.has(module)) return name;
  }
  return {};
}

std::string ModulePeers::encode() const {
  std::string text;
  for (const auto& [name, lacked] : lacked_) text += (text.empty() ? "" : ";") + name + "=" + lacked.names();
  return text;
}

ModulePeers ModulePeers::decode(std::string_view text) {
  ModulePeers peers;
  for_each_listed(text, ';', [&](std::string_view item) {
    const std::string_view name = take_until('=', item);
    peers.set(name, ModuleSet::parse(item));
  });
  return peers;
}

}  // namespace skein
