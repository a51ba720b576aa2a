// What some texts must satisfy beyond being texts. The refusals are redis's own sentences where it has one.
#pragma once

#include <skein/base/result.h>

#include <string_view>

namespace skein {

struct Settings;

Result<void> check_title(std::string_view text);
Result<void> check_shutdown_words(std::string_view text);
Result<void> check_activedefrag(std::string_view text);
Result<void> check_dbfilename(std::string_view text);
Result<void> check_appendfilename(std::string_view text);
Result<void> check_appenddirname(std::string_view text);
Result<void> check_locale(std::string_view text);
Result<void> check_ipv4(std::string_view text);
Result<void> check_ipv6(std::string_view text);
Result<void> check_hostname(std::string_view text);
Result<void> check_machine_name(std::string_view text);
Result<void> check_group_name(std::string_view text);
// An address or a name that others are told; empty: none.
Result<void> check_host(std::string_view text);

// Returns whether the cluster bus accepts peers that have neither a certificate nor the secret.
[[nodiscard]] bool has_unauthenticated_bus(const Settings& settings);
// Fails if `cluster-bus-port-protected-mode` forbids these settings.
Result<void> check_bus_protection(const Settings& settings);
// Fails if `cluster-settings yes` lacks a signed cluster bus.
Result<void> check_cluster_settings(const Settings& settings);

}  // namespace skein
