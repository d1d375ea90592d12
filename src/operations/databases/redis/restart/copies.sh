# shellcheck shell=sh disable=SC2154
# Keeps a server's data files where its next start cannot overwrite them, and puts them back. The copies are hard links:
# Redis replaces its files by renaming and only appends to them, so a link needs no room or time.
fail() { echo "$1" >&2; exit 1; }
[ -n "$directory" ] || fail 'the CONFIG command is renamed or denied'
dump=$(setting dbfilename) && appends=$(setting appendonly) || exit 1
if [ "$appends" = yes ]; then source=$directory/${folder:+$folder/}$log; else source=$directory/$dump; fi

keep() {
  copy=$directory/$1
  [ -e "$source" ] || [ -e "$source.manifest" ] || exit 0
  rm -rf "$copy" && mkdir "$copy" || exit 1
  if [ "$appends" != yes ]; then ln -L "$source" "$copy/dump.rdb"
  elif [ -z "$folder" ]; then ln -L "$source" "$copy/appendonly.aof"
  else
    mkdir "$copy/appendonlydir" && ln -L "$source".* "$copy/appendonlydir/" &&
      cp "$source.manifest" "$copy/manifest" && mv "$copy/manifest" "$copy/appendonlydir/appendonly.aof.manifest"
  fi || { rm -rf "$copy"; exit 1; }
  printf '%s\n' "$copy" "$source"
}

# Turns the copy's append-only files into a snapshot, which a server can load whatever its settings.
convert() (
  cd "$copy" || exit 1
  "${client%-cli}-server" --port 0 --unixsocket socket --dir . --appendonly yes --save '' --auto-aof-rewrite-percentage 0 \
    --databases "$(setting databases)" >convert.log 2>&1 </dev/null &
  unset REDISCLI_AUTH
  until [ "$("$client" -s socket PING 2>/dev/null)" = PONG ]; do
    kill -0 $! 2>/dev/null || fail "the append-only files cannot be loaded; see $copy/convert.log"
    sleep 1
  done
  said=$("$client" -s socket SAVE)
  "$client" -s socket SHUTDOWN NOSAVE
  wait
  [ "$said" = OK ] || fail "the append-only files cannot be saved as a snapshot: $said"
)

give_up() { cli CLIENT UNPAUSE >/dev/null 2>&1; fail "$1"; }
is_saved() { said=$(cli SAVE); [ "$said" = OK ]; }

# Prepares the files under another name, so that nothing is replaced unless all of them are ready.
stage() {
  rm -rf "$staged" && mkdir "$staged" && ln "$copy/dump.rdb" "$staged/dump" || return
  if [ "$appends" != yes ]; then :
  elif [ -z "$folder" ]; then cp "$copy/dump.rdb" "$staged/aof"
  else
    mkdir "$staged/aof" && ln "$copy/dump.rdb" "$staged/aof/$log.1.base.rdb" &&
      printf 'file "%s" seq 1 type b\n' "$log.1.base.rdb" >"$staged/aof/$log.manifest"
  fi
}

# Puts the copy where the running server has loaded its data from, and ends the server, so that its container restarts.
# What the server has now is saved in the copy's directory "replaced".
put_back() {
  copy=$1 staged=$directory/perdure-staged aof=$directory/${folder:-$log}
  [ ! -e "$copy/replaced" ] || fail 'it has been put back before'
  [ -e "$copy/dump.rdb" ] || convert || exit 1
  stage || { rm -rf "$staged"; fail "$directory is not on the volume of the copy, or has no room"; }
  cli CLIENT PAUSE 60000 WRITE >/dev/null 2>&1
  is_saved || { sleep 3; is_saved; } || give_up "its present data cannot be saved: $said"
  { mkdir "$copy/replaced" && mv "$directory/$dump" "$copy/replaced/"; } || give_up 'its present data cannot be set aside'
  mv "$staged/dump" "$directory/$dump"
  if [ "$appends" = yes ]; then mv "$aof" "$copy/replaced/" && mv "$staged/aof" "$aof"; fi
  rmdir "$staged"
  said=$(cli SHUTDOWN NOSAVE 2>&1)
  [ "$(cli PING 2>/dev/null)" = PONG ] || exit 0
  if [ "$appends" = yes ]; then rm -rf "$aof" && mv "$copy/replaced/${aof##*/}" "$aof"; fi
  mv "$copy/replaced/$dump" "$directory/$dump"
  give_up "SHUTDOWN failed: $said"
}

case $1 in
  keep-copy) keep "$2" ;;
  data-source) printf '%s\n' "$source" ;;
  put-back) put_back "$2" ;;
esac
