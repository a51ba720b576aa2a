#include "fingerprints.h"

#include <algorithm>

#include <fmt/ranges.h>

#include <skein/acl/rules.h>
#include <skein/acl/shared_users.h>
#include <skein/acl/verdict.h>
#include <skein/base/checksums.h>
#include <skein/base/clock.h>
#include <skein/base/hmac.h>
#include <skein/base/sha256.h>
#include <skein/base/text.h>
#include <skein/command/table/command.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/session/access.h>

namespace skein {

namespace {

constexpr seconds kPasswordFetchTimeout{1};
constexpr seconds kPasswordFetchBackoff{10};
constexpr std::size_t kMaxPasswordFetches = 128;
// Stands for the passwords of a node that rejects a login which this node accepts. Real hashes are odd.
constexpr Fingerprint::Hash kRejectedLogin = 2;

Fingerprint::Hash fingerprint_of(std::string_view text) { return crc32c(0, text) | 1; }

// Describes a user without its passwords. Rules are sorted where their order has no effect.
std::string describe_without_passwords(User user) {
  for (std::string& digest : user.digests) digest.clear();
  user.payloads = User::Payloads::kUnspecified;
  for (Selector& selector : user.selectors) {
    std::ranges::sort(selector.keys, {}, &KeyPattern::text);
    std::ranges::sort(selector.channels);
    auto& rules = selector.command_rules;
    for (auto run = rules.begin(); run != rules.end();) {
      const auto end =
          std::find_if(run, rules.end(), [&](const std::string& rule) { return rule[0] != (*run)[0]; });
      std::sort(std::exchange(run, end), end);
    }
  }
  return describe_user(user);
}

}  // namespace

void Fingerprints::hash_users() {
  const Users& users = parts_.access.users();
  const std::string_view secret = runner_ != nullptr ? runner_->required_secret() : "";
  if (std::exchange(users_revision_, users.revision()) == users.revision() && secret == secret_) return;
  std::string rules;
  std::string passwords;
  std::string administrators;
  bool is_open = false;
  const AdministratorTest administrator(parts_.commands);
  for (const auto& [name, user] : users.all()) {
    const std::string described = describe_without_passwords(*user);
    rules += described + '\n';
    std::vector<std::string> digests = user->digests;
    std::ranges::sort(digests);
    if (!digests.empty()) passwords += fmt::format("{} {}\n", name, fmt::join(digests, " "));
    if (administrator.matches(*user))
      administrators += fmt::format("{} {}\n", described, fmt::join(digests, " "));
    is_open = is_open || administrator.is_open(*user);
  }
  const auto keyed = [&](std::string_view text) {
    const Hmac::Sum sum = Hmac(secret).of({"fingerprint ", text});
    return fingerprint_of({sum.data(), sum.size()});
  };
  own_.users = fingerprint_of(rules);
  own_.administrators = is_open          ? Fingerprint::kOpen
                        : secret.empty() ? Fingerprint::kNoSecret
                                         : keyed(sha256_hex(administrators));
  if (!passwords.empty()) passwords = sha256_hex(passwords);
  if (passwords == passwords_ && secret == secret_) return;
  passwords_ = std::move(passwords);
  secret_ = secret;
  own_.secret = secret_.empty() ? 0 : keyed("");
  own_.passwords = passwords_.empty() ? 0
                   : secret_.empty()  ? fingerprint_of(Random::from_system().hex(16))
                                      : keyed(passwords_);
}

bool Fingerprints::has_current_users() const { return users_revision_ == parts_.access.users().revision(); }

void Fingerprints::hash_settings() {
  own_.client_ports = parts_.config->port != 0 ? Fingerprint::kPlaintext : Fingerprint::kOnlyTls;
  for (std::size_t i = 0; i < kSafetyDirectives.size(); ++i) {
    const auto& [name, concerns_data] = kSafetyDirectives[i];
    const std::string value = parts_.config.text(name).value();
    // `sync-replication auto` and `no` may be mixed. kSyncNotActive reports it if that has a cost.
    own_.directives[i] =
        concerns_data && parts_.config->cluster_witness ? 0 : fingerprint_of(value == "auto" ? "no" : value);
  }
}

void Fingerprints::update() {
  const MonoTime now = read_boot_clock();
  if (runner_ == nullptr || now < next_update_) return;
  hash_users();
  if (!std::exchange(has_settings_, true)) hash_settings();
  if (const auto& codes = parts_.keyspace.libraries().all(); codes != libraries_) {
    libraries_ = codes;
    own_.libraries = 1;
    for (const LibraryCodes::Code& code : codes) own_.libraries += 2 * crc32c(0, *code);
  }
  ClusterNode& node = runner_->node();
  // A rejected login says nothing about a node once this node's own passwords have changed.
  if (node.shared_settings.fingerprint(node.id()).announced.passwords != own_.passwords) {
    node.topology().for_each_node([&](NodeIndex, const Node& peer) {
      if (node.shared_settings.fingerprint(peer.id).plain_passwords == kRejectedLogin)
        node.shared_settings.set_plain_passwords(peer.id, 0);
    });
  }
  node.shared_settings.set_fingerprint(own_, now);
  node.shared_settings.set_plain_passwords(node.id(), fingerprint_of(passwords_));
  // Many users that change all the time must not keep the main thread busy.
  next_update_ = now + std::min<nanoseconds>(50 * (read_boot_clock() - now), seconds{5});
}

// A password could be guessed from the hash, so it needs the same permission as the hashes in ACL LIST.
bool Fingerprints::may_fetch(const User& user) const {
  const auto allows = [&](const std::array<std::string_view, 2>& arguments) {
    const Command* const command = parts_.commands.resolve(arguments);
    return command != nullptr && check_permissions(user, *command, arguments).allows();
  };
  return allows({"acl", "list"}) && allows({"cluster", "summary"});
}

std::optional<Fingerprint::Hash> Fingerprints::passwords_for(const User& user) {
  if (!may_fetch(user)) return std::nullopt;
  hash_users();
  return fingerprint_of(passwords_);
}

// Only nodes with the same ACL rules are asked. If the request would fail here, it would only fill their ACL
// LOG.
bool Fingerprints::can_log_in() const {
  const Settings& settings = parts_.config.settings();
  const auto user = parts_.access.users().find(settings.masteruser.empty() ? "default" : settings.masteruser);
  return user != nullptr && user->is_on && may_fetch(*user) &&
         (user->takes_any_password ||
          std::ranges::count(user->digests, sha256_hex(settings.effective_masterauth())) > 0);
}

bool Fingerprints::fetch_passwords() {
  if (runner_ == nullptr || parts_.keyspace.context().rules.is_call_suspended) return false;
  if (!requests_.empty()) return true;
  update();
  const MonoTime now = read_boot_clock();
  if (own_.secret != 0 || own_.passwords == 0 || now < next_fetch_ || !can_log_in()) return false;
  std::erase_if(failed_at_, [&](const auto& entry) { return now - entry.second >= kPasswordFetchBackoff; });
  const ClusterNode& node = runner_->node();
  node.topology().for_each_node([&](NodeIndex index, const Node& peer) {
    const KnownFingerprint& known = node.shared_settings.fingerprint(peer.id);
    if (index == kSelf || known.plain_passwords != 0 || known.announced.users != own_.users) return;
    if (node.views.is_hearsay(index) || peer.has_failed() || peer.is_suspected() || !peer.address.is_known())
      return;
    if (failed_at_.contains(peer.id) || requests_.size() == kMaxPasswordFetches) return;
    const auto finish = std::bind_front(&Fingerprints::on_reply, this, peer.id, known.announced.passwords);
    auto& client = requests_[peer.id] = std::make_unique<NodeClient>(
        parts_.loop, parts_.config.settings(), node, peer,
        NodeClient::Options{.on_reply = finish,
                            .on_failed =
                                [finish](const std::string& why) {
                                  finish(Reply{.kind = Reply::Kind::kError, .text = why, .parts = {}});
                                },
                            .timeout = kPasswordFetchTimeout,
                            .max_reply_bytes = 1024});
    client->send_command({"CLUSTER", "SUMMARY", "PASSWORDS"});
  });
  return !requests_.empty();
}

void Fingerprints::on_reply(const NodeId& id, Fingerprint::Hash announced, const Reply& reply) {
  const MonoTime now = read_boot_clock();
  const bool is_rejected = reply.text.find("WRONGPASS") != std::string::npos;
  const auto hash =
      is_rejected ? kRejectedLogin : static_cast<Fingerprint::Hash>(parse_uint64(reply.text).value_or(0));
  if (hash == 0) failed_at_[id] = now;
  if (runner_->node().shared_settings.fingerprint(id).announced.passwords == announced)
    runner_->node().shared_settings.set_plain_passwords(id, hash);
  requests_.erase(id);
  if (!requests_.empty()) return;
  // The waiting commands run again now, and must not start another fetch.
  next_fetch_ = now + kClusterTick;
  parts_.on_fetched();
}

}  // namespace skein
