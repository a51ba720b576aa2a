// Exports INFO fields as Prometheus metrics.
#pragma once

#include <skein/base/time.h>

namespace skein {

class Keyspace;
class MetricsText;
class Services;

void write_info_metrics(const Services& services, const Keyspace& keyspace, Now now, MetricsText& to);

}  // namespace skein
