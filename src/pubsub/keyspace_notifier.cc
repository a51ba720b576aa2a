#include <skein/pubsub/keyspace_notifier.h>

#include <array>
#include <string_view>

#include <skein/base/text.h>
#include <skein/config/settings.h>
#include <skein/pubsub/channels.h>

namespace skein {

namespace {

struct Notification {
  KeyEvent event{};
  std::uint32_t notify_class = 0;
  std::string_view name{};
};

constexpr Notification kCoreNotifications[] = {
    {KeyEvent::kSet, kNotifyString, "set"},
    {KeyEvent::kIncrby, kNotifyString, "incrby"},
    {KeyEvent::kIncrbyfloat, kNotifyString, "incrbyfloat"},
    {KeyEvent::kAppend, kNotifyString, "append"},
    {KeyEvent::kSetrange, kNotifyString, "setrange"},
    {KeyEvent::kDel, kNotifyGeneric, "del"},
    {KeyEvent::kExpire, kNotifyGeneric, "expire"},
    {KeyEvent::kPersist, kNotifyGeneric, "persist"},
    {KeyEvent::kExpired, kNotifyExpired, "expired"},
    {KeyEvent::kRenameFrom, kNotifyGeneric, "rename_from"},
    {KeyEvent::kRenameTo, kNotifyGeneric, "rename_to"},
    {KeyEvent::kCopyTo, kNotifyGeneric, "copy_to"},
    {KeyEvent::kMoveFrom, kNotifyGeneric, "move_from"},
    {KeyEvent::kMoveTo, kNotifyGeneric, "move_to"},
    {KeyEvent::kRestore, kNotifyGeneric, "restore"},
    {KeyEvent::kEvicted, kNotifyEvicted, "evicted"},
    {KeyEvent::kHset, kNotifyHash, "hset"},
    {KeyEvent::kHincrby, kNotifyHash, "hincrby"},
    {KeyEvent::kHincrbyfloat, kNotifyHash, "hincrbyfloat"},
    {KeyEvent::kHdel, kNotifyHash, "hdel"},
    {KeyEvent::kHexpire, kNotifyHash, "hexpire"},
    {KeyEvent::kHpersist, kNotifyHash, "hpersist"},
    {KeyEvent::kHexpired, kNotifyHash, "hexpired"},
    {KeyEvent::kLastFieldExpired, kNotifyGeneric, "del"},
    {KeyEvent::kSadd, kNotifySet, "sadd"},
    {KeyEvent::kSrem, kNotifySet, "srem"},
    {KeyEvent::kSpop, kNotifySet, "spop"},
    {KeyEvent::kSinterstore, kNotifySet, "sinterstore"},
    {KeyEvent::kSunionstore, kNotifySet, "sunionstore"},
    {KeyEvent::kSdiffstore, kNotifySet, "sdiffstore"},
    {KeyEvent::kLpush, kNotifyList, "lpush"},
    {KeyEvent::kRpush, kNotifyList, "rpush"},
    {KeyEvent::kLpop, kNotifyList, "lpop"},
    {KeyEvent::kRpop, kNotifyList, "rpop"},
    {KeyEvent::kLset, kNotifyList, "lset"},
    {KeyEvent::kLinsert, kNotifyList, "linsert"},
    {KeyEvent::kLtrim, kNotifyList, "ltrim"},
    {KeyEvent::kLrem, kNotifyList, "lrem"},
    {KeyEvent::kZadd, kNotifyZset, "zadd"},
    {KeyEvent::kZincr, kNotifyZset, "zincr"},
    {KeyEvent::kZrem, kNotifyZset, "zrem"},
    {KeyEvent::kZremrangebyrank, kNotifyZset, "zremrangebyrank"},
    {KeyEvent::kZremrangebyscore, kNotifyZset, "zremrangebyscore"},
    {KeyEvent::kZremrangebylex, kNotifyZset, "zremrangebylex"},
    {KeyEvent::kZpopmin, kNotifyZset, "zpopmin"},
    {KeyEvent::kZpopmax, kNotifyZset, "zpopmax"},
    {KeyEvent::kZunionstore, kNotifyZset, "zunionstore"},
    {KeyEvent::kZinterstore, kNotifyZset, "zinterstore"},
    {KeyEvent::kZdiffstore, kNotifyZset, "zdiffstore"},
    {KeyEvent::kZrangestore, kNotifyZset, "zrangestore"},
    {KeyEvent::kXadd, kNotifyStream, "xadd"},
    {KeyEvent::kXtrim, kNotifyStream, "xtrim"},
    {KeyEvent::kXdel, kNotifyStream, "xdel"},
    {KeyEvent::kXsetid, kNotifyStream, "xsetid"},
    {KeyEvent::kXgroupCreate, kNotifyStream, "xgroup-create"},
    {KeyEvent::kXgroupSetid, kNotifyStream, "xgroup-setid"},
    {KeyEvent::kXgroupDestroy, kNotifyStream, "xgroup-destroy"},
    {KeyEvent::kXgroupCreateconsumer, kNotifyStream, "xgroup-createconsumer"},
    {KeyEvent::kXgroupDelconsumer, kNotifyStream, "xgroup-delconsumer"},
    {KeyEvent::kSetbit, kNotifyString, "setbit"},
    {KeyEvent::kPfadd, kNotifyString, "pfadd"},
    {KeyEvent::kGeosearchstore, kNotifyZset, "geosearchstore"},
    {KeyEvent::kGeoradiusstore, kNotifyZset, "georadiusstore"},
    {KeyEvent::kSortstore, kNotifyList, "sortstore"},
    {KeyEvent::kRecounted, 0, {}},
    {KeyEvent::kGroupChanged, 0, {}},
    {KeyEvent::kNew, kNotifyNew, "new"},
    {KeyEvent::kKeymiss, kNotifyKeyMiss, "keymiss"},
};

static_assert(std::size(kCoreNotifications) == static_cast<std::size_t>(KeyEvent::kFirstOfModules));

// Indexed by KeyEvent.
constexpr auto kNotifications = [] {
  std::array<Notification, 8 * sizeof(KeyEvents::Mask)> rows{};
  for (const Notification& row : kCoreNotifications) rows.at(static_cast<std::size_t>(row.event)) = row;
  for_each_module_event([&](KeyEvent event, std::string_view name) {
    rows.at(static_cast<std::size_t>(event)) = {event, kNotifyModule, name};
  });
  return rows;
}();

}  // namespace

void KeyspaceNotifier::set(std::uint32_t classes) {
  if (classes == classes_) return;
  classes_ = classes;
  KeyEvents::Mask wanted = 0;
  for (const Notification& notification : kNotifications) {
    if ((classes & notification.notify_class) != 0) wanted |= KeyEvents::only(notification.event);
  }
  const bool has_channels = (classes & (kNotifyKeyspace | kNotifyKeyevent)) != 0;
  wanted != 0 && has_channels ? events_.listen(*this, wanted) : events_.stop(*this);
}

void KeyspaceNotifier::on_changed(const KeyChange& change) {
  // Skip building the notification if there are no local or remote subscribers.
  const bool has_remote_subscribers = forwarder_ != nullptr && forwarder_->has_subscribers();
  if (is_silent_ || (!channels_.has_subscribers() && !has_remote_subscribers)) return;
  if (hidden_ != nullptr && hidden_->has(change.key.slot)) return;
  const Notification& notification = kNotifications[static_cast<std::size_t>(change.event)];
  const auto publish = [&](std::string_view kind, std::string_view about, std::string_view message) {
    channel_ = kind;
    channel_ += Digits(change.db);
    channel_ += "__:";
    channel_ += about;
    channels_.publish(channel_, message);
    if (has_remote_subscribers) forwarder_->forward(channel_, message);
  };
  if ((classes_ & kNotifyKeyspace) != 0) publish("__keyspace@", change.key.bytes, notification.name);
  if ((classes_ & kNotifyKeyevent) != 0) publish("__keyevent@", notification.name, change.key.bytes);
}

}  // namespace skein
