#include <skein/server/clients/client_memory.h>

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include <skein/base/memory.h>
#include <skein/session/session_line.h>

namespace skein {

namespace {

// Clients that use at most this many bytes are never evicted. redis-server allocates this much for any
// recently active client.
constexpr std::size_t kSmallClient = 20 * 1024;

bool is_evictable(const Client& client) {
  return client.held > kSmallClient && !client.session.no_evict && !client.session.is_replica() &&
         client.life != Client::Life::kClosed;
}

std::size_t growth_between_checks(std::size_t limit) {
  constexpr std::size_t kMinStep = std::size_t{1024} * 1024;
  return std::max(limit / 32, kMinStep);
}

}  // namespace

std::size_t client_memory_limit(const Settings& settings) {
  const std::int64_t limit = settings.maxmemory_clients;
  if (limit >= 0) return static_cast<std::size_t>(limit);
  return settings.effective_maxmemory() / 100 * static_cast<std::size_t>(-limit);
}

void ClientMemory::set_limit(std::size_t bytes) {
  if (bytes == limit_) return;
  const bool was_limited = is_limited();
  limit_ = bytes;
  clients_.net().limit_input_growth(is_limited() ? growth_between_checks(limit_) : 0);
  none_evictable_ = false;
  if (is_limited() == was_limited) return;
  held_ = 0;
  clients_.each([](Client& client) {
    client.held = 0;
    client.session.output().set_observer(nullptr);
  });
  if (is_limited()) count_all();
}

void ClientMemory::count(Client& client) {
  Output& output = client.session.output();
  const bool is_closed = client.life == Client::Life::kClosed;
  // A closed client is destroyed only after this event loop iteration, but its replies can be freed now.
  if (is_closed && !output.empty()) output.end_at(output.size());
  client.counted_by = this;
  output.set_observer(&client);
  const bool counts = !is_closed && !client.session.is_replica();
  const std::size_t now = counts ? sizeof client.session + memory_of(client.session) : 0;
  const std::size_t before = std::exchange(client.held, now);
  held_ += now - before;  // Unsigned wraparound makes this correct for a decrease too.
  if (now > before && is_evictable(client)) none_evictable_ = false;
  if (now > before) grown_ += now - before;
}

void ClientMemory::on_grown(Client& client, std::size_t bytes) {
  client.held += bytes;
  held_ += bytes;
  grown_ += bytes;
  if (is_evictable(client) || client.life == Client::Life::kClosed) none_evictable_ = false;
  // Enforce the limit here only for large output. A short reply is normally sent before the check at the end
  // of the event loop iteration, and should not cause an eviction.
  if (client.session.output().size() + bytes > kSmallClient) enforce();
}

// Returns the allocator's free pages to the kernel when those pages plus the clients' buffers exceed the
// limit. jemalloc keeps freed pages resident for several seconds, and does not split a large free range for a
// small allocation. Without a purge, new replies would take fresh pages while an evicted client's pages are
// still resident.
void ClientMemory::purge_if_due() {
  const std::size_t step = growth_between_checks(limit_);
  if (grown_ < step || held_ < step) return;
  grown_ = 0;
  if (held_ + read_allocator_figures().dirty > limit_ + step) give_back_unused_memory();
}

void ClientMemory::count_all() {
  clients_.each([this](Client& client) { count(client); });
}

void ClientMemory::forget(Client& client) {
  client.session.output().set_observer(nullptr);
  held_ -= std::exchange(client.held, 0);
}

void ClientMemory::enforce() {
  if (!is_limited()) return;
  purge_if_due();
  if (held_ <= limit_ || none_evictable_) return;
  // Recount before evicting, because the running total includes estimates and replies that have already been
  // sent.
  count_all();
  if (held_ <= limit_) return;
  std::vector<Client*> candidates;
  clients_.each([&](Client& client) {
    if (is_evictable(client)) candidates.push_back(&client);
  });
  std::sort(candidates.begin(), candidates.end(),
            [](const Client* a, const Client* b) { return a->held > b->held; });
  for (Client* const client : candidates) {
    if (held_ <= limit_) return;
    log_("clients beyond maxmemory-clients", LogLevel::kNotice,
         fmt::format("Evicting client: {}", Clients::describe(client->session)));
    ++evicted_;
    clients_.close(*client, false);
    count(*client);
  }
  none_evictable_ = held_ > limit_;
}

}  // namespace skein
