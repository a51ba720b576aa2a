// The target node's end of a slot migration's connection. It takes over the client that sent CLUSTER
// SYNCSLOTS ESTABLISH, applies the source's commands without replying, as a replica would, and propagates
// them to this node's replicas and AOF.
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

  // Returns the number of bytes below maxmemory that an import must leave free if it cannot evict keys. The
  // margin allows hash tables to grow.
  [[nodiscard]] static std::size_t memory_margin(const Settings& settings);

  [[nodiscard]] Session& client() const { return client_; }
  // Executes one request from the source node. If the import must wait, blocks the source's connection
  // instead and returns false.
  bool run_or_delay(std::span<const std::string_view> arguments);
  // Returns why the import is waiting, or an empty string.
  [[nodiscard]] std::string_view describe_wait() const;
  void send(LinkMessage message, const MigrationShardId& shard);
  // Sends a keepalive ACK when one is due, and fails the link if the source has been silent for repl-timeout.
  void poll(MonoTime now);
  // Stops the import. If `reason` is not empty, sends it as an error to the source node, which then closes
  // the connection. Call this function before destroying the link.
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

  // These Peer functions do nothing, because `applier_`, the session that executes the imported commands, has
  // no socket.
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
  std::size_t unchecked_bytes_ = 0;  // The bytes imported since the last check that evictable keys remain.
  MonoTime acked_at_;
};

}  // namespace skein
