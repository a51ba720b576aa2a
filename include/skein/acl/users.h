// The server's ACL users, indexed by name. A user is updated in place, so changes apply immediately to the
// clients authenticated as that user.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include <skein/acl/declarations.h>

namespace skein {

struct PresentUsers;

class Users {
 public:
  using ByName = std::map<std::string, std::shared_ptr<User>, std::less<>>;

  explicit Users(DeclaredUsers declared) { replace_all(std::move(declared)); }

  // Returns null if the user does not exist.
  [[nodiscard]] std::shared_ptr<const User> find(std::string_view name) const;
  [[nodiscard]] const std::shared_ptr<const User>& default_user() const { return default_; }
  [[nodiscard]] const ByName& all() const { return by_name_; }
  // Increases whenever a user is added, changed or deleted.
  [[nodiscard]] std::uint64_t revision() const { return revision_; }
  // Returns false if `user` has been deleted, even if a new user now has the same name.
  [[nodiscard]] bool has(const User& user) const;
  [[nodiscard]] bool has_sessions(std::string_view name) const;

  // Adds `user`, or overwrites the existing user with the same name.
  void put(User user);
  // Deletes a user, and revokes all permissions from clients still authenticated as it. Returns false if the
  // user does not exist. Must not be called for the default user.
  bool remove(std::string_view name);
  // Selects the users that files cannot change, because CLUSTER APPLY has shared them.
  using IsShared = std::function<bool(std::string_view name)>;
  // Returns the shared users that `declared` defines differently.
  std::vector<std::string> replace_all(DeclaredUsers declared, const IsShared& is_shared = {});
  // The result of reload_changed(), as lists of user names. That function reloads only the users whose
  // declarations were edited since the files were last read or written.
  struct Reread {
    std::vector<std::string> taken;
    std::vector<std::string> kept;    // Users whose runtime changes were preserved.
    std::vector<std::string> shared;  // Shared users that the files define differently.
  };
  Reread reload_changed(DeclaredUsers declared, const IsShared& is_shared);

  struct Login {
    std::string user;
    std::uint64_t proof = 0;  // See Session::login_proof.
    friend bool operator==(const Login&, const Login&) = default;
  };
  // A user is unverified once a client without a verified login has changed it (see Access::is_verified).
  // Loading or saving its rules verifies it.
  struct Undo {
    std::optional<User> before{};  // Nullopt if the user did not exist.
    bool is_possible = true;
    Login author{};  // The login that has made all the changes, if there is just one.
  };
  using Unverified = std::map<std::string, Undo, std::less<>>;
  [[nodiscard]] const Unverified& unverified() const { return unverified_; }
  // Must be called before the change.
  void mark_unverified(const std::string& name, const Login& author);
  // Marks an existing user that comes from a former cluster as unverified.
  void mark_inherited(const std::string& name) { unverified_.try_emplace(name, Undo{.is_possible = false}); }
  void verify(const std::string& name) { unverified_.erase(name); }
  void verify_all() { unverified_.clear(); }

  // Returns the ACL file contents for ACL SAVE.
  [[nodiscard]] std::string file_text() const;
  // Returns the current users and their rules, for CONFIG REWRITE.
  [[nodiscard]] PresentUsers present() const;
  // Returns whether any user has changed since startup, or since the ACL file was last loaded or saved.
  [[nodiscard]] bool have_changed() const { return !changed_.empty(); }
  void note_file_written();
  // Records that CONFIG REWRITE has saved the users' current rules. Changed users stay marked as changed,
  // because later rewrites must still override those users' declarations in included files.
  void note_lines_written();

 private:
  ByName by_name_;
  Unverified unverified_;
  std::uint64_t revision_ = 0;
  std::shared_ptr<const User> default_;
  // Maps each user name to the user's rules as of the last read or write of the ACL or configuration file.
  std::map<std::string, std::string> in_files_;
  std::set<std::string, std::less<>> declared_;  // The names of the users that were loaded from files.
  // The names of users created or modified at runtime, and of declared users that were deleted.
  std::set<std::string, std::less<>> changed_;
};

}  // namespace skein
