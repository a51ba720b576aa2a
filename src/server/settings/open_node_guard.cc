#include "open_node_guard.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/cluster/node/node.h>
#include <skein/cluster/settings/requests.h>
#include <skein/config/shared_names.h>
#include <skein/keyspace/keyspace.h>
#include <skein/server/log/log.h>
#include <skein/session/session_registry.h>

#include "reports/fingerprints.h"

namespace skein {

namespace {

constexpr std::string_view kPeersHavePasswords =
    "other nodes have a password. Log in as a shared user or one from this node's files. Or use another node or "
    "give all nodes the same administrators";
constexpr std::string_view kPeersMayHavePasswords =
    "this node has not joined its cluster or group yet. Wait for that or edit its configuration";

}  // namespace

void OpenNodeGuard::attach(const ClusterNode& node) {
  node_ = &node;
  has_protected_peers_ = node.shared_settings.compare_logins(parts_.fingerprints.last()).any_protected;
  parts_.access.set_cluster_check(std::bind_front(&OpenNodeGuard::check, this));
}

// A standalone server that has data counts too, so that it keeps its users when a group adopts it.
bool OpenNodeGuard::is_member() const {
  return node_->topology().assigned_slots() > 0 ||
         (is_standalone(node_->group.group_state()) && parts_.keyspace.total_keys() > 0);
}

bool OpenNodeGuard::is_open() const {
  return parts_.fingerprints.last().administrators == Fingerprint::kOpen;
}

bool OpenNodeGuard::distrusts_record() const {
  return node_ != nullptr && node_->topology().node_count() == 1 && !is_member() &&
         (is_open() || !parts_.access.users().unverified().empty());
}

// A user without a password is good enough if the protected nodes have it too.
bool OpenNodeGuard::has_verified_login(const Session& session, const PeerLogins& peers) const {
  if (parts_.access.is_verified(session)) return true;
  return peers.same_administrators && administrator_.matches(*session.user) &&
         (session.user->takes_any_password || Access::has_shown_password(session));
}

std::string_view OpenNodeGuard::check(const Session* session, ClusterRight right) const {
  if (!parts_.settings.cluster_settings) return {};
  if (session != nullptr ? parts_.access.is_verified(*session) : !is_open()) return {};
  const PeerLogins peers = node_->shared_settings.compare_logins(
      session != nullptr ? parts_.fingerprints.with_current_users() : parts_.fingerprints.last());
  if (session != nullptr && has_verified_login(*session, peers)) return {};
  if (right == ClusterRight::kSaveUsers &&
      (parts_.access.users().unverified().empty() || (peers.same_administrators && !is_joining_)))
    return {};
  if (peers.any_protected || has_protected_peers_) return kPeersHavePasswords;
  // The settings record has its own rules for a node that has not joined.
  const bool awaits_seeds = !is_member() && !parts_.settings.cluster_seeds.empty();
  return awaits_seeds && right != ClusterRight::kChangeShared ? kPeersMayHavePasswords : std::string_view();
}

// A node that gets its password later than the others is treated like one that joins them.
void OpenNodeGuard::on_users_applied(bool is_late) {
  if (node_ == nullptr) return;
  if ((is_late || has_logged_exposure_) && is_open() &&
      parts_.fingerprints.with_current_users().is_protected())
    is_joining_ = true;
}

// The first password reaches the nodes at slightly different times, which is no exposure.
void OpenNodeGuard::track_exposure(MonoTime now) {
  if (!has_protected_peers_ || !is_open()) {
    exposed_since_.reset();
    has_logged_exposure_ = false;
    return;
  }
  exposed_since_ = exposed_since_.value_or(now);
  if (now - *exposed_since_ >= settings_record::kSpreadTimeout && !std::exchange(has_logged_exposure_, true))
    parts_.log.warning(
        "This node can be administered without a password, but other nodes have one. It refuses CLUSTER APPLY from "
        "clients without a verified login. Give it the same password");
}

void OpenNodeGuard::update() {
  if (node_ == nullptr) return;
  const MonoTime now = read_boot_clock();
  Users& users = parts_.access.users();
  if (!is_member()) {
    member_since_.reset();
    is_joining_ = true;
    return;
  }
  member_since_ = member_since_.value_or(now);
  if (!parts_.settings.cluster_settings) {
    // Rights are local without sharing, as in Redis.
    is_joining_ = has_protected_peers_ = false;
    if (users.unverified().empty()) return;
  }
  const PeerLogins peers = node_->shared_settings.compare_logins(
      is_joining_ ? parts_.fingerprints.with_current_users() : parts_.fingerprints.last());
  const bool is_decided =
      peers.any_protected || peers.knows_all || now - *member_since_ >= settings_record::kSpreadTimeout;
  if (peers.any_protected || (peers.reaches_any && is_decided))
    has_protected_peers_ = peers.any_protected && parts_.settings.cluster_settings;
  track_exposure(now);
  // A node that can serve all keys alone is a deployment, which others join.
  if (is_standalone(node_->group.group_state()) ||
      (node_->topology().node_count() == 1 && node_->topology().assigned_slots() == kSlotCount))
    is_joining_ = false;
  if (!peers.reaches_any || !is_decided || node_->shared_settings.is_behind_in_settings()) return;
  if (std::exchange(is_joining_, false) && peers.any_protected) return revoke(peers);
  if (!peers.any_protected || (peers.same_administrators && parts_.fingerprints.has_current_users()))
    users.verify_all();
}

// Joining must neither open the node nor lock its operator out. The users that are kept for that reason stay
// unverified until the other nodes have them too.
std::set<std::string> OpenNodeGuard::choose_kept_users() const {
  const Users& users = parts_.access.users();
  std::set<std::string> kept;
  bool has_administrator = false;
  for (const auto& [name, user] : users.all()) {
    const User* result = user.get();
    if (const auto entry = users.unverified().find(name); entry != users.unverified().end()) {
      const std::optional<User>& before = entry->second.before;
      const bool would_open = before && before->takes_any_password &&
                              (revokes_login(*before, *user) ||
                               (administrator_.is_open(*before) && !administrator_.is_open(*user)));
      if (would_open || !entry->second.is_possible) {
        kept.insert(name);
      } else {
        result = before ? &*before : nullptr;
      }
    }
    has_administrator = has_administrator || (result != nullptr && administrator_.matches(*result));
  }
  for (const auto& [name, undo] : users.unverified()) {
    if (!has_administrator && administrator_.matches(*users.find(name))) kept.insert(name);
  }
  return kept;
}

std::vector<std::string> OpenNodeGuard::revert_users(const PeerLogins& peers) {
  Users& users = parts_.access.users();
  if (peers.same_users) users.verify_all();
  for (const auto& [name, undo] : Users::Unverified(users.unverified())) {
    if (is_shared_user(parts_.settings, name) ||
        (peers.same_administrators && administrator_.matches(*users.find(name))))
      users.verify(name);
  }
  const std::set<std::string> kept = choose_kept_users();
  const Users::Unverified changes = users.unverified();
  std::vector<std::string> reverted;
  for (const auto& [name, undo] : changes) {
    if (kept.contains(name)) continue;
    // A client whose password stays valid could repeat its changes anyway.
    const bool is_author_verified = !changes.contains(undo.author.user);
    if ((is_author_verified || kept.contains(undo.author.user)) && parts_.access.still_accepts(undo.author)) {
      if (is_author_verified) users.verify(name);
    } else if (undo.before) {
      if (rules_of(*undo.before) != rules_of(*users.find(name))) reverted.push_back(name);
      users.put(*undo.before);
      users.verify(name);
    } else {
      users.remove(name);
      reverted.push_back(name);
    }
  }
  return reverted;
}

void OpenNodeGuard::revoke(const PeerLogins& peers) {
  const std::vector<std::string> reverted = revert_users(peers);
  std::vector<Session*> clients = parts_.access.refresh_sessions(parts_.sessions);
  for (Session* session : parts_.sessions.all()) {
    if (session->user == nullptr || !session->has_logged_in || session->is_discovery() || session->is_gone())
      continue;
    const bool could_log_in = session->user->is_on && session->user->takes_any_password;
    if (!could_log_in && !Access::has_shown_password(*session) && std::ranges::count(clients, session) == 0)
      clients.push_back(session);
  }
  for (Session* session : clients) session->peer()->close(false);
  if (!reverted.empty())
    parts_.log.warning(fmt::format(
        "Undid the changes that clients without a verified login made to the users {}, because other nodes have a "
        "password. If they were intended, log in and repeat them",
        list_shared_names(reverted)));
  if (!clients.empty())
    parts_.log.notice(
        fmt::format("Disconnected {} clients that got in while this node had no password", clients.size()));
}

}  // namespace skein
