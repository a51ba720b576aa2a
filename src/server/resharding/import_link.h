// The target's end of a migration link. It takes over the client that sent ESTABLISH, applies its commands
// as a replica would, and passes them on to this node's replicas and AOF. They get no replies.
#pragma once

#include <vector>

#include <skein/command/table/flags.h>
#include <skein/session/session.h>

#include "link_messages.h"

namespace skein {

class Dispatcher;
class ImportSaver;
class Keyspace;
class MemoryLimit;
class MigrationGate;
struct Prepared;
struct Settings;

class ImportLink final : private Peer {
 public:
  struct Parts {
    const Settings& settings;
    Keyspace& keyspace;
    Dispatcher& dispatcher;
    const MemoryLimit& memory;
    ImportSaver& saver;
    MigrationGate& gate;
    link_messages::Listener& listener;
  };
  ImportLink(Parts parts, Session& client, const SlotBitmap& slots, MonoTime now);

  // Returns how much of maxmemory an import leaves free if it may not evict, for the growth of hash tables.
  [[nodiscard]] static std::size_t memory_margin(const Settings& settings);

  [[nodiscard]] Session& client() const { return client_; }
  // Runs one request of the source. Returns false if the client has been suspended instead.
  bool run_or_delay(std::span<const std::string_view> arguments);
  // Returns why the import is waiting, or an empty string.
  [[nodiscard]] std::string_view describe_wait() const;
  void send(LinkMessage message, const ShardId& shard);
  // Sends ACK, and checks the timeout.
  void poll(MonoTime now);
  // Must be called before the link is destroyed. Sends the reason, if there is one. The source then closes
  // the connection.
  void end(std::string_view reason);

 private:
  void run(const Prepared& request);
  void run_control(std::span<const std::string_view> arguments);
  void on_note(std::string_view note, std::string_view value);
  void report_saved(std::string_view file);
  [[nodiscard]] bool has_memory_for(std::size_t bytes);
  void import_library(std::string_view code);
  [[nodiscard]] bool is_write_to_slots(const Prepared& request);
  void apply(const Prepared& request);
  void push(std::span<const std::string_view> words);

  // `applier_` has no connection.
  void close(bool /*after_replies*/) override {}
  [[nodiscard]] InputFigures input_figures() const override { return {}; }
  void wake() override {}

  Parts parts_;
  Session& client_;
  Session applier_;
  SlotBitmap slots_;
  std::vector<FoundKey> found_;
  bool is_accepted_ = false;
  bool takes_data_ = false;
  bool may_evict_ = true;
  std::size_t unchecked_bytes_ = 0;  // Imported since the last search for evictable keys.
  MonoTime acked_at_;
};

}  // namespace skein
