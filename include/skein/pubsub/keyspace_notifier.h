// Publishes keyspace notifications, as configured by notify-keyspace-events.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <skein/base/time.h>
#include <skein/keyspace/hidden_slots.h>
#include <skein/keyspace/key_events.h>

namespace skein {

class Channels;

class KeyspaceNotifier final : public KeyListener {
 public:
  // Forwards notifications to the other cluster nodes when notify-cluster-wide is on.
  class Forwarder {
   public:
    virtual ~Forwarder() = default;
    [[nodiscard]] virtual bool has_subscribers() const = 0;
    virtual void forward(std::string_view channel, std::string_view event) = 0;
  };

  // `events` and `channels` must outlive this object. Keys in `hidden` slots cause no notifications.
  KeyspaceNotifier(KeyEvents& events, Channels& channels, const HiddenSlots* hidden = nullptr)
      : events_(events), hidden_(hidden), channels_(channels) {}

  // Applies notify-keyspace-events, given as NotifyClass bits. The notifier listens only for the enabled
  // events, so disabled events cost nothing.
  void set(std::uint32_t classes);

  // Sets the forwarder to other nodes, which must stay alive until it is replaced. Null disables forwarding.
  void set_forwarder(Forwarder* forwarder) { forwarder_ = forwarder; }
  // Suppresses notifications on a replica that already receives them from its primary, to avoid duplicates.
  void set_silent(bool on) { is_silent_ = on; }

  void on_changed(const KeyChange& change) override;
  // As in Redis, FLUSHDB and FLUSHALL cause no keyspace notification.
  void on_flushed(int) override {}

 private:
  KeyEvents& events_;
  const HiddenSlots* hidden_;
  Channels& channels_;
  std::uint32_t classes_ = 0;
  Forwarder* forwarder_ = nullptr;
  bool is_silent_ = false;
  std::string channel_;  // A buffer for the channel name, reused to avoid allocations.
};

}  // namespace skein
