// The events that changes to keys raise, and their listeners.
//
// A listener must not change the keyspace while it is being called. It records what concerns it, and acts
// when the command has ended.
#pragma once

#include <cstdint>
#include <vector>

#include <skein/base/builtin_modules.h>
#include <skein/keyspace/key_ref.h>

namespace skein {

// What happened to a key. The names are those of keyspace notifications.
enum class KeyEvent : std::uint8_t {
  kSet,
  kIncrby,
  kIncrbyfloat,
  kAppend,
  kSetrange,
  kDel,
  kExpire,
  kPersist,
  kExpired,
  kRenameFrom,
  kRenameTo,
  kCopyTo,
  kMoveFrom,
  kMoveTo,
  kRestore,
  kEvicted,
  kHset,
  kHincrby,
  kHincrbyfloat,
  kHdel,
  kHexpire,
  kHpersist,
  kHexpired,
  kLastFieldExpired,  // the key goes with it, which clients are told as `del`
  kSadd,
  kSrem,
  kSpop,
  kSinterstore,
  kSunionstore,
  kSdiffstore,
  kLpush,
  kRpush,
  kLpop,
  kRpop,
  kLset,
  kLinsert,
  kLtrim,
  kLrem,
  kZadd,
  kZincr,
  kZrem,
  kZremrangebyrank,
  kZremrangebyscore,
  kZremrangebylex,
  kZpopmin,
  kZpopmax,
  kZunionstore,
  kZinterstore,
  kZdiffstore,
  kZrangestore,
  kXadd,
  kXtrim,
  kXdel,
  kXsetid,
  kXgroupCreate,
  kXgroupSetid,
  kXgroupDestroy,
  kXgroupCreateconsumer,
  kXgroupDelconsumer,
  kSetbit,
  kPfadd,
  kGeosearchstore,
  kGeoradiusstore,
  kSortstore,
  kRecounted,  // a change without a name: bytes that nobody could read (PFCOUNT), a stream that a group has
               // made
  kGroupChanged,  // A consumer group has delivered, claimed or acknowledged entries. It has no notification.
  // Nothing that becomes of a value; told to those alone who ask for them by name.
  kNew,             // a key is there that was not; what it holds is told next
  kKeymiss,         // somebody has asked for a key that is not there
  kFirstOfModules,  // The events of the built-in modules follow, in the order of their registrations.
};

// Calls `visit(event, name)` for each event of the built-in modules.
template <typename Visit>
constexpr void for_each_module_event(Visit&& visit) {
  auto number = static_cast<unsigned>(KeyEvent::kFirstOfModules);
  for (const BuiltinModule& module : kBuiltinModules)
    for_each_listed(module.events, ' ',
                    [&](std::string_view name) { visit(static_cast<KeyEvent>(number++), name); });
}

// Does not compile for a name that no module has registered.
[[nodiscard]] consteval KeyEvent module_event(std::string_view wanted) {
  KeyEvent found = KeyEvent::kNew;
  for_each_module_event([&](KeyEvent event, std::string_view name) {
    if (name == wanted) found = event;
  });
  if (found == KeyEvent::kNew) throw "no such event";
  return found;
}

struct KeyChange {
  int db;
  const KeyRef& key;
  KeyEvent event;
};

class KeyListener {
 public:
  virtual ~KeyListener() = default;
  virtual void on_changed(const KeyChange& change) = 0;
  // Every key of `db` is about to vanish (or of all databases, db < 0).
  virtual void on_flushed(int db) = 0;
  // SWAPDB is about to exchange the keys of two databases.
  virtual void on_databases_swapped() {}
};

class KeyEvents {
 public:
  // A bit for each KeyEvent.
  using Mask = __uint128_t;
  static constexpr Mask only(KeyEvent event) { return Mask{1} << static_cast<unsigned>(event); }
  // All changes.
  static constexpr Mask kAll = ~(Mask{1} << static_cast<unsigned>(KeyEvent::kNew) |
                                 Mask{1} << static_cast<unsigned>(KeyEvent::kKeymiss));

  // From now on; whoever listens already hears of these instead. `listener` must outlive the events, or stop.
  void listen(KeyListener& listener, Mask events = kAll);
  void stop(KeyListener& listener);
  [[nodiscard]] bool has_listeners() const { return wanted_ != 0; }

  void tell(const KeyChange& change) const {
    if (wanted_ != 0 && (wanted_ & only(change.event)) != 0) [[unlikely]]
      tell_listeners(change);
  }
  void tell_swapped() const {
    for (const auto& [listener, events] : listeners_) listener->on_databases_swapped();
  }
  void tell_flushed(int db) const {
    for (const auto& [listener, events] : listeners_) listener->on_flushed(db);
  }

 private:
  struct Interest {
    KeyListener* listener;
    Mask events;
  };
  void tell_listeners(const KeyChange& change) const;
  [[nodiscard]] std::vector<Interest>::iterator find(const KeyListener& listener);
  void count_wanted();

  std::vector<Interest> listeners_;
  Mask wanted_ = 0;  // by any of them
};

// Those that no client has caused.
inline constexpr KeyEvents::Mask kEventsByTime = KeyEvents::only(KeyEvent::kExpired) |
                                                 KeyEvents::only(KeyEvent::kHexpired) |
                                                 KeyEvents::only(KeyEvent::kLastFieldExpired);

// The events that change only a stream's metadata or consumer groups. WATCH and tracking ignore them.
inline constexpr KeyEvents::Mask kEventsAside =
    KeyEvents::only(KeyEvent::kGroupChanged) | KeyEvents::only(KeyEvent::kXsetid) |
    KeyEvents::only(KeyEvent::kXgroupCreate) | KeyEvents::only(KeyEvent::kXgroupSetid) |
    KeyEvents::only(KeyEvent::kXgroupDestroy) | KeyEvents::only(KeyEvent::kXgroupCreateconsumer) |
    KeyEvents::only(KeyEvent::kXgroupDelconsumer);

}  // namespace skein
