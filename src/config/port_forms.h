// Reads the values `port` and `port+N`, with which one file can give several servers their own tls-port and
// metrics-port.
#pragma once

#include <map>
#include <span>
#include <string>

#include <skein/config/parse.h>

namespace skein {

class PortForms {
 public:
  // Returns whether the line has one of these forms. A later line of the same directive replaces it.
  bool take(const Directive& row, std::span<const std::string> values, const Origin& origin);
  // Sets the ports, once `port` is final. `tls-port port` turns plaintext off, unless tls-share-port is set.
  [[nodiscard]] Result<void> resolve(Config& config) const;
  [[nodiscard]] bool is_used() const { return !forms_.empty(); }

 private:
  struct Form {
    std::uint64_t offset = 0;
    Origin origin;
  };
  std::map<std::string_view, Form> forms_;  // By directive.
};

}  // namespace skein
