#include <skein/server/cluster/start_check.h>

#include <fstream>
#include <sstream>

#include <fmt/format.h>

#include <skein/cluster/node/types/saved_state.h>
#include <skein/config/settings.h>
#include <skein/disk/file_reader.h>
#include <skein/disk/safe_file.h>
#include <skein/disk/writable.h>
#include <skein/net/listeners.h>
#include <skein/server/cluster/settings_file.h>

#include "cluster_start.h"

namespace skein {

Result<void> check_cluster_start(const Settings& settings) {
  if (auto usable = check_cluster_ports(settings); !usable) return usable;
  if (auto secrets = read_bus_secrets(settings); !secrets) return secrets.error();
  const std::uint16_t port = bus_port(settings);
  if (port == settings.port || port == settings.tls_port)
    return Error(fmt::format("cluster bus: port {} is also a client port; change cluster-port", port));
  if (auto bound = Listeners::check_tcp(settings.bind, port); !bound)
    return bound.error().within("cluster bus");
  const std::string& path = settings.cluster_config_file;
  if (auto writable = check_writable(path); !writable)
    return writable.error().within("cluster-config-file " + path);
  if (auto small = check_state_file_size(path); !small) return small.error();
  if (settings.cluster_settings) {
    if (const auto shared = peek_settings_file(LockedFile::resolve(path)); !shared) return shared.error();
  }
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  if (text.view().empty()) return {};
  const auto saved = parse_nodes_conf(text.view());
  return saved ? check_saved_role(*saved, settings)
               : saved.error().within("damaged cluster configuration file " + path);
}

}  // namespace skein
