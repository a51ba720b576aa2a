// Presents a replica group as a Sentinel would. Every data node but the primary is a replica, and every other
// node with a discovery port is a Sentinel.
#pragma once

#include <skein/base/group_view.h>
#include <skein/sentinel/listing.h>

namespace skein::sentinel {

class GroupListing final : public Listing {
 public:
  GroupListing(std::string_view name, const GroupView& view);

  [[nodiscard]] const std::string& run_id() const override { return own_id_; }
  [[nodiscard]] const std::vector<std::unique_ptr<Shard>>& shards() const override { return shards_; }
  [[nodiscard]] Shard* find(std::string_view name) override;
  [[nodiscard]] const std::string& shown(const Address& address) const override { return address.host; }

  // Returns the events that bring a subscriber from `before` to this listing.
  [[nodiscard]] std::vector<Event> events_since(const GroupListing& before) const;

 private:
  std::string own_id_;
  std::vector<std::unique_ptr<Shard>> shards_;
};

}  // namespace skein::sentinel
