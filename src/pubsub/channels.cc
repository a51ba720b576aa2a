#include <skein/pubsub/channels.h>

#include <algorithm>
#include <utility>

#include <skein/base/checksums.h>
#include <skein/base/text.h>

namespace skein {

namespace {

// The common prefix of the __keyspace@ and __keyevent@ notification channels.
constexpr std::string_view kKeyEvents = "__key";

bool matches_key_events(const Channel& channel) {
  if (channel.kind == ChannelKind::kShard) return false;
  const std::string_view name = channel.name;
  if (channel.kind == ChannelKind::kPlain) return name.starts_with(kKeyEvents);
  const std::string_view literal = name.substr(0, channel.literal);
  return literal.starts_with(kKeyEvents) || kKeyEvents.starts_with(literal);
}

}  // namespace

Channel& Channels::add(ChannelKind kind, std::string_view name) {
  auto channel = std::make_unique<Channel>();
  channel->name = name;
  channel->kind = kind;
  if (kind == ChannelKind::kPattern) {
    channel->literal = std::min(name.find_first_of("*?[\\"), name.size());
    channel->index = patterns_.size();
    patterns_.push_back(channel.get());
  }
  Channel& added = *channel;
  if (kind == ChannelKind::kShard) shard_names_.emplace(slot_of_key(name), added.name);
  key_event_channels_ += matches_key_events(added) ? 1 : 0;
  table(kind).emplace(std::string_view(added.name), std::move(channel));
  return added;
}

void Channels::remove(Channel& channel) {
  key_event_channels_ -= matches_key_events(channel) ? 1 : 0;
  if (channel.kind == ChannelKind::kPattern) {
    patterns_.back()->index = channel.index;
    patterns_[channel.index] = patterns_.back();
    patterns_.pop_back();
  }
  if (channel.kind == ChannelKind::kShard) shard_names_.erase({slot_of_key(channel.name), channel.name});
  const auto at = table(channel.kind).find(channel.name);
  table(channel.kind).erase(at);
}

void Channels::subscribe(Session& session, ChannelKind kind, std::string_view name) {
  const auto at = table(kind).find(name);
  Channel& channel = at != table(kind).end() ? *at->second : add(kind, name);
  if (session.subscriptions == nullptr) session.subscriptions = std::make_unique<Subscriptions>();
  const bool is_new = session.subscriptions->of(kind).emplace(&channel, channel.subscribers.size()).second;
  if (is_new) {
    channel.subscribers.push_back(&session);
    session.subscriptions->names += name.size();
  }
  session.update_push_gate();
}

// Removes a subscriber in constant time, by moving the channel's last subscriber into its position.
void Channels::leave(Session& session, Channel& channel) {
  auto& own = session.subscriptions->of(channel.kind);
  const auto at = own.find(&channel);
  Session* const last = channel.subscribers.back();
  last->subscriptions->of(channel.kind)[&channel] = at->second;
  channel.subscribers[at->second] = last;
  channel.subscribers.pop_back();
  own.erase(at);
  session.subscriptions->names -= channel.name.size();
  if (channel.subscribers.empty()) remove(channel);
}

void Channels::reset_if_unsubscribed(Session& session) {
  if (!session.subscriptions->empty()) return;
  session.subscriptions.reset();
  session.update_push_gate();
}

void Channels::unsubscribe(Session& session, ChannelKind kind, std::string_view name) {
  const auto at = table(kind).find(name);
  if (at == table(kind).end() || session.subscriptions == nullptr) return;
  Channel& channel = *at->second;
  if (!session.subscriptions->of(kind).contains(&channel)) return;
  leave(session, channel);
  reset_if_unsubscribed(session);
}

void Channels::forget(Session& session) {
  if (session.subscriptions == nullptr) [[likely]]
    return;
  for (auto& own : session.subscriptions->channels) {
    while (!own.empty()) leave(session, *own.begin()->first);
  }
  reset_if_unsubscribed(session);
}

std::vector<std::string> Channels::names_of(const Session& session, ChannelKind kind) {
  std::vector<std::string> names;
  if (session.subscriptions == nullptr) return names;
  for (const auto& [channel, index] : session.subscriptions->of(kind)) names.push_back(channel->name);
  return names;
}

void Channels::confirm(ReplyWriter& to, const Session& session, std::string_view word, ChannelKind kind,
                       const std::string_view* name) {
  const std::size_t left = session.subscriptions != nullptr ? session.subscriptions->count_with(kind) : 0;
  to.push(3);
  to.bulk(word);
  name != nullptr ? to.bulk(*name) : to.null();
  to.integer(static_cast<std::int64_t>(left));
}

std::size_t Channels::publish(std::string_view channel, std::string_view message) {
  std::size_t reached = 0;
  if (const auto at = table(ChannelKind::kPlain).find(channel); at != table(ChannelKind::kPlain).end()) {
    pushes_.send(at->second->subscribers, {"message", channel, message});
    reached += at->second->subscribers.size();
  }
  for (const Channel* pattern : patterns_) {
    const std::string_view text = pattern->name;
    const std::string_view literal = text.substr(0, pattern->literal);
    if (!channel.starts_with(literal)) continue;
    if (!glob_match(text.substr(literal.size()), channel.substr(literal.size()))) continue;
    pushes_.send(pattern->subscribers, {"pmessage", text, channel, message});
    reached += pattern->subscribers.size();
  }
  return reached;
}

std::size_t Channels::publish_to_shard(std::string_view channel, std::string_view message) {
  const auto at = table(ChannelKind::kShard).find(channel);
  if (at == table(ChannelKind::kShard).end()) return 0;
  pushes_.send(at->second->subscribers, {"smessage", channel, message});
  return at->second->subscribers.size();
}

void Channels::on_slots_moved(std::span<const Slot> slots) {
  std::vector<Channel*> moved;
  for (const Slot slot : slots) {
    for (auto at = shard_names_.lower_bound({slot, {}}); at != shard_names_.end() && at->first == slot; ++at)
      moved.push_back(table(ChannelKind::kShard).find(at->second)->second.get());
  }
  for (Channel* channel : moved) {
    const std::string name = channel->name;
    const std::string_view shown = name;
    const std::vector<Session*> subscribers = channel->subscribers;
    for (Session* session : subscribers) {
      leave(*session, *channel);
      ReplyWriter writer(session->begin_push());
      writer.set_protocol(session->protocol());
      confirm(writer, *session, "sunsubscribe", ChannelKind::kShard, &shown);
      reset_if_unsubscribed(*session);
    }
  }
}

std::size_t Channels::subscribers(ChannelKind kind, std::string_view name) const {
  const auto at = table(kind).find(name);
  return at != table(kind).end() ? at->second->subscribers.size() : 0;
}

}  // namespace skein
