#include "state.h"

#include <ctime>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <skein/base/wire_words.h>
#include <skein/sentinel/listing.h>

namespace skein::sentinel {

namespace {

std::string_view kind_name(Instance::Kind kind) {
  switch (kind) {
    case Instance::Kind::kPrimary: return wire_words::kPrimary;
    case Instance::Kind::kReplica: return wire_words::kReplica;
    case Instance::Kind::kSentinel: break;
  }
  return "sentinel";
}

}  // namespace

std::string local_time(UnixMillis moment) {
  const auto since_epoch = static_cast<std::time_t>(moment.value / 1000);
  std::tm local{};
  ::localtime_r(&since_epoch, &local);
  return fmt::format("{:%a %b %e %H:%M:%S %Y}", local);
}

std::string State::describe(const Instance& instance) const {
  return describe_instance(instance, shown(instance.address), shown(instance.shard.primary->address));
}

std::string describe_instance(const Instance& instance, std::string_view host,
                              std::string_view primary_host) {
  const Instance& primary = *instance.shard.primary;
  std::string text =
      fmt::format("{} {} {} {}", kind_name(instance.kind), instance.name, host, instance.address.port);
  if (instance.kind != Instance::Kind::kPrimary)
    text += fmt::format(" @ {} {} {}", primary.name, primary_host, primary.address.port);
  return text;
}

void State::emit(Level level, std::string_view type, const Instance& instance, std::string_view more) {
  std::string text = describe(instance);
  if (!more.empty()) text.append(" ").append(more);
  emit_text(level, type, &instance.shard, std::move(text));
}

void State::emit_text(Level level, std::string_view type, const Shard* shard, std::string text) {
  if (level == Level::kWarning && shard != nullptr && !shard->settings.notification_script.empty())
    scripts.add({shard->settings.notification_script, std::string(type), text});
  if (level == Level::kWarning) remember(fmt::format("{} {}", type, text));
  effects.emplace_back(Event{level, std::string(type), std::move(text)});
}

void State::warn(std::string text) {
  remember(text);
  effects.emplace_back(Say{Level::kWarning, std::move(text)});
}

void State::remember(std::string text) {
  constexpr std::size_t kKept = 32;
  decisions.push_back({now.wall, std::move(text)});
  if (decisions.size() > kKept) decisions.pop_front();
}

}  // namespace skein::sentinel
