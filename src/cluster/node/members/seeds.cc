#include <algorithm>
#include <memory>
#include <utility>

#include <skein/base/host_text.h>
#include <skein/cluster/node/twin_probe.h>

#include "members/addresses.h"
#include "members/links.h"
#include "members/seeds.h"

namespace skein::member {

namespace {

constexpr seconds kAskEvery{1};
constexpr seconds kLookEvery{2};
constexpr seconds kMissedAfter{1};
// A seed takes only so many links of strangers, and all other seeds ask it as well.
constexpr std::ptrdiff_t kMostAskings = 16;
// A name server that does not answer is given up after five, and an answer waits for the seed's disk.
constexpr seconds kLongestAsking{10};

}  // namespace

void Seeds::ask(std::span<const ServerAddress> seeds, std::optional<forming::Question> question,
                MonoTime now) {
  if (!std::ranges::equal(seeds, survey_, {}, {}, &forming::SeedView::seed)) {
    forget();
    survey_.clear();
    for (const ServerAddress& seed : seeds) survey_.push_back({seed, std::nullopt});
    askings_.assign(seeds.size(), {});
  }
  // The answers that a member has got may be very old.
  if (question && !question_) forget();
  if (question && question != question_) hurry();
  question_ = std::move(question);
  for (std::size_t i = 0; i < askings_.size(); ++i) {
    if (!askings_[i].link.is_none() && now - askings_[i].begun > kLongestAsking) end(i, std::nullopt);
  }
  if (askings_.empty() || (!question_ && !misses_members(now))) return;
  auto open = std::ranges::count_if(askings_, [](const Asking& one) { return !one.link.is_none(); });
  for (std::size_t turns = 0; turns < askings_.size() && open < kMostAskings; ++turns) {
    const std::size_t i = next_++ % askings_.size();
    Asking& asking = askings_[i];
    const bool is_due = asking.is_due || now - asking.begun >= (question_ ? kAskEvery : kLookEvery);
    if (!asking.link.is_none() || !is_due || (!question_ && is_linked(survey_[i]))) continue;
    asking = {uses_.bus_links.new_link(kSelf), now, false, asking.has_ended};
    outbox_.push(OpenLink{asking.link, {}, survey_[i].seed.host, survey_[i].seed.bus_port});
    ++open;
  }
}

void Seeds::hurry() {
  for (Asking& asking : askings_) asking.is_due = true;
}

void Seeds::forget() {
  for (std::size_t i = 0; i < askings_.size(); ++i) {
    end(i, std::nullopt);
    askings_[i] = {};
  }
}

bool Seeds::is_complete() const { return std::ranges::all_of(askings_, &Asking::has_ended); }

bool Seeds::misses_members(MonoTime now) const {
  bool misses = false;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (index == kSelf || node.in_handshake() || links(index).out_is_up) return;
    const NodeHealth& heard = health_.at(index);
    misses = misses || (heard.ping_pending() && now - heard.ping_sent >= kMissedAfter);
  });
  return misses;
}

// The seed was a member when it was last asked, and that member is in reach: there is nothing to learn.
bool Seeds::is_linked(const forming::SeedView& view) const {
  const NodeIndex index = view.heard ? topology_.find(view.heard->id) : kNoNode;
  return !index.is_none() && (index == kSelf || links(index).out_is_up);
}

std::optional<std::size_t> Seeds::seed_of(LinkId link) const {
  const auto found = std::ranges::find(askings_, link, &Asking::link);
  if (found == askings_.end()) return std::nullopt;
  return static_cast<std::size_t>(found - askings_.begin());
}

void Seeds::end(std::size_t seed, std::optional<forming::Heard> heard) {
  if (const LinkId link = std::exchange(askings_[seed].link, {}); !link.is_none())
    outbox_.push(CloseLink{link});
  askings_[seed].has_ended = true;
  survey_[seed].heard = std::move(heard);
}

void Seeds::on_link_up(LinkId link) {
  if (!seed_of(link)) return;
  // In its own name the packet would push this node's real link off, at a seed that knows it.
  auto bytes = encode_ping_of_nobody(random_, settings_,
                                     forming::encode(question_.value_or(
                                         forming::Question{.asker = self().id, .is_of_member = true})));
  outbox_.push(SendPacket{link, MessageType::kPing, std::make_shared<const std::string>(std::move(bytes))});
}

void Seeds::on_link_down(LinkId link) {
  if (const auto seed = seed_of(link)) end(*seed, std::nullopt);
}

bool Seeds::on_packet(const Arrival& arrival) {
  const auto seed = seed_of(arrival.origin.link);
  if (!seed) return false;
  const Packet& packet = arrival.packet;
  const NodeAddress address = arrival.sender_address(settings_);
  auto answer = forming::parse_answer(packet.forming);
  if (packet.type != MessageType::kPong || !is_host(address.ip) || address.port == 0) {
    end(*seed, std::nullopt);
    return true;
  }
  if (packet.forming.empty()) answer.reset();
  end(*seed,
      forming::Heard{packet.sender, address, packet.current_epoch, packet.state_ok, std::move(answer)});
  const bool is_member = !arrival.sender.is_none() && arrival.sender != kSelf;
  if (is_member && !links(arrival.sender).out_is_up)
    uses_.addresses.adopt_address(arrival.sender, address, arrival.now.mono);
  return true;
}

}  // namespace skein::member
