#include <skein/pubsub/tracking.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include <skein/acl/verdict.h>
#include <skein/command/call.h>
#include <skein/command/table/key_finder.h>
#include <skein/config/settings.h>
#include <skein/pubsub/channels.h>

namespace skein {

namespace {

constexpr std::string_view kChannel = "__redis__:invalidate";

}  // namespace

void Tracking::start(Session& session, TrackingSession options) {
  const std::vector<std::string> added = std::exchange(options.prefixes, {});
  if (session.tracking == nullptr) {
    ++clients_;
  } else {
    options.prefixes = std::move(session.tracking->prefixes);
    options.prefixes_memory = session.tracking->prefixes_memory;
    options.caching = session.tracking->caching;
    options.caching_container = session.tracking->caching_container;
  }
  for (const std::string& prefix : added) {
    auto& subscribers = prefixes_[prefix].sessions;
    if (std::find(subscribers.begin(), subscribers.end(), session.id()) != subscribers.end()) continue;
    subscribers.push_back(session.id());
    options.prefixes.push_back(prefix);
    options.prefixes_memory += sizeof(std::string) + prefix.size();
  }
  session.tracking = std::make_unique<TrackingSession>(std::move(options));
  session.update_push_gate();
  listen_if_used();
}

void Tracking::stop(Session& session) {
  if (session.tracking == nullptr) return;
  for (const std::string& prefix : session.tracking->prefixes) {
    const auto at = prefixes_.find(prefix);
    if (at == prefixes_.end()) continue;
    std::erase(at->second.sessions, session.id());
    if (!at->second.sessions.empty()) continue;
    pending_prefixes_.erase(at->first);
    prefixes_.erase(at);
  }
  session.tracking.reset();
  session.update_push_gate();
  --clients_;
  listen_if_used();
}

void Tracking::listen_if_used() {
  KeyEvents& events = keyspace_.context().events;
  if (clients_ != 0) {
    events.listen(*this, KeyEvents::kAll & ~kEventsAside);
    calls_.listen(*this);
    return;
  }
  events.stop(*this);
  calls_.stop(*this);
  discard_table();
}

void Tracking::on_called(const Call& call) {
  TrackingSession* const tracking = call.session.tracking.get();
  if (tracking == nullptr) return;
  if (call.command.is(flag::kReadOnly) && !call.command.traits.runs_script && tracking->remembers()) {
    remember_keys(call);
    if (call.is_of_script() && call.compat().tracks_declared_keys) remember_keys(*call.caller);
  }
  // CLIENT CACHING applies only to the next command, but a whole transaction or script counts as one.
  if (call.origin == CallOrigin::kClient && call.session.transaction == nullptr)
    tracking->end_caching(call.command.container);
}

void Tracking::remember_keys(const Call& call) {
  found_.clear();
  if (!find_keys(call.command, call.arguments, found_) || is_without_slot(call.command, call.arguments))
    return;
  for (const FoundKey& found : found_) remember(call.session.id(), call.key(found.position));
}

void Tracking::remember(std::uint64_t session, const KeyRef& key) {
  if (!readers_.add(key, session, [this](std::uint64_t id) { return sessions_.find(id) == nullptr; })) return;
  // Clean up several keys for each one added, so that an oversized table eventually shrinks to its limit.
  trim_table(8);
}

void Tracking::trim_table(std::size_t most) {
  for (std::size_t i = 0; i < most && readers_.size() > limit_; ++i)
    invalidate_readers(*readers_.take_random(random_), 0);
  for (std::size_t i = 0; i < most && !discarded_.empty(); ++i) {
    discarded_.back().take_random(random_);
    if (discarded_.back().size() == 0) discarded_.pop_back();
  }
}

void Tracking::discard_table() {
  if (readers_.size() != 0) discarded_.push_back(std::move(readers_));
}

void Tracking::on_changed(const KeyChange& change) {
  const std::uint64_t by = keyspace_.context().caller;
  // For BCAST with NOLOOP, an expiry is not attributed to the client whose command triggered it, so that
  // client is notified too. As in Redis, the default tracking mode has no such exception.
  const std::uint64_t by_to_prefixes = (KeyEvents::only(change.event) & kEventsByTime) != 0 ? 0 : by;
  if (!prefixes_.empty()) queue_broadcasts(change.key.bytes, by_to_prefixes);
  if (const auto record = readers_.take(change.key)) invalidate_readers(*record, by);
}

// Queues a BCAST invalidation under each prefix that matches `key`. This function runs on every write, so it
// searches the sorted map instead of scanning it. If the last entry at or before the key is a prefix of the
// key, it is the longest match. Otherwise, no match can be longer than the leading bytes that the entry and
// the key share.
void Tracking::queue_broadcasts(std::string_view key, std::uint64_t by) {
  std::string_view begin = key;
  for (auto next = prefixes_.upper_bound(begin); next != prefixes_.begin();
       next = prefixes_.upper_bound(begin)) {
    auto& [prefix, subscribers] = *std::prev(next);
    if (!begin.starts_with(prefix)) {
      const auto end = std::mismatch(begin.begin(), begin.end(), prefix.begin(), prefix.end()).first;
      begin = begin.substr(0, static_cast<std::size_t>(end - begin.begin()));
      continue;
    }
    const auto [at, is_first] = subscribers.changed.try_emplace(std::string(key), by);
    if (!is_first && at->second != by) at->second = 0;
    pending_prefixes_.emplace(prefix, &subscribers);
    if (prefix.empty()) return;
    begin = begin.substr(0, prefix.size() - 1);
  }
}

void Tracking::invalidate_readers(const TrackedKeys::Record& record, std::uint64_t by) {
  const std::string_view keys[] = {record.key()};
  for (const std::uint64_t id : record.readers()) {
    Session* const session = sessions_.find(id);
    if (session == nullptr || session->tracking == nullptr || session->tracking->broadcasts) continue;
    if (session->tracking->skips_own && id == by) continue;
    send_invalidation(*session, keys);
  }
}

void Tracking::on_flushed(int) {
  discard_table();
  for (Session* session : sessions_.all()) {
    if (session->tracking != nullptr) send_invalidation(*session, {});
  }
}

void Tracking::send_broadcasts() {
  std::vector<std::string_view> keys;
  for (const auto& [prefix, subscribers] : std::exchange(pending_prefixes_, {})) {
    const auto changed = std::exchange(subscribers->changed, {});
    for (const std::uint64_t id : subscribers->sessions) {
      Session* const session = sessions_.find(id);
      if (session == nullptr || session->tracking == nullptr) continue;
      const bool hides_keys =
          session->shuts(gate::kRights) && settings_.acl_filter_keys && !may_read_all_keys(*session->user);
      keys.clear();
      for (const auto& [key, by] : changed) {
        if (hides_keys && !may_read_key(*session->user, key)) continue;
        if (by != id || !session->tracking->skips_own) keys.push_back(key);
      }
      if (!keys.empty()) send_invalidation(*session, keys);
    }
  }
}

void Tracking::send_invalidation(Session& session, std::span<const std::string_view> keys) {
  TrackingSession& tracking = *session.tracking;
  Session* target = &session;
  if (tracking.redirect != 0) {
    target = sessions_.find(tracking.redirect);
    if (target == nullptr || target->closing) {
      tracking.is_redirect_broken = true;
      if (session.protocol() == 2) return;
      ReplyWriter writer(session.begin_push());
      writer.set_protocol(3);
      writer.push(2);
      writer.bulk("tracking-redir-broken");
      writer.integer(static_cast<std::int64_t>(tracking.redirect));
      return;
    }
  }
  // RESP2 has no push type, so invalidations are sent as Pub/Sub messages. That requires a REDIRECT target
  // that is subscribed, which may be the tracking client itself.
  if (target->protocol() == 2 && (tracking.redirect == 0 || target->subscriptions == nullptr)) return;
  ReplyWriter writer(target->begin_push());
  writer.set_protocol(target->protocol());
  if (target->protocol() == 2) {
    writer.array(3);
    writer.bulk("message");
    writer.bulk(kChannel);
  } else {
    writer.push(2);
    writer.bulk("invalidate");
  }
  if (keys.empty()) return writer.null();
  writer.array(keys.size());
  for (const std::string_view key : keys) writer.bulk(key);
}

}  // namespace skein
