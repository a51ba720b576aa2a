#include <skein/command/access.h>

#include <skein/base/sha256.h>
#include <skein/command/session.h>

namespace skein {

namespace {

// Takes the same time wherever the texts differ, so that a password cannot be found byte by byte.
bool same_secret(std::string_view mine, std::string_view given) {
  unsigned difference = mine.size() == given.size() ? 0 : 1;
  for (std::size_t i = 0; i < given.size(); ++i) {
    const char expected = mine.empty() ? '\0' : mine[i % mine.size()];
    difference |= static_cast<unsigned char>(given[i] ^ expected);
  }
  return difference == 0;
}

}  // namespace

const User* Access::find_user(std::string_view name) {
  return name == kDefaultUser.name ? &kDefaultUser : nullptr;
}

std::string Access::password_hash() const { return asks_for_password() ? sha256_hex(password()) : ""; }

void Access::admit(Session& session) const {
  session.user = &kDefaultUser;
  session.shut(gate::kAuth, asks_for_password());
}

bool Access::log_in(Session& session, std::string_view name, std::string_view password) const {
  const User* const user = find_user(name);
  if (user == nullptr || (asks_for_password() && !same_secret(settings_.requirepass, password))) return false;
  session.user = user;
  session.shut(gate::kAuth, false);
  return true;
}

bool Access::allows(const Session& session, Guarded what) const {
  return allows_everybody(what) || (permit(what) == Permit::kLocal && session.local);
}

Permit Access::permit(Guarded what) const {
  switch (what) {
    case Guarded::kDebug: return settings_.enable_debug_command;
    case Guarded::kModules: return settings_.enable_module_command;
    case Guarded::kProtectedSettings: return settings_.enable_protected_configs;
  }
  return Permit::kNo;
}

}  // namespace skein
