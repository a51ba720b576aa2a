// Effects as the bytes of the replication stream: RESP arrays, SELECT before the first one and
// wherever the database changes, MULTI and EXEC around what leaves together.
//
// Commands are called what this node calls them (effect_names.h): its replicas have the same table.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <skein/base/ids.h>
#include <skein/replication/effect_names.h>

namespace skein {

class ReplicationLog;

class EffectEncoder {
 public:
  explicit EffectEncoder(ReplicationLog& log) : log_(log) { set_names({}); }
  void set_names(EffectNames names);

  // An effect by its command's original name.
  void add(int db, std::span<const std::string_view> arguments);
  // A call as it was made on this node: its name is the node's.
  void add_call(int db, std::span<const std::string_view> arguments);
  // An effect that is nothing to whoever keeps the data (PUBLISH).
  void add_for_replicas(int db, std::span<const std::string_view> arguments);
  // An effect that is for the file alone. The stream has a PING in its place.
  void add_for_file(int db, std::span<const std::string_view> arguments);
  // The effects added between these two calls are appended as a whole, in MULTI and EXEC if there is more
  // than one. Units nest: a unit inside another is a part of it.
  void begin_unit();
  void end_unit();
  // A command of the stream itself: PING, REPLCONF GETACK. Belongs to no database, and goes before a unit
  // that has not ended.
  void add_bare(std::span<const std::string_view> arguments);

  // A reader that begins here has selected no database yet.
  void forget_database() { selected_ = -1; }
  void set_database(int db) { selected_ = db; }
  [[nodiscard]] int database() const { return selected_; }

 private:
  void put(int db, std::string_view name, std::span<const std::string_view> arguments);
  void put_select(int db);
  void put_words(std::string_view name, std::span<const std::string_view> arguments);
  [[nodiscard]] bool write_straight(std::string_view name, std::span<const std::string_view> arguments);
  void append_scratch();

  ReplicationLog& log_;
  EffectNames names_;
  std::string multi_;  // as bytes of the stream
  std::string exec_;
  std::string select_;  // its name
  int selected_ = -1;
  int units_ = 0;  // begun and not ended
  std::size_t in_unit_count_ = 0;
  std::size_t unit_begins_at_ = 0;  // in the scratch
  std::size_t effect_begins_at_ = 0;
  // A part of the scratch that is for replicas alone.
  struct Aside {
    std::size_t from;
    std::size_t to;
    std::string instead;
  };
  std::vector<Aside> asides_;
  std::string scratch_;  // the effect or unit being put together
};

}  // namespace skein
