#include "change_feed.h"

#include <algorithm>

#include <skein/base/text.h>

namespace skein::copy {

namespace {

// The memory of a name in the set, besides its text.
constexpr std::size_t kBytesPerName = 80;

// A server closes a subscriber that reads too slowly, and gives the reason only in its own log. The hint
// extends the first sentence, because the warning about a rescan shows only that one.
Error explain_lost_subscription(const Error& error) {
  return Error(
      error.message().substr(0, error.message().find(". ")) +
      "; if this repeats while the node is running, raise its client-output-buffer-limit for pubsub");
}

// A server that cannot save refuses PING, but still serves reads and announces changes.
bool is_pong(const Reply& reply) {
  return reply.kind == Reply::Kind::kError ? reply.text.starts_with("MISCONF")
                                           : !reply.parts.empty() && reply.parts[0].is_text("pong");
}

}  // namespace

ChangeFeed::~ChangeFeed() {
  {
    const std::scoped_lock lock(mutex_);
    is_stopping_ = true;
  }
  changed_.notify_all();
  for (Subscription& subscription : subscriptions_) subscription.reader.join();
}

Result<void> ChangeFeed::subscribe(ShardConnection primary) {
  BlockingClient& client = *primary.client;
  auto reply = client.call({"CLIENT", "ID"});
  if (reply) reply = client.call({"CLIENT", "TRACKING", "ON", "REDIRECT", Digits(reply->number), "BCAST"});
  if (reply) reply = client.call({"SUBSCRIBE", "__redis__:invalidate"});
  if (!reply) return reply.error().within(name_of(primary.shard));
  Subscription& subscription = subscriptions_.emplace_back(Subscription{std::move(primary)});
  subscription.reader = std::thread([this, &subscription] { run(subscription); });
  return {};
}

void ChangeFeed::insert(std::string key) {
  if (has_overflowed_) return;
  const std::size_t bytes = key.size() + kBytesPerName;
  if (pending_.insert(std::move(key)).second) bytes_ += bytes;
  if (bytes_ <= kMostBytes) return;
  has_overflowed_ = true;
  pending_ = {};
  status_ = Error(
      "the names of the changed keys take over 256 MiB, because keys change faster than they are copied");
}

Result<void> ChangeFeed::on_message(Reply& message) {
  if (is_pong(message)) return {};
  if (message.kind == Reply::Kind::kError) return Error("PING failed with " + message.text);
  if (message.parts.size() != 3 || !message.parts[0].is_text("message")) return {};
  Reply& keys = message.parts[2];
  if (keys.kind == Reply::Kind::kNull) return Error("it has flushed a database");
  for (Reply& key : keys.parts) {
    if (selection_.has_key(key.text)) {
      insert(std::move(key.text));
    } else {
      has_skipped_names_ = true;
    }
  }
  return {};
}

Result<void> ChangeFeed::exchange_ping(Subscription& subscription) {
  BlockingClient& client = *subscription.primary.client;
  if (auto sent = client.send("*1\r\n$4\r\nPING\r\n"); !sent) return explain_lost_subscription(sent.error());
  for (bool has_pong = false; !has_pong;) {
    auto replies = client.receive(1);
    if (!replies) return explain_lost_subscription(replies.error());
    const std::scoped_lock lock(mutex_);
    for (Reply& reply : *replies) {
      has_pong = has_pong || is_pong(reply);
      if (auto taken = on_message(reply); !taken) return taken;
    }
  }
  return {};
}

// The pings also detect a node that has stopped answering.
void ChangeFeed::run(Subscription& subscription) {
  constexpr milliseconds kPingInterval{20};
  for (;;) {
    const Result<void> exchanged = exchange_ping(subscription);
    std::unique_lock lock(mutex_);
    if (!exchanged && status_) status_ = exchanged.error().within(name_of(subscription.primary.shard));
    if (++subscription.pongs <= subscription.wanted_pongs || !status_) changed_.notify_all();
    changed_.wait_for(lock, kPingInterval, [&] {
      return is_stopping_ || !status_ || subscription.pongs < subscription.wanted_pongs;
    });
    if (is_stopping_ || !status_) return;
  }
}

// A server sends its invalidation messages at the end of an event loop iteration, so they can follow the
// reply to the first PING after a change, but not that to the second. One more PING may be on its way
// already.
Result<void> ChangeFeed::await_barrier() {
  std::unique_lock lock(mutex_);
  for (Subscription& subscription : subscriptions_) subscription.wanted_pongs = subscription.pongs + 3;
  changed_.notify_all();
  changed_.wait(lock, [&] {
    return !status_ || std::ranges::all_of(subscriptions_, [](const Subscription& subscription) {
      return subscription.pongs >= subscription.wanted_pongs;
    });
  });
  return status_;
}

Result<void> ChangeFeed::check() const {
  const std::scoped_lock lock(mutex_);
  return status_;
}

bool ChangeFeed::has_overflowed() const {
  const std::scoped_lock lock(mutex_);
  return has_overflowed_;
}

bool ChangeFeed::has_skipped_names() const {
  const std::scoped_lock lock(mutex_);
  return has_skipped_names_;
}

void ChangeFeed::add(std::string key) {
  const std::scoped_lock lock(mutex_);
  insert(std::move(key));
}

std::vector<std::string> ChangeFeed::take(std::size_t most) {
  const std::scoped_lock lock(mutex_);
  std::vector<std::string> keys;
  while (keys.size() < most && !pending_.empty()) {
    keys.push_back(std::move(pending_.extract(pending_.begin()).value()));
    bytes_ -= keys.back().size() + kBytesPerName;
  }
  return keys;
}

std::size_t ChangeFeed::size() const {
  const std::scoped_lock lock(mutex_);
  return pending_.size();
}

}  // namespace skein::copy
