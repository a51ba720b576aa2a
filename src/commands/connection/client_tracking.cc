// Implements the client-side caching commands: CLIENT TRACKING, CACHING, GETREDIR and TRACKINGINFO.
#include "client_specs.h"

#include <algorithm>
#include <span>

#include <skein/command/table/grammar.h>
#include <skein/pubsub/tracking.h>
#include <skein/resp/reply_errors.h>
#include <skein/services/services.h>
#include <skein/session/session_registry.h>

namespace skein {

namespace {

constexpr std::string_view kBcastSwitchError =
    "ERR You can't switch BCAST mode on/off before disabling tracking for this client, and then re-enabling it with a "
    "different mode.";
constexpr std::string_view kOptinSwitchError =
    "ERR You can't switch OPTIN/OPTOUT mode before disabling tracking for this client, and then re-enabling it with a "
    "different mode.";

bool read_redirect(Call& call, std::size_t position, TrackingSession& options) {
  if (options.redirect != 0) {
    call.reply.error("ERR A client can only redirect to a single other client");
    return false;
  }
  const auto id = call.integer(position);
  if (!id) return false;
  options.redirect = static_cast<std::uint64_t>(*id);
  if (services_of(call).sessions.find_present(*id) != nullptr) return true;
  call.reply.error("ERR The client ID you want redirect to does not exist");
  return false;
}

// Parses the options of CLIENT TRACKING. Replies with an error and returns nullopt if they are invalid.
std::optional<TrackingSession> read_tracking_options(Call& call) {
  TrackingSession options;
  for (std::size_t i = 3; i < call.size(); ++i) {
    const bool has_value = i + 1 < call.size();
    if (has_value && call.is_word(i, "redirect")) {
      if (!read_redirect(call, ++i, options)) return std::nullopt;
    } else if (call.is_word(i, "bcast")) {
      options.broadcasts = true;
    } else if (call.is_word(i, "optin")) {
      options.opts_in = true;
    } else if (call.is_word(i, "optout")) {
      options.opts_out = true;
    } else if (call.is_word(i, "noloop")) {
      options.skips_own = true;
    } else if (has_value && call.is_word(i, "prefix")) {
      options.prefixes.emplace_back(call.arg(++i));
    } else {
      call.reply.error(errors::kSyntax);
      return std::nullopt;
    }
  }
  return options;
}

// Returns an error if the options conflict with each other or with the client's current tracking mode,
// `before`. Returns an empty string if they are valid.
std::string_view check_tracking_options(const TrackingSession& options, const TrackingSession* before) {
  if (!options.prefixes.empty() && !options.broadcasts)
    return "ERR PREFIX option requires BCAST mode to be enabled";
  if (before != nullptr && before->broadcasts != options.broadcasts) return kBcastSwitchError;
  if (options.broadcasts && (options.opts_in || options.opts_out))
    return "ERR OPTIN and OPTOUT are not compatible with BCAST";
  if (options.opts_in && options.opts_out) return "ERR You can't specify both OPTIN mode and OPTOUT mode";
  if (before != nullptr && ((options.opts_in && before->opts_out) || (options.opts_out && before->opts_in)))
    return kOptinSwitchError;
  return {};
}

bool overlap(std::string_view one, std::string_view other) {
  return one.starts_with(other) || other.starts_with(one);
}

// Two prefixes overlap if one starts with the other. Returns the index of the first prefix in `wanted` that
// overlaps another prefix in `wanted` or `before`, or wanted.size() if none does. The function sorts the
// prefixes to avoid comparing every pair.
std::size_t find_overlap(std::span<const std::string> wanted, std::span<const std::string> before) {
  std::vector<std::pair<std::string_view, std::size_t>> all;  // Each prefix with its index in `wanted`.
  all.reserve(wanted.size() + before.size());
  for (std::size_t i = 0; i < wanted.size(); ++i) all.emplace_back(wanted[i], i);
  for (const std::string& prefix : before) all.emplace_back(prefix, wanted.size());
  std::sort(all.begin(), all.end());
  std::size_t first = wanted.size();
  // After sorting, all strings that start with a given prefix directly follow that prefix.
  for (std::size_t i = 1, shortest = 0; i < all.size(); ++i) {
    if (!all[i].first.starts_with(all[shortest].first)) {
      shortest = i;
    } else {
      first = std::min({first, all[i].second, all[shortest].second});
    }
  }
  return first;
}

// Replies with an error and returns false if two prefixes overlap, because the client would get two
// invalidations for one key.
bool require_disjoint_prefixes(Call& call, std::span<const std::string> wanted,
                               std::span<const std::string> before) {
  const std::size_t at = find_overlap(wanted, before);
  if (at == wanted.size()) return true;
  const std::string& prefix = wanted[at];
  // Like Redis, report the lexicographically smallest existing prefix that overlaps.
  const std::string* other = nullptr;
  for (const std::string& existing : before) {
    if (overlap(prefix, existing) && (other == nullptr || existing < *other)) other = &existing;
  }
  const bool is_new = other == nullptr;
  for (std::size_t i = at + 1; other == nullptr; ++i) {
    if (overlap(prefix, wanted[i])) other = &wanted[i];
  }
  call.reply.error(fmt::format(
      "ERR Prefix '{}' overlaps with {} prefix '{}'. Prefixes for a single client must not overlap.",
      errors::shown(prefix), is_new ? "another provided" : "an existing", errors::shown(*other)));
  return false;
}

void client_tracking(Call& call) {
  auto options = read_tracking_options(call);
  if (!options) return;
  Tracking& tracking = services_of(call).tracking;
  if (call.is_word(2, "off")) {
    tracking.stop(call.session);
    return call.reply.ok();
  }
  if (!call.is_word(2, "on")) return call.reply.error(errors::kSyntax);
  const TrackingSession* const before = call.session.tracking.get();
  if (const auto refusal = check_tracking_options(*options, before); !refusal.empty())
    return call.reply.error(refusal);
  if (options->broadcasts) {
    if (!require_disjoint_prefixes(call, options->prefixes,
                                   before != nullptr ? std::span(before->prefixes)
                                                     : std::span<std::string>()))
      return;
    if (options->prefixes.empty()) options->prefixes.emplace_back();
  }
  tracking.start(call.session, std::move(*options));
  call.reply.ok();
}

void client_caching(Call& call) {
  TrackingSession* const tracking = call.session.tracking.get();
  if (tracking == nullptr) {
    return call.reply.error(
        "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled");
  }
  if (call.is_word(2, "yes")) {
    if (!tracking->opts_in)
      return call.reply.error("ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.");
  } else if (call.is_word(2, "no")) {
    if (!tracking->opts_out)
      return call.reply.error("ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.");
  } else {
    return call.reply.error(errors::kSyntax);
  }
  tracking->caching = true;
  tracking->caching_container = call.command.container;
  call.reply.ok();
}

void client_getredir(Call& call) {
  const TrackingSession* const tracking = call.session.tracking.get();
  call.reply.integer(tracking != nullptr ? static_cast<std::int64_t>(tracking->redirect) : -1);
}

void client_trackinginfo(Call& call) {
  const TrackingSession* const tracking = call.session.tracking.get();
  std::vector<std::string_view> flags = {tracking != nullptr ? "on" : "off"};
  if (tracking != nullptr) {
    if (tracking->broadcasts) flags.emplace_back("bcast");
    if (tracking->opts_in) flags.emplace_back("optin");
    if (tracking->opts_in && tracking->caching) flags.emplace_back("caching-yes");
    if (tracking->opts_out) flags.emplace_back("optout");
    if (tracking->opts_out && tracking->caching) flags.emplace_back("caching-no");
    if (tracking->skips_own) flags.emplace_back("noloop");
    if (tracking->is_redirect_broken) flags.emplace_back("broken_redirect");
  }
  call.reply.map(3);
  call.reply.bulk("flags");
  call.reply.set(flags.size());
  for (const std::string_view flag : flags) call.reply.bulk(flag);
  call.reply.bulk("redirect");
  client_getredir(call);
  call.reply.bulk("prefixes");
  call.reply.array(tracking != nullptr ? tracking->prefixes.size() : 0);
  if (tracking == nullptr) return;
  std::vector<std::string_view> prefixes(tracking->prefixes.begin(), tracking->prefixes.end());
  std::sort(prefixes.begin(), prefixes.end());
  for (const std::string_view prefix : prefixes) call.reply.bulk(prefix);
}

constexpr std::uint32_t kTrackingFlags = flag::kNoScript | flag::kLoading | flag::kStale;

constexpr ArgSpec kOnOff[] = {word_arg("on", "ON"), word_arg("off", "OFF")};
constexpr ArgSpec kTrackingArgs[] = {
    one_of("status", kOnOff),
    optional(int_arg("client-id", "REDIRECT")),
    optional(multiple_with_token(text_arg("prefix", "PREFIX"))),
    optional(word_arg("bcast", "BCAST")),
    optional(word_arg("optin", "OPTIN")),
    optional(word_arg("optout", "OPTOUT")),
    optional(word_arg("noloop", "NOLOOP")),
};
constexpr ArgSpec kYesNo[] = {word_arg("yes", "YES"), word_arg("no", "NO")};
constexpr ArgSpec kCachingArgs[] = {one_of("mode", kYesNo)};

}  // namespace

constexpr CommandSpec kClientTracking{
    .name = "TRACKING",
    .summary = "Turns invalidation messages for client-side caching on or off.",
    .complexity = "O(1), and O(N) for N prefixes",
    .since = "6.0.0",
    .group = Group::kConnection,
    .arity = at_least(3),
    .flags = kTrackingFlags,
    .acl_also = category::kConnection,
    .args = kTrackingArgs,
    .handler = client_tracking,
};
constexpr CommandSpec kClientCaching{
    .name = "CACHING",
    .summary = "Chooses whether what the next command reads is tracked.",
    .complexity = "O(1)",
    .since = "6.0.0",
    .group = Group::kConnection,
    .arity = exactly(3),
    .flags = kTrackingFlags,
    .acl_also = category::kConnection,
    .args = kCachingArgs,
    .handler = client_caching,
};
constexpr CommandSpec kClientGetredir{
    .name = "GETREDIR",
    .summary = "Returns the ID of the client that receives this connection's invalidations.",
    .complexity = "O(1)",
    .since = "6.0.0",
    .group = Group::kConnection,
    .arity = exactly(2),
    .flags = kTrackingFlags,
    .acl_also = category::kConnection,
    .handler = client_getredir,
};
constexpr CommandSpec kClientTrackinginfo = kClientGetredir.variant({
    .name = "TRACKINGINFO",
    .summary = "Reports how keys are tracked for this connection.",
    .since = "6.2.0",
    .handler = client_trackinginfo,
});

}  // namespace skein
