#include <skein/net/bus_link.h>

#include <algorithm>
#include <utility>

#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/net/tls.h>

#include "bus_connection.h"

namespace skein {

namespace {

constexpr std::size_t kReadBuffer = 64 * 1024;
// Of more names than this the others are not told of.
constexpr std::size_t kMaxUnknownNames = 256;

}  // namespace

std::string_view describe(BusTrouble trouble) {
  switch (trouble) {
    case BusTrouble::kNoPackets: return "the peer sent data that is not a cluster bus packet";
    case BusTrouble::kTooLarge: return "the peer exceeded the input limit";
    case BusTrouble::kOverLimit: return "the peer is not reading and its output buffer limit was reached";
    case BusTrouble::kCrowdedOut:
      return "no known node has used this connection, and too many newer connections are open";
    case BusTrouble::kNoMember: return "no known node has used this connection within the node timeout";
    case BusTrouble::kUnsigned: return "a packet is not signed with cluster-secret or the password";
    case BusTrouble::kWrongSecret: return "a packet is signed with another cluster-secret, or is forged";
    case BusTrouble::kSecretAsked:
      return "the other end asks for a cluster-secret, and this node has none. It also does so if it has a "
             "password or is in protected mode, and does not know this node";
    case BusTrouble::kSecretRefused: return "the other end rejects this node's cluster-secret";
    case BusTrouble::kChallengeRefused:
      return "the other end disconnects when asked for the cluster-secret, so it probably has none";
    case BusTrouble::kTlsAsked: return "the other end accepts only TLS, and this node has tls-cluster no";
    case BusTrouble::kPasswordRefused:
      return "the other end has a cluster-secret, or another password in masterauth or requirepass";
    case BusTrouble::kNoPassword:
      return "an unknown node has not proved that it has this node's password. To add it, give it the same "
             "masterauth or requirepass. If it runs Redis or Skein 0.4.0, set cluster-secret-mode accept on "
             "the members until it has joined, or in a cluster send CLUSTER MEET with its address to a member";
    case BusTrouble::kProtectedMode:
      return "protected mode refuses unknown nodes on other hosts. To add one, set the same requirepass on "
             "every node, or protected-mode no on a trusted network";
    case BusTrouble::kTlsFailed:
      return "TLS has failed, so this node tries plaintext next. Give the other node a certificate of the same "
             "CA, or set tls-cluster yes here to forbid plaintext";
    case BusTrouble::kOldWay: return "the TLS settings, cluster-secret or password have changed";
  }
  return "";
}

bool is_refusal(BusTrouble trouble) {
  return trouble == BusTrouble::kUnsigned || trouble == BusTrouble::kWrongSecret ||
         trouble == BusTrouble::kSecretAsked || trouble == BusTrouble::kSecretRefused ||
         trouble == BusTrouble::kChallengeRefused || trouble == BusTrouble::kTlsAsked ||
         trouble == BusTrouble::kPasswordRefused || trouble == BusTrouble::kNoPassword ||
         trouble == BusTrouble::kProtectedMode || trouble == BusTrouble::kTlsFailed;
}

Bus::Bus(asio::io_context& loop, BusOwner& owner, BusSettings settings)
    : loop_(loop),
      front_(LoopFront::of(loop)),
      owner_(owner),
      settings_(std::move(settings)),
      listeners_(
          loop, [this](Accepted accepted) { accept(std::move(accepted)); },
          [this](const std::string& why) { owner_.on_bus_accept_failed(why); }),
      read_buffer_(kReadBuffer) {}

Bus::~Bus() { stop(); }

Result<void> Bus::listen(const std::vector<std::string>& addresses, std::uint16_t port) {
  listeners_.set_mark(settings_.mark);
  return listeners_.listen_tcp(addresses, {port}, settings_.backlog);
}

void Bus::set(BusSettings settings) {
  const bool changes_derived_secret =
      settings.secrets != settings_.secrets && (secrets().is_derived() || settings.secrets->is_derived());
  settings_ = std::move(settings);
  for (const auto& [key, link] : links_) link->follow_settings(changes_derived_secret);
}

void Bus::stop() {
  listeners_.close();
  for (const auto& [key, link] : links_) link->drop();
  links_.clear();
  strangers_.clear();
  *running_ = false;
}

void Bus::accept(Accepted accepted) {
  Tls& tls = Tls::of(loop_.get_executor());
  if (tls.context() == nullptr && settings_.takes_plain) return admit(std::move(accepted.stream));
  tls.shake_hands(Tls::Lane::kBus, std::move(accepted.stream),
                  {.may_be_plain = settings_.takes_plain,
                   .alerts_plain = true,
                   .most_waiting = settings_.max_strangers},
                  [this, running = running_, peer = std::move(accepted.address)](HandshakeResult shaken) {
                    if (!*running) return;
                    if (!shaken.why.empty()) owner_.on_bus_handshake_failed(peer, shaken.why);
                    if (shaken.stream.is_open() && (settings_.takes_plain || !shaken.stream.is_plain()))
                      admit(std::move(shaken.stream));
                  });
}

// Whoever comes now is as likely to be wanted as whoever has said nothing yet: the oldest goes. A member
// that had to go comes again, and is known by the first packet after this node has heard of it.
void Bus::admit(ByteStream stream) {
  end_strangers(settings_.max_strangers - std::min<std::size_t>(settings_.max_strangers, 1));
  if (links_.size() >= settings_.max_links && !strangers_.empty()) end_strangers(strangers_.size() - 1);
  // What is dropped here closes its socket.
  if (links_.size() >= settings_.max_links) return;
  const BusKey key = owner_.on_bus_accepted();
  const auto link = std::make_shared<BusLink>(*this, key, LoopStream(loop_.get_executor(), std::move(stream)),
                                              true, read_boot_clock());
  links_.emplace(key, link);
  strangers_.insert(key);
  link->begin();
}

void Bus::open(BusKey key, const std::string& host, std::uint16_t port, const std::string& tls_name) {
  const auto link =
      std::make_shared<BusLink>(*this, key, LoopStream(loop_.get_executor()), false, read_boot_clock());
  const bool has_room = links_.size() < settings_.max_links;
  links_.emplace(key, link);
  has_room ? link->connect(host, port, tls_name) : link->give_up();
}

void Bus::end_strangers(std::size_t beyond) {
  while (strangers_.size() > beyond) {
    const auto link = links_.at(*strangers_.begin());
    link->end_with(BusTrouble::kCrowdedOut);
  }
}

void Bus::tick(MonoTime now) {
  while (!strangers_.empty()) {
    const auto link = links_.at(*strangers_.begin());
    if (now - link->since() <= settings_.strangers_patience) break;
    link->end_with(BusTrouble::kNoMember);
  }
  for (const auto& [key, link] : links_) link->poll_progress(now);
  const auto has_stalled = [&](const auto& link) { return now - link.second >= kLagTimeout; };
  if (std::erase_if(lagging_, has_stalled) != 0 && lagging_.empty()) owner_.on_bus_caught_up();
  strangers_packets_ = 0;
  for (const BusKey key : std::exchange(unread_, {})) {
    if (const auto at = links_.find(key); at != links_.end()) at->second->resume();
  }
}

bool Bus::may_read_stranger(BusKey key) {
  if (strangers_packets_ < kStrangersPacketsPerTick) return true;
  unread_.push_back(key);
  return false;
}

void Bus::close(BusKey key) {
  const auto at = links_.find(key);
  if (at == links_.end()) return;
  const auto link = at->second;
  links_.erase(at);
  strangers_.erase(key);
  link->close();
}

void Bus::vouch(BusKey key) {
  const auto at = links_.find(key);
  if (at == links_.end()) return;
  at->second->vouch();
  strangers_.erase(key);
}

bool Bus::is_vouched_for(BusKey key) const {
  const auto at = links_.find(key);
  return at != links_.end() && at->second->is_vouched_for();
}

Bus::Protection Bus::protection_of(BusKey link) const {
  const auto at = links_.find(link);
  return at == links_.end() ? Protection{} : Protection{at->second->is_signed(), !at->second->is_plain()};
}

void Bus::send(BusKey key, std::shared_ptr<const std::string> bytes, bool urgent) {
  const auto at = links_.find(key);
  if (at != links_.end()) at->second->send(std::move(bytes), urgent);
}

// A write costs this node and its peer far more than a message does. A message that follows closely on others
// therefore waits for further ones, as with Nagle's algorithm, but only for a fixed time.
bool Bus::delay_messages(BusKey link) {
  constexpr microseconds kDelay{200};
  if (delayed_.empty()) {
    if (read_boot_clock() - messages_written_at_ >= kDelay) return false;
    delay_timer_.expires_after(kDelay);
    delay_timer_.async_wait([this, running = running_](const asio::error_code& error) {
      if (error || !*running) return;
      for (const BusKey key : std::exchange(delayed_, {})) {
        if (const auto at = links_.find(key); at != links_.end()) at->second->write_late();
      }
    });
  }
  if (std::ranges::find(delayed_, link) == delayed_.end()) delayed_.push_back(link);
  return true;
}

void Bus::on_progress(BusKey link, bool is_lagging, MonoTime now) {
  if (is_lagging) {
    lagging_[link] = now;
  } else if (lagging_.erase(link) != 0 && lagging_.empty()) {
    owner_.on_bus_caught_up();
  }
}

void Bus::lost(BusKey key) {
  links_.erase(key);
  strangers_.erase(key);
  owner_.on_bus_down(key);
}

void Bus::trouble_later(BusKey key, std::string peer, BusTrouble trouble) {
  asio::post(loop_, [this, running = running_, key, peer = std::move(peer), trouble] {
    if (*running) owner_.on_bus_trouble(key, peer, trouble);
  });
}

void Bus::tls_was_asked(const std::string& place) {
  if (settings_.may_call_with_tls && tls_only_.size() < BusRefusals::kMaxAddresses) tls_only_.insert(place);
}

void Bus::name_was_unknown(const std::string& name, const std::string& why) {
  if (unknown_names_.size() < kMaxUnknownNames && unknown_names_.insert(name).second) {
    owner_.on_bus_name_unknown(name, why);
  }
}

Bus::LinkFigures Bus::figures(BusKey key) const {
  const auto at = links_.find(key);
  return at == links_.end() ? LinkFigures{} : at->second->figures();
}

std::size_t Bus::plain_link_count() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(links_, [](const auto& link) { return link.second->is_plain(); }));
}

std::set<NodeId> Bus::unsigned_peers() const {
  std::set<NodeId> peers;
  for (const auto& [key, link] : links_) peers.insert(link->last_sender());
  for (const auto& [key, link] : links_) {
    if (link->may_share_secret()) peers.erase(link->last_sender());
  }
  return peers;
}

std::uint64_t Bus::memory() const {
  std::uint64_t sum = 0;
  for (const auto& [key, link] : links_) sum += link->memory();
  return sum;
}

}  // namespace skein
