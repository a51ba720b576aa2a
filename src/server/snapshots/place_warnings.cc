#include "place_warnings.h"

#include <fmt/format.h>

#include <skein/config/settings.h>
#include <skein/disk/dump_place.h>

namespace skein {

std::vector<std::string> warn_of_dump_place(const Settings& settings, const std::string& dump,
                                            bool is_shared) {
  std::vector<std::string> warnings;
  if (const std::string folder = DumpPlace(dump).folder();
      !settings.save.empty() && !can_write_folder(folder)) {
    warnings.push_back(fmt::format(
        "WARNING: {} cannot be written, and there are save points. Once one is due writes are refused, and once "
        "the data has changed SIGTERM does not end this server. Make it writable (under systemd by ReadWritePaths=, "
        "too), choose another 'dir', or say "
        "'save \"\"'.",
        folder));
  }
  if (is_shared) {
    warnings.push_back(fmt::format(
        "WARNING: another server uses {}, too: each saves over the other's data, and may load it at its next "
        "start. Give each a 'dir' or a 'dbfilename' of its own.",
        dump));
  }
  return warnings;
}

std::string tell_of_other_link(const std::string& dump) {
  return fmt::format(
      "{} is a link to a file that no server of this folder has saved, or that cannot be replaced: that file stays, "
      "and the new dump takes the link's place. Dumps are written through a link that leads to no file yet.",
      dump);
}

}  // namespace skein
