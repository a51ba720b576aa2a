// The primaries, replicas and Sentinels that the SENTINEL commands report. A Sentinel lists those that it
// monitors, and the discovery port of a replica group lists the group's nodes.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <skein/sentinel/shard.h>

namespace skein::sentinel {

class Listing {
 public:
  virtual ~Listing() = default;

  [[nodiscard]] virtual const std::string& run_id() const = 0;
  [[nodiscard]] virtual const std::vector<std::unique_ptr<Shard>>& shards() const = 0;
  [[nodiscard]] virtual Shard* find(std::string_view name) = 0;
  // Returns the hostname or IP address to announce to clients and other instances.
  [[nodiscard]] virtual const std::string& shown(const Address& address) const = 0;

  // An instance's fields in SENTINEL MASTERS, REPLICAS and SENTINELS, with redis-sentinel's names and order.
  using Fields = std::vector<std::pair<std::string_view, std::string>>;
  [[nodiscard]] Fields fields_of(const Instance& instance, MonoTime now) const;
  // Returns the value of a `master<N>` field of INFO.
  [[nodiscard]] std::string info_line(const Shard& shard) const;
};

// Returns "ok", "sdown" or "odown".
[[nodiscard]] std::string_view status_name(const Shard& shard);
// Returns the text that identifies an instance in an event, given the announced hosts.
[[nodiscard]] std::string describe_instance(const Instance& instance, std::string_view host,
                                            std::string_view primary_host);

}  // namespace skein::sentinel
