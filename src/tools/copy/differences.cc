#include "differences.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/base/text.h>

namespace skein::copy {

namespace {

using Names = std::set<std::string>;

class Comparison {
 public:
  Comparison(const Context& context, Source& source, Target& target, Plan& plan)
      : context_(context), source_(source), target_(target), plan_(plan) {}

  void compare_statuses() {
    compare_field("maxmemory-policy", &NodeStatus::eviction_policy);
    compare_field("the version that clients see", &NodeStatus::redis_version);
    constexpr std::int64_t kToleratedMillis = 1000;
    const std::int64_t at_source = source_.nodes().back().status().time.value;
    const std::int64_t at_target = target_.nodes().back().status.time.value;
    if (at_source != 0 && at_target != 0 && std::abs(at_target - at_source) > kToleratedMillis)
      add(fmt::format("the target's clock is {} s {} the source's, so keys will expire {} there",
                      std::abs(at_target - at_source) / 1000, at_target > at_source ? "ahead of" : "behind",
                      at_target > at_source ? "earlier" : "later"));
  }

  Result<void> compare_events() {
    constexpr std::string_view kEvents = "notify-keyspace-events";
    const auto replies = ask_all({"CONFIG", "GET", kEvents}, kEvents);
    if (!replies) return replies.error();
    std::array<Names, 2> values;
    for (std::size_t end = 0; end < values.size(); ++end) {
      for (const Reply& reply : (*replies)[end]) {
        if (reply.parts.empty()) {
          plan_.add(Plan::Topic::kUnchecked, fmt::format("{}, because CONFIG GET does not show it", kEvents));
          return {};
        }
        // Servers list the same flags in different orders.
        std::string flags(reply.field(kEvents));
        std::ranges::sort(flags);
        values[end].insert(quote(flags));
      }
    }
    compare(kEvents, values[0], values[1]);
    return {};
  }

  Result<void> compare_users() {
    const auto replies = ask_all({"ACL", "USERS"}, "the users");
    if (!replies) return replies.error();
    Names missing;
    for (const Reply& at_source : (*replies)[0]) {
      for (const Reply& user : at_source.parts) {
        const auto has_user = [&](const Reply& at_target) {
          return std::ranges::contains(at_target.parts, user.text, &Reply::text);
        };
        if (!std::ranges::all_of((*replies)[1], has_user)) missing.insert(show_key(user.text));
      }
    }
    if (!missing.empty())
      add(fmt::format("the target lacks these users, which are not copied: {}", fmt::join(missing, ", ")));
    return {};
  }

  Result<void> compare_commands() {
    ShardLink& link = target_.nodes().front().writer.link();
    Names used;
    for (const SourceNode& node : source_.nodes()) {
      for (const auto& [name, calls] : node.status().commands) {
        if (calls.total > calls.failed && !name.contains('|')) used.insert(name);
      }
    }
    std::vector<std::string> crossing;
    for (const std::string& name : used) {
      if (context_.kinds[name].has_several_keys || name == "exec") crossing.push_back(name);
    }
    if (!link.shard().config_epoch.empty() && source_.nodes().front().shard().config_epoch.empty() &&
        !crossing.empty())
      add(fmt::format(
          "the target is a cluster, where these commands that the source has run fail if their keys are in different slots: {}",
          fmt::join(crossing, ", ")));
    std::vector<std::string> missing;
    for (const std::string& name : used) {
      const auto info = link.call({"COMMAND", "INFO", name});
      if (!info) return note_refusal(info.error(), "the commands", "target", "COMMAND INFO");
      if (info->parts.size() == 1 && info->parts[0].kind == Reply::Kind::kNull) missing.push_back(name);
    }
    if (!missing.empty())
      add(fmt::format("the target lacks commands that the source has run: {}", fmt::join(missing, ", ")));
    return {};
  }

 private:
  using Replies = std::array<std::vector<Reply>, 2>;  // From the source's primaries, and from the target's.

  void add(std::string text) { plan_.add(Plan::Topic::kDiffers, std::move(text)); }

  Result<void> note_refusal(const Error& error, std::string_view what, std::string_view end,
                            std::string_view command) {
    if (!is_permanent(error)) return error;
    plan_.add(Plan::Topic::kUnchecked, fmt::format("{}, because the {} refuses {}", what, end, command));
    return {};
  }

  // Returns no replies if a node refuses the command.
  Result<Replies> ask_all(const BlockingClient::Words& command, std::string_view what) {
    const auto refuse = [&](const Error& error, std::string_view end) -> Result<Replies> {
      const auto noted = note_refusal(error, what, end, fmt::format("{} {}", command[0], command[1]));
      return noted ? Result<Replies>(Replies()) : noted.error();
    };
    Replies replies;
    for (SourceNode& node : source_.nodes()) {
      auto reply = node.call(command);
      if (!reply) return refuse(reply.error(), "source");
      replies[0].push_back(std::move(*reply));
    }
    for (ShardWriter& writer : target_.writers()) {
      auto reply = writer.link().call(command);
      if (!reply) return refuse(reply.error(), "target");
      replies[1].push_back(std::move(*reply));
    }
    return replies;
  }

  void compare(std::string_view what, const Names& at_source, const Names& at_target) {
    if (at_source != at_target)
      add(fmt::format("{} is {} at the source, and {} at the target", what, fmt::join(at_source, " or "),
                      fmt::join(at_target, " or ")));
  }

  void compare_field(std::string_view what, std::string NodeStatus::* field) {
    Names at_source;
    Names at_target;
    for (const SourceNode& node : source_.nodes()) at_source.insert(node.status().*field);
    for (const Target::Node& node : target_.nodes()) at_target.insert(node.status.*field);
    if (at_source.contains("") || at_target.contains("")) {
      plan_.add(Plan::Topic::kUnchecked, fmt::format("{}, because INFO does not show it", what));
    } else {
      compare(what, at_source, at_target);
    }
  }

  const Context& context_;
  Source& source_;
  Target& target_;
  Plan& plan_;
};

}  // namespace

Result<void> find_differences(const Context& context, Source& source, Target& target, Plan& plan) {
  Comparison comparison(context, source, target, plan);
  comparison.compare_statuses();
  Result<void> compared = comparison.compare_events();
  if (compared) compared = comparison.compare_users();
  return compared ? comparison.compare_commands() : compared;
}

}  // namespace skein::copy
