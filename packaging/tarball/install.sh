#!/bin/sh
# Installs the unpacked release tarball on a host with systemd, at the same paths as the Debian packages.
#
#   ./install.sh                installs or upgrades. It keeps existing configuration files, and restarts running servers one at a time
#   ./install.sh --uninstall    stops the servers and removes the programs. It keeps the configuration, the data, the logs and the user
set -eu
umask 022
PATH=/usr/sbin:/usr/bin:/sbin:/bin:$PATH
cd "$(dirname "$0")"
list=/usr/share/skein/installed-files

fail() { echo "$*" >&2; exit 1; }
systemd_runs() { [ -d /run/systemd/system ]; }

# copy SOURCE TARGET: replaces the target by renaming, because a running program cannot be overwritten.
copy() {
  mkdir -p "${2%/*}"
  if [ -L "$1" ]; then
    ln -sf "$(readlink "$1")" "$2.new"
  elif [ -x "$1" ]; then
    install -m 755 "$1" "$2.new"
  else
    install -m 644 "$1" "$2.new"
  fi
  mv -fT "$2.new" "$2"
  echo "$2" >>"$list.new"
}

# copy_tree SOURCE TARGET
copy_tree() {
  find "$1" ! -type d | while read -r file; do copy "$file" "$2${file#"$1"}"; done
}

# add_config FILE OWNER GROUP MODE
add_config() {
  [ -e "$1" ] || [ -L "$1" ] || install -D -o "$2" -g "$3" -m "$4" "system$1" "$1"
}

install_programs() {
  mkdir -p "${list%/*}"
  : >"$list.new"
  copy_tree bin /usr/bin
  copy_tree conf /usr/share/skein
  copy_tree system/usr /usr
  copy_tree docs /usr/share/doc/skein-server/docs
  for file in README.md CHANGELOG.md LICENSE THIRD-PARTY-LICENSES LIBRARIES.txt; do copy $file /usr/share/doc/skein-server/$file; done
  # Remove the files that only the previous version had.
  [ ! -e $list ] || grep -vxFf "$list.new" $list | xargs -r rm -f
}

# The owners and modes are those that the packages set. A server replaces its own file in CONFIG REWRITE.
install_configuration() {
  systemd-sysusers skein-server.conf
  systemd-tmpfiles --create skein-server.conf
  [ -e $list ] || install -d -o root -g skein -m 2770 /etc/skein
  for directory in /var/lib/skein /var/log/skein; do [ -d $directory ] || install -d -o skein -g skein -m 750 $directory; done
  add_config /etc/skein/skein.conf skein skein 640
  add_config /etc/skein/sentinel.conf skein skein 640
  add_config /etc/skein/instances.conf root skein 640
  add_config /etc/logrotate.d/skein-server root root 644
}

install_all() {
  [ -d system ] || fail "Run this script in the unpacked release tarball. scripts/release.sh builds it."
  command -v systemd-sysusers >/dev/null || fail "This host has no systemd. To install only the programs, run: cp -P bin/* /usr/local/bin"
  version=$(bin/skein-server --version) || fail "Nothing was installed, because the server does not run on this host."
  install_programs
  install_configuration
  # The list comes last, so that an interrupted first installation is repeated in full.
  mv "$list.new" $list
  echo "Installed $version"
  [ -x /bin/kill ] || echo "WARNING: systemctl reload needs /bin/kill. Install procps or util-linux." >&2
  [ ! -e /usr/local/bin/skein-server ] || echo "WARNING: /usr/local/bin/skein-server hides the installed program in your shell. Remove it." >&2
  command -v redis-cli >/dev/null || echo "The manual's commands need redis-cli, which is not installed."
  systemd_runs || return 0
  systemctl daemon-reload
  systemctl try-restart skein-sentinel.service
  skein-restart
}

uninstall() {
  [ -e $list ] || fail "Skein was not installed from a tarball."
  if systemd_runs; then systemctl stop skein-server.service 'skein-server@*.service' skein-sentinel.service; fi
  systemctl disable --quiet skein-server.service skein-server@.service skein-sentinel.service
  xargs rm -f <$list
  rm $list
  find /usr/share/skein /usr/share/doc/skein-server /usr/libexec/skein -type d -empty -delete
  if systemd_runs; then systemctl daemon-reload; fi
  echo "Skein is removed. Its files in /etc/skein, /var/lib/skein and /var/log/skein are kept."
}

case $* in
  "") action=install_all ;;
  --uninstall) action=uninstall ;;
  *) echo "usage: $0 [--uninstall]" >&2; exit 2 ;;
esac
[ "$(id -u)" = 0 ] || fail "Run this script as root."
! dpkg-query --search /usr/bin/skein-server >/dev/null 2>&1 || fail "Skein is installed from a package. Use apt, or remove that package first."
$action
