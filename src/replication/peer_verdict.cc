#include <skein/replication/peer_verdict.h>

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/resp/request_text.h>

namespace skein {

namespace {

struct VersionMarker {
  std::string_view command;
  // The version of a server that knows this command but none of those listed before it.
  std::optional<RdbAudience> audience;
};
constexpr std::array kVersionMarkers{
    // Only Valkey and Skein know DELIFEQ. Their replicas identify themselves and are never probed, so the
    // probe has reached a server other than the replica.
    VersionMarker{"DELIFEQ", std::nullopt},
    VersionMarker{"XNACK", audience_of(RdbFormat::kRedis88)},
    VersionMarker{"HSETEX", RdbAudience{PeerAge::kCurrent}},
    VersionMarker{"HPEXPIREAT", RdbAudience{PeerAge::kRedis74}},
    VersionMarker{"PEXPIRETIME", RdbAudience{PeerAge::kRedis70}},
    VersionMarker{"GETEX", RdbAudience{PeerAge::kRedis62}},
};

}  // namespace

std::string encode_version_probe() {
  std::string bytes;
  for (const VersionMarker& marker : kVersionMarkers) request_text::append(bytes, {marker.command});
  for (const BuiltinModule& module : kBuiltinModules) request_text::append(bytes, {module.probe_command});
  request_text::append(bytes, {"QUIT"});
  return bytes;
}

std::optional<RdbAudience> parse_version_probe(std::string_view answer) {
  for (const VersionMarker& marker : kVersionMarkers) {
    if (answer.starts_with("-ERR wrong number of arguments")) return marker.audience;
    const std::size_t end = answer.find('\n');
    if (!answer.starts_with("-ERR unknown command") || end == std::string_view::npos) break;
    answer.remove_prefix(end + 1);
  }
  return std::nullopt;
}

ModuleSet parse_module_probe(std::string_view answer) {
  for (std::size_t i = 0; i < kVersionMarkers.size(); ++i) (void)take_until('\n', answer);
  ModuleSet modules;
  for (ModuleIndex module = 0; module < kBuiltinModules.size(); ++module) {
    if (knows_probed_command(take_until('\n', answer))) modules.add(module);
  }
  return modules;
}

bool knows_probed_command(std::string_view reply) {
  return reply.starts_with('-') && !reply.starts_with("-ERR unknown command");
}

RdbAudience audience_of_valkey(int major, int minor) {
  constexpr int kFirstWithOwnFormat = 9;
  if (major < kFirstWithOwnFormat) return {.age = PeerAge::kRedis70};
  return audience_of(major == kFirstWithOwnFormat && minor == 0 ? RdbFormat::kValkey : RdbFormat::kValkey91);
}

PeerAge presume_peer(PeerAge given, PeerAge found) {
  return std::max(given == PeerAge::kCurrent ? PeerAge::kRedis70 : given, found);
}

std::string unsupported_data(PeerAge age, const NewerData& data) {
  if (data.expiring_hashes != 0 && !holds_field_expiries(age)) {
    return fmt::format("{} {} with fields that expire", data.expiring_hashes,
                       data.expiring_hashes == 1 ? "hash" : "hashes");
  }
  if (data.libraries != 0 && !holds_functions(age))
    return fmt::format("{} function {}", data.libraries, data.libraries == 1 ? "library" : "libraries");
  return {};
}

bool reads_version(RdbAudience reader, int version) {
  constexpr int kLastInCommon = 11;
  constexpr int kFirstOfValkey = 80;
  switch (reader.age) {
    case PeerAge::kRedis62: return version <= 9;
    case PeerAge::kRedis70: return version <= 10;
    case PeerAge::kRedis74: return version <= 12;
    case PeerAge::kCurrent: break;
  }
  return version <= kLastInCommon || (version >= kFirstOfValkey) == (reader.family == RdbFamily::kValkey);
}

}  // namespace skein
