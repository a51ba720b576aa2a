// Keyspace notifications: what happens to keys, told on channels (notify-keyspace-events).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <skein/base/time.h>
#include <skein/keyspace/hidden_slots.h>
#include <skein/keyspace/key_events.h>

namespace skein {

class Channels;

class KeyNotices final : public KeyListener {
 public:
  // The other nodes of a cluster, when what happens here is told there, too (notify-cluster-wide).
  class Elsewhere {
   public:
    virtual ~Elsewhere() = default;
    [[nodiscard]] virtual bool has_listeners() const = 0;
    virtual void tell(std::string_view channel, std::string_view event) = 0;
  };

  // Both must outlive it.
  // Keys in `hidden` slots cause no notifications.
  KeyNotices(KeyEvents& events, Channels& channels, const HiddenSlots* hidden = nullptr)
      : events_(events), hidden_(hidden), channels_(channels) {}

  // Bits of notify-keyspace-events (NotifyClass). Nothing is listened to that is not wanted, so it costs
  // nothing.
  void set(std::uint32_t classes);

  // Null: nobody else is told. Must outlive it, or be replaced.
  void set_elsewhere(Elsewhere* others) { elsewhere_ = others; }
  // Of a replica whose primary tells the same here: nobody is told twice.
  void set_silent(bool on) { is_silent_ = on; }

  void on_changed(const KeyChange& change) override;
  // Redis tells nobody either.
  void on_flushed(int) override {}

 private:
  KeyEvents& events_;
  const HiddenSlots* hidden_;
  Channels& channels_;
  std::uint32_t classes_ = 0;
  Elsewhere* elsewhere_ = nullptr;
  bool is_silent_ = false;
  std::string channel_;  // for its memory
};

}  // namespace skein
