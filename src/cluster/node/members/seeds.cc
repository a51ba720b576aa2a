#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include <skein/base/host_text.h>
#include <skein/cluster/forming/seed_names.h>
#include <skein/cluster/node/links/twin_probe.h>

#include "links/links.h"
#include "members/addresses.h"
#include "members/seeds.h"

namespace skein::member {

namespace {

constexpr seconds kAskEvery{1};
constexpr seconds kLookEvery{2};
constexpr seconds kMissedAfter{1};
// Limits concurrent queries, because a seed accepts a limited number of links from unknown peers and all
// other seeds query it too.
constexpr std::ptrdiff_t kMaxQueries = 16;
// The timeout is long because a seed may have to fsync nodes.conf before it replies.
constexpr seconds kQueryTimeout{10};
// Links stay open between queries, because a TLS handshake per seed and second can use up the CPU of a busy
// host. With more seed addresses than this, links are closed after each query instead, because a seed accepts
// only a limited number of links from unknown peers.
constexpr std::size_t kMaxKeptLinks = 64;
// The interval between connections to a seed is at least this multiple of the time that the last connection
// and its reply took. A slow seed therefore gets fewer connections.
constexpr int kReconnectBackoffFactor = 3;

}  // namespace

void Seeds::ask(std::span<const ServerAddress> seeds, std::optional<forming::Question> question,
                MonoTime now) {
  if (!std::ranges::equal(seeds, resolver_.seeds())) restart({seeds.begin(), seeds.end()});
  // Discard replies collected while this node was in a cluster, because they may be stale.
  if (question && !question_) forget();
  if (question && question != question_) query_soon();
  question_ = std::move(question);
  for (Query& query : queries_) {
    if (query.is_pending && now - query.begun > kQueryTimeout) end(query, std::nullopt);
    if (!query.is_pending && (!question_ || queries_.size() > kMaxKeptLinks)) close_link(query);
  }
  if (queries_.empty() || (!question_ && !misses_members(now))) return;
  const seconds interval = question_ ? kAskEvery : kLookEvery;
  resolver_.refresh(interval, now);
  auto open = std::ranges::count_if(queries_, &Query::is_pending);
  for (std::size_t turns = 0; turns < queries_.size() && open < kMaxQueries; ++turns) {
    Query& query = queries_[next_++ % queries_.size()];
    const forming::SeedView& view = query.view;
    const bool is_due =
        query.is_due || (now - query.begun >= interval && (query.is_link_kept || now >= query.reconnect_at));
    if (view.ip.empty() || query.is_pending || !is_due || (!question_ && is_linked(view))) continue;
    begin(query, now);
    ++open;
  }
}

void Seeds::begin(Query& query, MonoTime now) {
  query.begun = now;
  query.is_due = false;
  query.is_pending = true;
  if (query.is_link_kept) return send_question(query.link);
  query.link = uses_.bus_links.new_link(kSelf);
  outbox_.push(OpenLink{query.link, {}, query.view.ip, query.view.seed.bus_port, query.view.seed.host});
}

void Seeds::query_soon() {
  for (Query& query : queries_) query.is_due = true;
}

void Seeds::forget() { restart(resolver_.seeds()); }

void Seeds::restart(std::vector<ServerAddress> seeds) {
  for (Query& query : queries_) close_link(query);
  queries_.clear();
  resolver_.reset(std::move(seeds));
  update_addresses();
}

void Seeds::on_resolved(ResolvedName result) {
  if (resolver_.on_resolved(std::move(result))) update_addresses();
}

// Rebuilds the query list from the DNS results. An address that is still listed keeps its link and last
// reply.
void Seeds::update_addresses() {
  std::vector<Query> former = std::exchange(queries_, {});
  auto addresses = resolver_.addresses();
  for (std::size_t seed = 0; seed < addresses.size(); ++seed) {
    for (forming::SeedView& view : addresses[seed]) {
      const auto kept = std::ranges::find_if(former, [&](const Query& one) {
        return one.seed == seed && !view.ip.empty() && one.view.ip == view.ip;
      });
      queries_.push_back(kept != former.end() ? std::exchange(*kept, {}) : Query{std::move(view), seed});
    }
  }
  for (Query& query : former) close_link(query);
  rebuild_survey();
}

void Seeds::rebuild_survey() {
  std::vector<std::vector<forming::SeedView>> by_seed(seeds().size());
  for (const Query& query : queries_) by_seed[query.seed].push_back(query.view);
  survey_.clear();
  for (auto& addresses : by_seed)
    std::ranges::move(forming::choose_one_address_per_node(std::move(addresses)),
                      std::back_inserter(survey_));
}

bool Seeds::is_complete() const {
  return resolver_.is_complete() &&
         std::ranges::all_of(queries_, [](const Query& one) { return one.has_ended || one.view.ip.empty(); });
}

bool Seeds::misses_members(MonoTime now) const {
  bool misses = false;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (index == kSelf || node.in_handshake() || links(index).out_is_up) return;
    const NodeHealth& peer = health_.at(index);
    misses = misses || (peer.ping_pending() && now - peer.ping_sent >= kMissedAfter);
  });
  return misses;
}

// Returns whether the seed last answered as this node or as a node that is connected now, so that it need not
// be queried.
bool Seeds::is_linked(const forming::SeedView& view) const {
  const NodeIndex index = view.reply ? topology_.find(view.reply->id) : kNoNode;
  return !index.is_none() && (index == kSelf || links(index).out_is_up);
}

Seeds::Query* Seeds::find_query(LinkId link) {
  const auto found = std::ranges::find(queries_, link, &Query::link);
  return found == queries_.end() ? nullptr : &*found;
}

void Seeds::close_link(Query& query) {
  query.is_pending = false;
  query.is_link_kept = false;
  if (const LinkId link = std::exchange(query.link, {}); !link.is_none()) outbox_.push(CloseLink{link});
}

void Seeds::end(Query& query, std::optional<forming::SeedReply> reply) {
  query.is_pending = false;
  query.is_link_kept = reply.has_value();
  if (!reply) close_link(query);
  query.has_ended = true;
  const auto identity = [](const std::optional<forming::SeedReply>& one) {
    return std::pair(one ? one->id : NodeId{},
                     one && one->answer ? one->answer->machine_ips : std::vector<std::string>());
  };
  const bool is_same_node = identity(reply) == identity(query.view.reply);
  query.view.reply = std::move(reply);
  if (!is_same_node) return rebuild_survey();
  // Update only this seed's entry. Rebuilding the whole list would copy the cluster layout in every seed's
  // reply, which is slow with hundreds of seeds.
  for (forming::SeedView& view : survey_) {
    if (view.seed == query.view.seed && view.ip == query.view.ip) view.reply = query.view.reply;
  }
}

void Seeds::on_link_up(LinkId link) {
  if (find_query(link) != nullptr) send_question(link);
}

void Seeds::send_question(LinkId link) {
  // Send the PING under a random ID. A seed that knows this node would close our existing link if it saw our
  // ID on a new one.
  auto bytes = encode_ping_of_nobody(random_, settings_,
                                     forming::encode(question_.value_or(
                                         forming::Question{.asker = self().id, .from_member = true})));
  outbox_.push(SendPacket{link, MessageType::kPing, std::make_shared<const std::string>(std::move(bytes))});
}

void Seeds::on_link_down(LinkId link) {
  Query* const seed = find_query(link);
  if (seed == nullptr) return;
  if (!seed->is_link_kept) return end(*seed, std::nullopt);
  // Keep the seed's last reply, and retry any pending query. A seed closes links from unknown peers after the
  // node timeout, so a closed link does not mean that the seed is down.
  seed->is_due = seed->is_due || seed->is_pending;
  close_link(*seed);
}

bool Seeds::on_packet(const Arrival& arrival) {
  Query* const seed = find_query(arrival.origin.link);
  if (seed == nullptr || !seed->is_pending) return false;
  const Packet& packet = arrival.packet;
  const NodeAddress address = arrival.sender_address(settings_);
  auto answer = forming::parse_answer(packet.forming);
  if (packet.type != MessageType::kPong || !is_host(address.ip) || address.port == 0) {
    end(*seed, std::nullopt);
    return true;
  }
  if (packet.forming.empty()) answer.reset();
  if (question_ && !seed->is_link_kept)
    seed->reconnect_at = seed->begun + kReconnectBackoffFactor * (arrival.now.mono - seed->begun);
  end(*seed, forming::SeedReply{packet.sender, address, packet.current_epoch, packet.state_ok,
                                std::move(answer), std::string(packet.hostname)});
  if (resolver_.on_seed_reached(arrival.origin)) update_addresses();
  const bool is_member = !arrival.sender.is_none() && arrival.sender != kSelf;
  if (is_member && !links(arrival.sender).out_is_up)
    uses_.addresses.adopt_address(arrival.sender, address, arrival.now.mono);
  return true;
}

}  // namespace skein::member
