// The simulated owner of a node's SlotMigrator. It copies keys over the link, replicates the marks, and
// deletes leftover keys, as src/server/resharding does in the server.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <skein/cluster/node/migration/migrator.h>
#include <skein/cluster/node/types/effects.h>

#include "dataset.h"

namespace skein::sim {

class DataNode;
class Host;

class MigrationLink {
 public:
  // The first byte of the link's packets.
  static constexpr std::uint8_t kPacketKind = 100;

  MigrationLink(Host& host, DataNode& data) : host_(host), data_(data) {}

  void reset();
  void advance();
  void tick();
  [[nodiscard]] bool pauses_writes() const { return pauses_writes_; }

  void on_change(const Change& change);
  // Marks travel as numbers that MigrationRules maps to their text.
  [[nodiscard]] KeyValue own_marks() const;
  void follow_marks(KeyValue marks);

  void on_link_up(LinkId link);
  void on_link_down(LinkId link);
  void on_packet(LinkId link, std::string_view bytes);

 private:
  enum class Type : std::uint8_t { kEstablish, kControl, kChange, kError };
  struct Packet {
    std::uint8_t kind = kPacketKind;
    Type type = Type::kControl;
    LinkMessage message = LinkMessage::kAccept;
    NodeId id{};  // The source's ID or a shard ID.
    JobId job{};
    KeyValue slots = 0;
    Change change{};
  };

  [[nodiscard]] bool may_write() const;
  void perform(const MigrationStep& step);
  void on_establish(LinkId link, const Packet& packet);
  void send(LinkId link, const Packet& packet);
  void fail(const std::string& reason);

  Host& host_;
  DataNode& data_;
  LinkId link_;
  MonoTime opened_at_{};
  SlotBitmap slots_;
  bool is_streaming_ = false;
  bool takes_data_ = false;
  bool pauses_writes_ = false;
};

}  // namespace skein::sim
