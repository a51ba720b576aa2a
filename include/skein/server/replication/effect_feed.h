// Hands the effects of this node's own writes to the replication stream, as its primary.
//
// Listens only while a backlog is open or somebody reads: without replicas writes cost nothing.
#pragma once

#include <string>
#include <utility>

#include <skein/base/wire_words.h>
#include <skein/command/call.h>
#include <skein/command/table/command.h>
#include <skein/replication/effect_encoder.h>
#include <skein/replication/log.h>
#include <skein/replication/stream_check.h>

namespace skein {

// Sees each effect that changes data. The command has its original name or its name on this node.
class EffectTap {
 public:
  virtual ~EffectTap() = default;
  virtual void on_effect(std::span<const std::string_view> arguments) = 0;
};

class EffectFeed final : public EffectSink {
 public:
  explicit EffectFeed(ReplicationLog& log) : log_(log), writer_(log) {}

  void add(int db, std::span<const std::string_view> arguments) override {
    if (tap_ != nullptr) [[unlikely]]
      tap_->on_effect(arguments);
    if (is_for_62_) [[unlikely]]
      return writer_.add(db, for_redis_62(arguments));
    writer_.add(db, arguments);
  }
  void add_call(int db, std::span<const std::string_view> arguments) override {
    if (tap_ != nullptr) [[unlikely]]
      tap_->on_effect(arguments);
    if (is_for_62_) [[unlikely]]
      return writer_.add_call(db, for_redis_62(arguments));
    writer_.add_call(db, arguments);
  }
  void add_for_replicas(int db, std::span<const std::string_view> arguments) override {
    writer_.add_for_replicas(db, arguments);
  }
  void add_for_file(int db, std::span<const std::string_view> arguments) override {
    writer_.add_for_file(db, arguments);
  }
  void add_removal(int db, std::span<const std::string_view> arguments) override {
    const ReplOffset begin = log_.end();
    add(db, arguments);
    log_.note_no_client_writes(begin, log_.end());
  }
  void begin_unit() override { writer_.begin_unit(); }
  void end_unit() override { writer_.end_unit(); }
  [[nodiscard]] ReplOffset position() const override { return log_.end(); }

  // The names by which this node's clients call what was renamed are those of the stream.
  void name_commands(const CommandTable& commands) {
    EffectNames names;
    for (const Command* command : commands.renamed()) names.rename(command->name, command->called);
    writer_.set_names(std::move(names));
  }

  // Effects are in Redis 7.0's words, unless the oldest reader is older still.
  void suit(PeerAge oldest) { is_for_62_ = oldest == PeerAge::kRedis62; }
  void tell_oldest_peer(PeerAge age) { add_capability(wire_words::kOldestPeerIs, name_of(age)); }
  // Sends a value to Skein replicas as a capability, because all servers ignore those that they do not know.
  void add_capability(std::string_view prefix, std::string_view value) {
    const std::string word = std::string(prefix) + std::string(value);
    const std::string_view words[] = {"REPLCONF", "capa", word};
    writer_.add_bare(words);
  }

  void set_tap(EffectTap* tap) { tap_ = tap; }
  [[nodiscard]] bool has_tap() const { return tap_ != nullptr; }

  // Keep-alive, and the question how far each replica is.
  void ping() {
    static constexpr std::string_view kWords[] = {"PING"};
    writer_.add_bare(kWords);
  }
  void ask_acknowledgements() {
    static constexpr std::string_view kWords[] = {"REPLCONF", "GETACK", "*"};
    writer_.add_bare(kWords);
  }
  // A reader that begins here has selected no database: the next effect says which.
  void forget_database() { writer_.forget_database(); }
  [[nodiscard]] int database() const { return writer_.database(); }

 private:
  ReplicationLog& log_;
  EffectEncoder writer_;
  bool is_for_62_ = false;
  EffectTap* tap_ = nullptr;
};

}  // namespace skein
