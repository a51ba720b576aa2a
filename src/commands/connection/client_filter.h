// The filters that CLIENT LIST and CLIENT KILL share.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string_view>

#include <skein/command/call.h>
#include <skein/command/table/grammar.h>

namespace skein {

class ClientFilter {
 public:
  using Test = std::function<bool(const Session&)>;

  // Parses the filters from argument 2 on. If they are invalid, replies with an error and returns nullopt.
  // The result holds views of the call's arguments, so it must not outlive them. `skips_self` is the default
  // of SKIPME.
  [[nodiscard]] static std::optional<ClientFilter> parse(Call& call, bool skips_self);
  [[nodiscard]] static bool is_filter_name(std::string_view word);

  // Returns whether all filters accept the session.
  [[nodiscard]] bool matches(const Session& session) const;

 private:
  // Maps each filter name to its predicate. A repeated filter replaces the earlier one, except that NOT-ID
  // filters accumulate.
  std::multimap<std::string_view, Test> tests_;
};

// The syntax of the filters that are newer than Redis 7.0, for COMMAND DOCS.
inline constexpr ArgSpec kNewerClientFilters[] = {
    int_arg("maxage", "MAXAGE"),
    int_arg("idle", "IDLE"),
    text_arg("name", "NAME"),
    text_arg("flags", "FLAGS"),
    text_arg("lib-name", "LIB-NAME"),
    text_arg("lib-ver", "LIB-VER"),
    int_arg("db", "DB"),
    text_arg("capa", "CAPA"),
    text_arg("ip", "IP"),
    multiple(int_arg("not-client-id", "NOT-ID")),
    text_arg("not-client-type", "NOT-TYPE"),
    text_arg("not-username", "NOT-USER"),
    text_arg("not-addr", "NOT-ADDR"),
    text_arg("not-laddr", "NOT-LADDR"),
    text_arg("not-name", "NOT-NAME"),
    text_arg("not-flags", "NOT-FLAGS"),
    text_arg("not-lib-name", "NOT-LIB-NAME"),
    text_arg("not-lib-ver", "NOT-LIB-VER"),
    int_arg("not-db", "NOT-DB"),
    text_arg("not-capa", "NOT-CAPA"),
    text_arg("not-ip", "NOT-IP"),
};
inline constexpr ArgSpec kNewerClientFiltersArg =
    optional(multiple(since("7.4.0", one_of("more-filters", kNewerClientFilters))));

}  // namespace skein
