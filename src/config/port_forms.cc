#include "port_forms.h"

#include <skein/base/text.h>

namespace skein {

bool PortForms::take(const Directive& row, std::span<const std::string> values, const Origin& origin) {
  if (row.name != "tls-port" && row.name != "metrics-port") return false;
  forms_.erase(row.name);
  const std::string value = values.size() == 1 ? to_lower(values[0]) : "";
  constexpr std::string_view kPrefix = "port+";
  const auto offset = value == "port"              ? std::optional<std::uint64_t>(0)
                      : value.starts_with(kPrefix) ? parse_uint64(value.substr(kPrefix.size()))
                                                   : std::nullopt;
  if (!offset || *offset > UINT16_MAX) return false;
  forms_[row.name] = {*offset, origin};
  return true;
}

Result<void> PortForms::resolve(Config& config) const {
  const std::uint64_t base =
      config->port != 0 || forms_.contains("tls-port") ? config->port : config->tls_port;
  for (const auto& [name, form] : forms_) {
    if (base == 0) return config_error(form.origin, name, "it follows port, which is 0");
    if (auto result = config.set(name, std::to_string(base + form.offset)); !result)
      return config_error(form.origin, name, result.error().message());
  }
  const bool replaces_port =
      forms_.contains("tls-port") && config->tls_port == base && !config->tls_share_port;
  return replaces_port ? config.set("port", "0") : Result<void>();
}

}  // namespace skein
