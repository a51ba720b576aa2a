# Completes the options of skein-server, the names of directives as options, and else files.
_skein_server() {
  local word=${COMP_WORDS[COMP_CWORD]} options
  [[ $word == -* ]] || return 0
  options="--sentinel @DIRECTIVES@"
  ((COMP_CWORD > 1)) || options+=" $("$1" --help | sed -n 's/^  \(-.,\)\{0,1\}\(--[a-z-]*\).*/\2/p')"
  mapfile -t COMPREPLY < <(compgen -W "$options" -- "$word")
}
complete -o default -F _skein_server skein-server skein-sentinel
