# shellcheck shell=bash
# Completes the names of volumes, snapshots, buckets and stacks, and leaves the rest to _complete_trivet.

# _trivet_kind WORDS: what follows the words after `trivet`, each of which ends in a space.
_trivet_kind() {
  case $1 in
    # CASES
  esac
}

_trivet_list() { "$@" </dev/null 2>/dev/null; }

# _trivet_names KIND WORD WORDS: one name a line.
_trivet_names() {
  local volume
  case $1 in
    volumes)
      volume=${2%%@*}
      if [[ $2 == [[:alnum:]]*@* ]]; then
        _trivet_list trivet volume snapshot ls "$volume" -o value --timeout 2 | while IFS= read -r name; do echo "$volume@${name#*@}"; done
      else
        _trivet_list trivet volume ls -o value --timeout 2
      fi
      ;;
    snapshots)
      # Of the first volume of the stack or service before the option. A stack's snapshot has one name in all.
      local subject=${3#* * }
      subject=${subject%% *}
      volume=$(_trivet_names volumes '' '' | grep -m 1 -F -- "${subject%%_*}")
      [[ -z $volume ]] || _trivet_names volumes "$volume@" '' | sed 's/.*@//'
      ;;
    buckets) _trivet_list trivet bucket ls -o value --timeout 2 ;;
    stacks) _trivet_list docker stack ls --format '{{.Name}}' && _trivet_list docker service ls --format '{{.Name}}' ;;
  esac
}

_complete_trivet_names() {
  # The shell splits words at @ and :, so they are taken from the line.
  local line=${COMP_LINE:0:COMP_POINT} word words kind name
  word=${line##* }
  words=$(tr -s ' ' <<<"${line%"$word"}")
  words=${words#* }
  kind=$(_trivet_kind "$words")
  if [[ -z $kind || $word == [-./~]* || $word == *:* ]]; then
    _complete_trivet "$@"
    return
  fi
  COMPREPLY=()
  # A name is never expanded, and one that would need quotes is left out.
  while IFS= read -r name; do
    if [[ $name == "$word"* && $name != *[^[:alnum:]_.@-]* ]]; then COMPREPLY+=("${name#"${word%"${2-$word}"}"}"); fi
  done < <(_trivet_names "$kind" "$word" "$words")
}

complete -F _complete_trivet_names -o default trivet
