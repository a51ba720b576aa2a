#include <skein/sentinel/failover_requester.h>

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/base/host_text.h>

namespace skein::sentinel {

namespace {

// These limits bound memory use, because any client can publish a hello message.
constexpr std::size_t kMaxKnownSentinels = 16;
constexpr std::size_t kLongestHello = 1024;
// A Sentinel publishes a hello message every two seconds, and counts as inactive after this long without one.
constexpr seconds kHelloTimeout{7};
// A Sentinel pings each replica every second, and does not promote one that has been silent for kUnfitAfter.
// If a lagging replica has been silent for kSilentAfter, the primary delays its failover request until that
// replica can no longer be promoted.
constexpr milliseconds kSilentAfter{1500};
constexpr seconds kUnfitAfter{5};
// Limits the wait for ODOWN to about half a second. ODOWN is never reached if the quorum depends on a
// redis-sentinel, which ignores the shutdown announcement and still gets replies to its PINGs.
constexpr int kMaxOdownPolls = 25;

Address address_of(std::string_view host, std::string_view port) {
  const auto number = parse_int64(port).value_or(0);
  return {std::string(host), {}, number > 0 && number <= UINT16_MAX ? static_cast<int>(number) : 0};
}

}  // namespace

void KnownSentinels::on_hello(std::string_view text, MonoTime now) {
  auto hello = text.size() <= kLongestHello ? read_hello(text) : std::nullopt;
  if (!hello) return;
  std::erase_if(heard_, [&](const Heard& one) {
    return one.hello.run_id == hello->run_id && one.hello.shard == hello->shard;
  });
  if (heard_.size() == kMaxKnownSentinels) heard_.erase(heard_.begin());
  heard_.push_back({std::move(*hello), now});
}

std::vector<Hello> KnownSentinels::recent(MonoTime now) const {
  std::vector<Hello> found;
  for (auto one = heard_.rbegin(); one != heard_.rend() && now - one->at < kHelloTimeout; ++one)
    found.push_back(one->hello);
  return found;
}

FailoverRequester::Step FailoverRequester::begin() {
  return ask(primary_.password.empty() ? Question::kWho : Question::kAuth);
}

FailoverRequester::Step FailoverRequester::ask(Question question) {
  const Question before = std::exchange(question_, question);
  switch (question) {
    case Question::kAuth: return {.request = {"AUTH", primary_.password}};
    case Question::kQuorum: return {.request = {"SENTINEL", "CKQUORUM", shard_}};
    case Question::kReplicas:
      return {.request = {"SENTINEL", "SLAVES", shard_}, .is_repeated = before == Question::kReplicas};
    case Question::kFailover: return {.request = {"SENTINEL", "FAILOVER", shard_}};
    case Question::kWhere:
      return {.request = {"SENTINEL", "GET-MASTER-ADDR-BY-NAME", shard_},
              .is_repeated = before == Question::kLeads};
    case Question::kWho:
    case Question::kOdown:
    case Question::kLeads: break;
  }
  return {.request = {"SENTINEL", "MASTER", shard_}, .is_repeated = before == Question::kOdown};
}

FailoverRequester::Step FailoverRequester::refuse(std::string why) {
  // An error after SENTINEL FAILOVER was accepted does not rule out a promotion, because the Sentinel may
  // have yielded to another leader.
  is_refused_ = question_ <= Question::kFailover;
  return {.refusal = std::move(why)};
}

FailoverRequester::Step FailoverRequester::on_reply(const Reply& reply) {
  // Ignore AUTH errors, because a Sentinel without a password rejects AUTH but still accepts commands.
  if (question_ == Question::kAuth) return ask(Question::kWho);
  const bool is_under_way = question_ == Question::kFailover && reply.text.starts_with("INPROG");
  if (reply.kind == Reply::Kind::kError && !is_under_way) return refuse(reply.text);
  switch (question_) {
    case Question::kQuorum: return await_odown();
    case Question::kReplicas: return on_replicas(reply);
    case Question::kFailover: return ask(Question::kWhere);
    case Question::kWhere: return on_address(reply);
    default: return on_master_reply(reply);
  }
}

FailoverRequester::Step FailoverRequester::await_odown() {
  return ask(is_only_sdown_ && ++odown_polls_ <= kMaxOdownPolls ? Question::kOdown : Question::kReplicas);
}

FailoverRequester::Step FailoverRequester::on_master_reply(const Reply& reply) {
  const Address named = address_of(reply.field("ip"), reply.field("port"));
  const auto has_flag = [&](std::string_view flag) {
    return reply.field("flags").find(flag) != std::string_view::npos;
  };
  if (question_ == Question::kWho || question_ == Question::kOdown) {
    // Check the run ID, because Sentinels also publish hello messages on a former primary that has returned.
    if (reply.field("runid") != primary_.run_id) return refuse("it regards another server as the primary");
    own_ = named;
    known_replicas_ = parse_uint64(reply.field("num-slaves")).value_or(0);
    is_only_sdown_ = has_flag("s_down") && !has_flag("o_down");
    return question_ == Question::kWho ? ask(Question::kQuorum) : await_odown();
  }
  const bool leads = has_flag("failover_in_progress");
  if (!leads && named.is_same_endpoint(own_)) return refuse("it aborted the failover; see its log");
  return ask(Question::kWhere);
}

// Handles the reply to SENTINEL SLAVES. Requests the failover only if every replica that the Sentinel could
// promote has caught up. The Sentinel might otherwise select a lagging replica, because it ranks replicas by
// priority and then by offsets that may be seconds old.
FailoverRequester::Step FailoverRequester::on_replicas(const Reply& reply) {
  auto unlisted = primary_.complete;
  for (const Reply& replica : reply.parts) {
    const Address endpoint = address_of(replica.field("ip"), replica.field("port"));
    if (std::erase_if(unlisted, [&](const Address& one) { return one.is_same_endpoint(endpoint); }) > 0)
      continue;
    const auto has_flag = [&](std::string_view flag) {
      return replica.field("flags").find(flag) != std::string_view::npos;
    };
    const milliseconds silence{parse_int64(replica.field("last-ok-ping-reply")).value_or(0)};
    if (has_flag("s_down") || has_flag("disconnected") || replica.field("slave-priority") == "0" ||
        silence > kUnfitAfter)
      continue;
    if (silence > kSilentAfter) return ask(Question::kReplicas);
    const bool is_flawed = std::ranges::any_of(primary_.flawed, [&](const Address& one) {
      return one.is_same_endpoint(endpoint);
    });
    return refuse(fmt::format("it might promote {}:{}, which {}", endpoint.host, endpoint.port,
                              is_flawed ? "is not fit to take over" : "has not caught up"));
  }
  if (known_replicas_ > reply.parts.size() + unlisted.size())
    return refuse("it might promote a replica with 'replica-announced no', which has not caught up");
  return ask(Question::kFailover);
}

FailoverRequester::Step FailoverRequester::on_address(const Reply& reply) {
  const Address named =
      reply.parts.size() == 2 ? address_of(reply.parts[0].text, reply.parts[1].text) : Address{};
  if (named.port == 0 || !is_host_text(named.host)) return refuse("it no longer reports a primary");
  return named.is_same_endpoint(own_) ? ask(Question::kLeads) : Step{.promoted = named};
}

}  // namespace skein::sentinel
