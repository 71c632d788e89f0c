# Keeps each file that the arguments name below /machine equal to the file of the same name in /wanted, and removes it at the end.
# The first line of a file says who wrote it. Somebody else's file is never changed. It is an error, except for the names of Cairn's own
# Services, which the chart adds by itself and lists in OWN_HOSTS.
cd /machine
is_ours() { [ "$(head -n 1 "$1")" = "$(head -n 1 "/wanted/${1##*/}")" ]; }
remove() {
  for file; do
    if [ -e "$file" ] && is_ours "$file"; then rm "$file" && { rmdir "$(dirname "$file")" 2>/dev/null || true; }; fi
  done
}
trap 'remove "$@"' EXIT
trap 'exit 0' TERM

# The runtime or a changed ConfigMap may undo the work, so it is repeated.
while true; do
  for file; do
    if [ -e "$file" ] && ! is_ours "$file"; then
      case " $OWN_HOSTS " in *" ${file%/*} "*) continue ;; esac
      echo "This machine has its own $file. Remove it, or leave that registry out of mirror.registries." >&2
      exit 1
    fi
    mkdir -p "$(dirname "$file")"
    cmp -s "/wanted/${file##*/}" "$file" || { cp "/wanted/${file##*/}" "$file.new" && mv "$file.new" "$file"; }
  done
  touch /dev/shm/written
  sleep 30 &
  wait
done
