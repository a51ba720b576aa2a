// maxmemory: keeps the node's memory within its limit, by evicting keys or by having writes refused.
//
// Asked before commands run. Memory above the limit is freed in slices of time, between which everybody gets
// their turn; while a slice is still to come nobody is refused. The choice of the key is
// keyspace/eviction.h's; the owner says which memory does not count and when no key may go.
#pragma once

#include <algorithm>
#include <memory>

#include <asio/io_context.hpp>

#include <skein/base/memory.h>
#include <skein/base/time.h>
#include <skein/config/settings.h>
#include <skein/keyspace/eviction.h>
#include <skein/keyspace/keyspace.h>
#include <skein/server/clients/turn.h>

namespace skein {

enum class MemoryVerdict : std::uint8_t {
  kWithin,      // or nobody asks: no limit, or not for this node to see to it
  kEvicting,    // too much, and less of it later
  kNothingToGo  // too much, and the policy lets nothing go: commands that take memory are refused
};

class MemoryLimit {
 public:
  struct Parts {
    asio::io_context& loop;
    const Settings& settings;
    Keyspace& keyspace;
    Turn& turn;
  };
  class Owner {
   public:
    virtual ~Owner() = default;
    // False while writers wait, data are loaded, or a primary sees to it.
    [[nodiscard]] virtual bool may_evict() const = 0;
    // Memory that keys must not go for: requests that have not been executed, output that was not read.
    [[nodiscard]] virtual std::size_t uncounted() const = 0;
    // Another thread is about to free a flushed data set.
    [[nodiscard]] virtual bool frees_pending() const = 0;
    // Bytes of deleted values, and of a background snapshot, that are still to be freed.
    [[nodiscard]] virtual std::size_t being_freed() const = 0;
    // Keys went: their removal is an effect, and clients may be told of it, in memory that is uncounted.
    virtual void on_evicted() = 0;
    // A slice has removed something, or tried to.
    virtual void on_slice(microseconds took) = 0;
    // `refuses` has changed, or `admit` has refused a command.
    virtual void on_refusal_changed() = 0;
  };
  MemoryLimit(Parts parts, Owner& owner);

  // Before commands run. With no limit set it costs nothing.
  void hold() {
    if (parts_.settings.has_memory_limit()) [[unlikely]]
      set(make_room());
  }
  // The settings have changed.
  void apply_settings(bool in_transaction);
  [[nodiscard]] std::size_t uncounted() const { return owner_.uncounted(); }
  [[nodiscard]] bool refuses() const { return verdict_ == MemoryVerdict::kNothingToGo; }
  // Whether so many bytes more would be within the limit with all gone that may go. Evicts nothing: what fits
  // is taken at once, and room is made for it afterwards.
  [[nodiscard]] bool fits(std::size_t bytes) const;
  // Like `fits`, for a command that is refused otherwise.
  [[nodiscard]] bool admit(std::size_t bytes);
  // Returns true while commands are refused, and for a while after the container's limit has refused a large
  // one. The operator may not know of that limit, and large commands can fail long before small ones do.
  [[nodiscard]] bool is_full() const;
  // Returns whether this many more bytes would be within the limit without any eviction.
  [[nodiscard]] bool has_free(std::size_t bytes) const {
    return !parts_.settings.has_memory_limit() || used() + bytes <= enough();
  }
  // Returns how many more bytes fit without any eviction. Requires that there is a limit.
  [[nodiscard]] std::size_t free_bytes() const {
    const std::size_t limit = enough();
    return limit - std::min(limit, used());
  }

  // For how long there has been too much, in all and now.
  [[nodiscard]] microseconds exceeded_in_all() const { return exceeded_before_ + exceeded_now(); }
  [[nodiscard]] microseconds exceeded_now() const;
  void reset_statistics() { exceeded_before_ = {}; }

 private:
  [[nodiscard]] MemoryVerdict make_room();
  // The bytes that are allocated once everything that was removed has been freed.
  [[nodiscard]] std::size_t used() const {
    // The size of flushed data is unknown, so assume that it is the whole dataset.
    if (owner_.frees_pending()) return without_keys_;
    // In the other order, a value that is freed between the two reads would count as used.
    const std::size_t being_freed = owner_.being_freed();
    const std::size_t allocated = allocated_bytes();
    return allocated - std::min(allocated, being_freed);
  }
  // The bytes that may be allocated: maxmemory, plus the uncounted memory for which no key must go.
  [[nodiscard]] std::size_t enough() const;
  [[nodiscard]] MemoryVerdict evict();
  void set(MemoryVerdict verdict);
  void continue_later();

  Parts parts_;
  Owner& owner_;
  VictimChooser chooser_;
  MemoryVerdict verdict_ = MemoryVerdict::kWithin;
  // The memory that the node takes with no key in it.
  std::size_t without_keys_;
  MonoTime exceeded_since_{};
  microseconds exceeded_before_{};
  MonoTime refused_at_{};  // `admit` last failed at this time, under the following ceiling.
  std::uint64_t refusing_ceiling_ = 0;
  bool continues_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

// How long one slice may take, by maxmemory-eviction-tenacity.
[[nodiscard]] microseconds eviction_slice(int tenacity);
// Nothing: the policy evicts nothing.
[[nodiscard]] std::optional<EvictionRule> eviction_rule(MaxmemoryPolicy policy, int samples);

}  // namespace skein
