#include <skein/session/access.h>

#include <charconv>

#include <fmt/format.h>

#include <skein/base/host_text.h>
#include <skein/base/secrets.h>
#include <skein/base/sha256.h>
#include <skein/base/text.h>
#include <skein/command/table/command.h>
#include <skein/session/session_line.h>
#include <skein/session/session_registry.h>

namespace skein {

namespace {

// The values of Session::login_proof. Any other value identifies the password of a user that was unverified
// at the time, so the login counts once a verified user has that password.
constexpr std::uint64_t kNoLoginProof = 0;
constexpr std::uint64_t kVerifiedLogin = 1;

std::uint64_t login_proof_of(std::string_view digest) {
  std::uint64_t prefix = 0;
  std::from_chars(digest.data(), digest.data() + std::min<std::size_t>(digest.size(), 16), prefix, 16);
  return prefix | 2;
}

// Checks a password without revealing through timing which password matched, or whether the user exists.
bool accepts_password(const User* user, std::string_view password) {
  if (user != nullptr && user->takes_any_password) return true;
  const std::string digest = sha256_hex(password);
  if (user == nullptr) return false;
  bool matches = false;
  for (const std::string& known : user->digests) matches |= is_same_secret(known, digest);
  return matches;
}

bool has_lost_a_channel(const Session& session) {
  if (session.subscriptions == nullptr) return false;
  for (const auto& of_one_kind : session.subscriptions->channels) {
    for (const auto& [channel, index] : of_one_kind) {
      if (!may_subscribe(*session.user, channel->name, channel->kind == ChannelKind::kPattern)) return true;
    }
  }
  return false;
}

AclLog::Context refusal_context(const Session& session) {
  return session.transaction != nullptr ? AclLog::Context::kTransaction : AclLog::Context::kTopLevel;
}

std::string quoted_briefly(std::string_view text) {
  constexpr std::size_t kShown = 64;
  return quote(text.substr(0, kShown)) + (text.size() > kShown ? "..." : "");
}

}  // namespace

Access::Access(const Settings& settings, const CommandTable& commands, Audit audit)
    : settings_(settings),
      audit_(std::move(audit)),
      users_(default_user_alone(settings, commands)),
      guest_(std::make_shared<User>(
          User{.selectors = {Selector{}}, .name = std::string(kDefaultUserName), .digests = {}})) {}

bool Access::is_protected_from(std::string_view address) const {
  return is_protected_mode_active() && !(settings_.admits_private_addresses && is_private_address(address));
}

bool Access::is_open_to(const Session& session) const {
  return session.is_discovery() ? settings_.group_discovery_pass.empty() : is_open();
}

bool Access::asks_for_password(const Session& session) const {
  return asks_for_password() || (session.is_discovery() && !is_open_to(session));
}

const User& Access::effective_user(const Session& session) const {
  return session.user == guest_ && is_open() ? *users_.default_user() : *session.user;
}

void Access::apply_requirepass() {
  User user = *users_.default_user();
  set_only_password(user, settings_.requirepass);
  users_.put(std::move(user));
}

void Access::set_gates(Session& session) const {
  session.shut(gate::kAuth, !session.has_logged_in && !is_open_to(session));
  // ACL rules refer to the commands and channels of the data port.
  session.shut(gate::kRights, !session.is_discovery() && !session.user->may_do_everything());
}

std::vector<Session*> Access::refresh_sessions(const SessionRegistry& sessions) const {
  std::vector<Session*> to_close;
  for (Session* session : sessions.all()) {
    if (session->user == nullptr) continue;
    set_gates(*session);
    if (session->is_discovery() && session->user != guest_ && !users_.has(*session->user) &&
        !session->is_gone())
      to_close.push_back(session);
    if (!session->shuts(gate::kRights) || session->is_gone()) continue;
    if (!users_.has(*session->user) || has_lost_a_channel(*session)) to_close.push_back(session);
  }
  return to_close;
}

void Access::admit(Session& session) const {
  session.user = session.is_discovery() ? guest_ : users_.default_user();
  session.has_logged_in = is_open_to(session);
  session.login_proof = kNoLoginProof;
  set_gates(session);
}

bool Access::log_in(Session& session, std::string_view name, std::string_view password, Now now) {
  auto user = users_.find(name);
  const bool is_guarded = session.is_discovery() && !is_open_to(session) && name == kDefaultUserName;
  // A default user with `nopass` must not make `group-discovery-pass` optional.
  const bool is_user = accepts_password(user.get(), password) && user->is_on && !(is_guarded && is_open());
  if (is_user ||
      (is_guarded && is_same_secret(sha256_hex(settings_.group_discovery_pass), sha256_hex(password)))) {
    session.user = is_user ? user : guest_;
    session.login_proof = session.user->takes_any_password     ? kNoLoginProof
                          : users_.unverified().contains(name) ? login_proof_of(sha256_hex(password))
                                                               : kVerifiedLogin;
    session.has_logged_in = true;
    set_gates(session);
    return true;
  }
  add_refusal(session, {AclLog::Reason::kAuth, refusal_context(session), "AUTH", name, {}}, now);
  // Do not log an unknown user name, because it may be a password sent in the wrong argument.
  const std::string why = user == nullptr
                              ? "there is no such user"
                              : fmt::format("the user {} {}", quoted_briefly(name),
                                            user->is_on ? "gave a wrong password" : "is disabled");
  audit_("refused logins", fmt::format("Login from {} refused: {}", session.address, why));
  return false;
}

void Access::log_in_by_certificate(Session& session, std::span<const std::string> names, Now now) {
  if (names.empty()) return;
  for (const std::string& name : names) {
    auto user = users_.find(name);
    if (user == nullptr || !user->is_on) continue;
    session.user = std::move(user);
    verify_login(session);
    session.has_logged_in = true;
    return set_gates(session);
  }
  add_refusal(session, {AclLog::Reason::kCertificate, AclLog::Context::kTopLevel, "", names.front(), {}},
              now);
  audit_(
      "refused logins",
      fmt::format(
          "The certificate of {} names {}, which is not an enabled user. The client stays the default user",
          session.address, quoted_briefly(names.front())));
}

bool Access::is_verified(const Session& session) const {
  return session.user == nullptr ||
         (!users_.unverified().contains(session.user->name) && has_shown_password(session));
}

bool Access::has_shown_password(const Session& session) {
  return session.login_proof == kVerifiedLogin ||
         std::ranges::count(session.user->digests, session.login_proof, login_proof_of) > 0;
}

bool Access::still_accepts(const Users::Login& login) const {
  const auto user = users_.find(login.user);
  return user != nullptr && user->is_on && std::ranges::count(user->digests, login.proof, login_proof_of) > 0;
}

void Access::verify_login(Session& session) { session.login_proof = kVerifiedLogin; }

void Access::before_user_change(const Session& caller, const std::string& name) {
  if (cluster_check_ && !is_verified(caller))
    users_.mark_unverified(name, {caller.user->name, caller.login_proof});
}

void Access::note(const Session& session, const RefusedCall& call, Now now) {
  using Reason = AclLog::Reason;
  const Verdict::Denied denied = call.verdict.denied;
  const Reason reason = denied == Verdict::Denied::kCommand ? Reason::kCommand
                        : denied == Verdict::Denied::kKey   ? Reason::kKey
                                                            : Reason::kChannel;
  const std::string_view object = object_of(call.verdict, call.command, call.arguments);
  const auto context = call.is_of_script ? AclLog::Context::kScript : refusal_context(session);
  add_refusal(session, {reason, context, object, session.user->name, {}}, now);
  std::string right = reason == Reason::kCommand
                          ? "+" + call.command.name
                          : fmt::format("access to the {} {}", name_of(reason), quoted_briefly(object));
  if (reason == Reason::kChannel && lacks_right_to_hello(*session.user, call.command, call.arguments))
    right += ", on which only users with +slaveof or +replicaof may publish";
  audit_("refused commands",
         fmt::format("Command {} from {} refused: the user {} lacks {}", call.command.name, session.address,
                     quoted_briefly(session.user->name), right));
}

void Access::add_refusal(const Session& session, AclLog::Refusal refusal, Now now) {
  std::string client = describe_session(session, now.mono, 0, settings_.compat());
  client.pop_back();
  refusal.client = client;
  refusals_.add(refusal, now, settings_.acllog_max_len);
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
