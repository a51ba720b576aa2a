#include <skein/cluster/bus/admission.h>

#include <skein/base/hmac.h>

namespace skein {

BusAdmission decide_admission(const AdmissionState& state) {
  if (!state.needs_login && !state.is_protected) return BusAdmission::kOpenPort;
  if (state.is_accept_mode) return BusAdmission::kAcceptMode;
  if (!state.is_protected && !state.has_secret) return BusAdmission::kNoSecret;
  if (state.is_new_node) return BusAdmission::kNewNode;
  return state.is_protected ? BusAdmission::kProtectedMode : BusAdmission::kNeedsPassword;
}

std::string derive_bus_secret(std::string_view password) {
  // Both values are part of the protocol. The salt is fixed because nodes that have never met must derive the
  // same secret. The event loop runs the iterations whenever the password changes.
  constexpr std::string_view kSalt = "skein cluster bus";
  constexpr int kIterations = 10'000;
  const Hmac::Sum key = pbkdf2_sha256(password, kSalt, kIterations);
  return {key.begin(), key.end()};
}

}  // namespace skein
