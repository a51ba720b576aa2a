// The fields of CLUSTER INFO, which are also exported as Prometheus metrics.
#pragma once

namespace skein {

class InfoText;
class Keyspace;
class Services;

// Writes the fields of CLUSTER INFO to `to`. The caller must ensure that cluster mode is enabled.
void write_cluster_info(const Services& services, const Keyspace& keyspace, InfoText& to);

}  // namespace skein
