#include <skein/command/users/users.h>

#include <skein/base/assert.h>
#include <skein/command/users/rules.h>
#include <skein/config/user_lines.h>

namespace skein {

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
  std::shared_ptr<User>& place = by_name_[user.name];
  if (place == nullptr) place = std::make_shared<User>();
  *place = std::move(user);
}

bool Users::remove(std::string_view name) {
  SKEIN_ASSERT(name != kDefaultUserName);
  const auto found = by_name_.find(name);
  if (found == by_name_.end()) return false;
  found->second->selectors.assign(1, Selector{});
  // Users that come and go must leave nothing behind.
  if (declared_.contains(name)) {
    changed_.insert(found->first);
  } else {
    changed_.erase(found->first);
  }
  by_name_.erase(found);
  return true;
}

void Users::replace_all(DeclaredUsers declared) {
  declared_.clear();
  for (User& user : declared.users) {
    declared_.insert(user.name);
    put(std::move(user));
  }
  for (auto at = by_name_.begin(); at != by_name_.end();) {
    const std::string name = (at++)->first;
    if (!declared_.contains(name)) remove(name);
  }
  changed_.clear();
  default_ = find(kDefaultUserName);
  SKEIN_ASSERT(default_ != nullptr);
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
