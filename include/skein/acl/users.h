// The users of a node by name. A user stays one object while it is changed, so its sessions see each change
// at once.
#pragma once

#include <map>
#include <memory>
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

  // Null where there is none of that name.
  [[nodiscard]] std::shared_ptr<const User> find(std::string_view name) const;
  [[nodiscard]] const std::shared_ptr<const User>& default_user() const { return default_; }
  [[nodiscard]] const ByName& all() const { return by_name_; }
  // False for one that has been removed.
  [[nodiscard]] bool has(const User& user) const;
  [[nodiscard]] bool has_sessions(std::string_view name) const;

  // In place of the user of its name, or as a new one.
  void put(User user);
  // Not the default user. Sessions that still have a removed user may do nothing. False: there is none.
  bool remove(std::string_view name);
  void replace_all(DeclaredUsers declared);
  // Only those are replaced or removed whose declaration is another than when the files were last read or
  // written. Gives names.
  struct Reread {
    std::vector<std::string> taken;
    std::vector<std::string> kept;  // which commands have made other than they are declared
  };
  Reread take_changed(DeclaredUsers declared);

  // As ACL SAVE writes them.
  [[nodiscard]] std::string file_text() const;
  // For CONFIG REWRITE.
  [[nodiscard]] PresentUsers present() const;
  // Since the start, or since the ACL file was read or written.
  [[nodiscard]] bool have_changed() const { return !changed_.empty(); }
  void note_file_written();
  void note_lines_written();  // of the configuration, where lines elsewhere stay overruled

 private:
  ByName by_name_;
  std::shared_ptr<const User> default_;
  std::map<std::string, std::string> in_files_;  // by name, as describe_user gives them
  std::set<std::string, std::less<>> declared_;  // names, as replace_all has got them
  std::set<std::string, std::less<>>
      changed_;  // names that were put since, and declared ones that were removed
};

}  // namespace skein
