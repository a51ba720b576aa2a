#include <skein/cluster/node/types/fingerprint.h>

namespace skein {

namespace {

void for_each_hash(auto& fingerprint, const auto& visit) {
  for (auto* hash : {&fingerprint.users, &fingerprint.libraries, &fingerprint.secret, &fingerprint.passwords})
    visit(*hash);
  for (auto& hash : fingerprint.directives) visit(hash);
  static_assert(kSafetyDirectives.size() == 15, "visit later directives after `client_ports`");
  visit(fingerprint.administrators);
  visit(fingerprint.client_ports);
}

}  // namespace

std::string Fingerprint::encode() const {
  std::string bytes;
  for_each_hash(*this, [&](Hash hash) {
    for (const int shift : {24, 16, 8, 0}) bytes += static_cast<char>(hash >> shift);
  });
  return bytes;
}

Fingerprint Fingerprint::parse(std::string_view bytes) {
  Fingerprint parsed;
  for_each_hash(parsed, [&](Hash& hash) {
    if (bytes.size() < sizeof hash) return;
    for (const char byte : bytes.substr(0, sizeof hash)) hash = hash << 8 | static_cast<unsigned char>(byte);
    bytes.remove_prefix(sizeof hash);
  });
  return parsed;
}

}  // namespace skein
