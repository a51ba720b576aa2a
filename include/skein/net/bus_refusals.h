// Bus ports that end this node's calls for a reason of TLS or of the secret, for CLUSTER DOCTOR.
//
// To the member such a port is a closed one, and the operator would search the network.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/time.h>

namespace skein {

class BusRefusals {
 public:
  // Members say where others are, and may name any number of places.
  static constexpr std::size_t kMostPlaces = 1024;
  // Calls to a node that was met end with its handshake, and the operator asks later.
  static constexpr seconds kRemembered{60};

  // `place` is host and port.
  void on_refused(const std::string& place, std::string_view why, MonoTime now);
  void on_answered(const std::string& place) { places_.erase(place); }

  struct Told {
    std::string place;
    std::string why;
  };
  // Those that have refused more than once: a process that ends closes a link, too.
  [[nodiscard]] std::vector<Told> standing(MonoTime now) const;

 private:
  struct Last {
    std::string why;
    MonoTime at{};
    bool is_repeated = false;
  };
  std::map<std::string, Last> places_;
};

}  // namespace skein
