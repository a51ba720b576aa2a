#include <skein/acl/users.h>

#include <algorithm>
#include <utility>

#include <skein/acl/rules.h>
#include <skein/base/assert.h>
#include <skein/config/user_lines.h>

namespace skein {

namespace {

// Returns a line in ACL LIST format with `nopass` and all password hashes removed.
std::string without_passwords(std::string_view text) {
  std::string rest;
  while (!text.empty()) {
    const std::string_view word = text.substr(0, text.find(' '));
    text.remove_prefix(std::min(word.size() + 1, text.size()));
    if (word != "nopass" && !word.starts_with('#')) rest.append(word).push_back(' ');
  }
  return rest;
}

}  // namespace

std::shared_ptr<const User> Users::find(std::string_view name) const {
  const auto found = by_name_.find(name);
  return found == by_name_.end() ? nullptr : found->second;
}

bool Users::has(const User& user) const { return find(user.name).get() == &user; }

bool Users::has_sessions(std::string_view name) const {
  const auto found = by_name_.find(name);
  return found != by_name_.end() && found->second.use_count() > (found->second == default_ ? 2 : 1);
}

void Users::put(User user) {
  changed_.insert(user.name);
  std::shared_ptr<User>& stored = by_name_[user.name];
  if (stored == nullptr) stored = std::make_shared<User>();
  *stored = std::move(user);
  ++revision_;
}

void Users::mark_unverified(const std::string& name, const Login& author) {
  const auto [entry, is_new] = unverified_.try_emplace(name, Undo{.author = author});
  if (entry->second.author != author) entry->second.author = {};
  if (const auto before = find(name); is_new && before != nullptr) entry->second.before = *before;
}

bool Users::remove(std::string_view name) {
  SKEIN_ASSERT(name != kDefaultUserName);
  const auto found = by_name_.find(name);
  if (found == by_name_.end()) return false;
  found->second->selectors.assign(1, Selector{});
  // Record the deletion only for users declared in a file, so that temporary users do not leak memory.
  if (declared_.contains(name)) {
    changed_.insert(found->first);
  } else {
    changed_.erase(found->first);
  }
  verify(found->first);
  by_name_.erase(found);
  ++revision_;
  return true;
}

std::vector<std::string> Users::replace_all(DeclaredUsers declared, const IsShared& is_shared) {
  std::vector<std::string> differing;
  declared_.clear();
  in_files_.clear();
  for (User& user : declared.users) {
    declared_.insert(user.name);
    const std::string& wanted = in_files_[user.name] = describe_user(user);
    if (!is_shared || !is_shared(user.name)) {
      verify(user.name);
      put(std::move(user));
    } else if (const auto current = find(user.name);
               current == nullptr || describe_user(*current) != wanted) {
      differing.push_back(user.name);
    }
  }
  changed_ = {differing.begin(), differing.end()};
  for (auto at = by_name_.begin(); at != by_name_.end();) {
    const std::string name = (at++)->first;
    if (declared_.contains(name)) continue;
    if (is_shared && is_shared(name)) {
      changed_.insert(name);
    } else {
      remove(name);
    }
  }
  default_ = find(kDefaultUserName);
  SKEIN_ASSERT(default_ != nullptr);
  return differing;
}

Users::Reread Users::reload_changed(DeclaredUsers declared, const IsShared& is_shared) {
  Reread reread;
  const auto before = std::exchange(in_files_, {});
  for (User& user : declared.users) {
    const std::string name = user.name;
    const std::string& wanted = in_files_[name] = describe_user(user);
    declared_.insert(name);
    const auto current = find(name);
    if (current != nullptr && describe_user(*current) == wanted) {
      verify(name);
      continue;
    }
    if (is_shared(name)) {
      reread.shared.push_back(name);
      changed_.insert(name);
      // An edit stays pending, so that a reload applies it once the user is ignored or released.
      in_files_.erase(name);
      if (const auto last = before.find(name); last != before.end()) in_files_.insert(*last);
      continue;
    }
    if (const auto last = before.find(name); last != before.end() && last->second == wanted) {
      reread.kept.push_back(name);
      continue;
    }
    // If only `requirepass` was edited, change the password and keep the other rules, as CONFIG SET does.
    const bool is_by_requirepass = name == kDefaultUserName && !declared.names_default;
    if (is_by_requirepass && without_passwords(before.at(name)) == without_passwords(wanted)) {
      User changed = *current;
      changed.digests = user.digests;
      changed.takes_any_password = user.takes_any_password;
      put(std::move(changed));
    } else {
      put(std::move(user));
      changed_.erase(name);
    }
    if (describe_user(*find(name)) == wanted) verify(name);
    reread.taken.push_back(name);
  }
  for (auto at = by_name_.begin(); at != by_name_.end();) {
    const std::string name = (at++)->first;
    if (in_files_.contains(name) || is_shared(name)) continue;
    (before.contains(name) ? reread.taken : reread.kept).push_back(name);
    if (!before.contains(name)) continue;
    declared_.erase(name);
    remove(name);
  }
  return reread;
}

void Users::note_file_written() {
  changed_.clear();
  note_lines_written();
}

void Users::note_lines_written() {
  verify_all();
  in_files_.clear();
  for (const auto& [name, user] : by_name_) in_files_[name] = describe_user(*user);
}

std::string Users::file_text() const {
  std::string text;
  for (const auto& [name, user] : by_name_) text += describe_user(*user) + "\n";
  return text;
}

PresentUsers Users::present() const {
  PresentUsers users{.rules = {}, .changed = changed_};
  for (const auto& [name, user] : by_name_) users.rules[name] = rules_of(*user);
  return users;
}

}  // namespace skein
