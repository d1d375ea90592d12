# shellcheck shell=sh disable=SC2154
# Runs in a mover pod, and copies a volume in passes. Each pass copies what has changed since the previous pass.
# Arguments: the action, the volume's directory, and the action's own arguments.
# The variables $patch_pl, $clear_xattrs_pl and $properties_pl hold the source code of the Perl helpers.
set -e
tar --version 2>/dev/null | grep -q 'GNU tar' || { echo "the mover's image has no GNU tar" >&2; exit 1; }
export LC_ALL=C
cd "$2"
work=$TMPDIR/${2##*/}
with_xattrs() { tar --numeric-owner --blocking-factor=128 --xattrs --xattrs-include='*' --xattrs-exclude=security.selinux "$@"; }
# Runs find on the volume. Each file system has its own lost+found, so that is skipped unless fsck has put files there.
# The directory of rescue.ts is skipped too.
entries() {
  skipped=./lost+found
  if [ ! -d $skipped ] || [ -n "$(ls -A $skipped 2>/dev/null)" ]; then skipped=./.perdure-rescue; fi
  find . -path ./.perdure-rescue -prune -o -path $skipped -prune -o ! -type s "$@"
}
fields() { cut -z -d ' ' -f "$@"; }

# Runs a command, and fails if the command prints any error message. While the member is running, messages about files
# that changed or disappeared are tolerated, because the next pass picks up those changes.
strictly() {
  tolerated=$1 status=0
  shift
  "$@" 2>"$work.$1.log" || status=$?
  [ "$tolerated" = live ] || [ $status = 0 ] || echo "exit status $status" >>"$work.$1.log"
  [ "$tolerated" = live ] && tolerated='(No such file or directory|Not a directory|padding with zeros|we read it|previous errors)$' || tolerated='^$'
  ! grep -m 10 -vE "$tolerated" "$work.$1.log" >&2 && [ $status -le 2 ]
}

# Lists what was changed and removed since the last scan, and prints the bytes to copy.
scan() {
  touch "$work.now"
  mv "$work.now" "$work.before"
  strictly "$1" entries -printf '%y %s %i/%C@/%T@/%n %p\0' >"$work.now"
  sort -z -o "$work.now" "$work.now"
  # The next scan detects changes by ctime. Prevent the two cases in which a write leaves the ctime unchanged:
  # - The write falls in the same clock tick as the previous write. The sleep lets the file system's clock advance.
  # - The write goes to a memory-mapped page that is already dirty. The sync write-protects such pages, so that the
  #   kernel notices the next write.
  if [ "$1" = live ]; then
    if fields 3 "$work.now" | grep -zq '^[0-9]*/[0-9]*\.0*[1-9]'; then sleep 0.1; else sleep 1; fi
    sync -f .
  fi
  for list in before now; do fields 1,4- "$work.$list" | sort -z >"$work.$list.paths"; done
  comm -z -23 "$work.before.paths" "$work.now.paths" | fields 2- >"$work.removed"
  comm -z -13 "$work.before" "$work.now" >"$work.changed"
  # tar links only names that are in the same archive. So send all names of a file if one of them is new, as it is after
  # its directory was renamed.
  grep -z '^[^d]' "$work.changed" | fields 3 | grep -zv '/1$' | tr '\0' '\n' | sed 's/.*/ & /' >"$work.linked"
  grep -zFf "$work.linked" "$work.now" | sort -zu -o "$work.changed" - "$work.changed"
  # Send every directory, even if it is unchanged. Replacing a file on the target changes the modification time of its
  # directory, and tar has to set that time back.
  # The target's lost+found belongs to root, so another user sends only what is in it.
  [ "$(id -u)" = 0 ] && foreign='' || foreign=./lost+found
  grep -z '^d' "$work.now" | cat - "$work.changed" | fields 4- | sort -zu | grep -zvxF "$foreign" >"$work.send"
  grep -z '^f' "$work.changed" | fields 2 | tr '\0' '\n' | awk '{ bytes += $1 } END { printf "%.0f\n", bytes }'
}

pack() { with_xattrs -cf - --format=pax --sparse --no-recursion --null --files-from="$work.send"; }

has_perl() { perl -MConfig -MFcntl -e 1 2>/dev/null; }

unpack() {
  # tar never removes extended attributes from an existing directory, so clear them first. Nothing is lost, because the
  # archive contains every directory with its current attributes.
  if has_perl; then entries -type d ! -name . -print0 | perl -e "$clear_xattrs_pl" || return; fi
  # Only root can set file owners or change the mode of the mount point, so skip both for other users.
  if [ "$(id -u)" = 0 ]; then set -- --same-owner; else set -- --no-same-owner --strip-components=1; fi
  flushing with_xattrs -xpf - --delay-directory-restore --warning=no-timestamp "$@" && sync -f .
}

# Updates files in place where possible, and removes those files from tar's list.
patch_files() {
  has_perl || return 0
  perl -e "$patch_pl" -- "$1" <"$work.send" >"$work.rest" && mv "$work.rest" "$work.send"
}

remove() {
  # A user other than root cannot delete files from a read-only directory, so make such directories writable. The next
  # unpack restores their modes.
  [ "$(id -u)" = 0 ] || entries -type d -uid "$(id -u)" ! -writable -exec chmod u+w {} +
  xargs -0 -r rm -rf --
}

# Prints a hash of all file names, types, sizes, times and links. When run as root, the hash also covers modes and
# owners.
digest() {
  [ "$(id -u)" = 0 ] && owner='%m %U %G' || owner=
  entries ! -name . -printf "%p %y %l $owner" \( -type f -printf ' %s %Ts\0' -o -printf '\0' \) >"$work.digest"
  [ "$1" != contents ] || entries -type f -exec sha256sum -z {} + >>"$work.digest"
  sort -z -o "$work.digest" "$work.digest"
  sha256sum <"$work.digest"
}

# Prints a hash of the hard links and extended attributes. Without Perl, it covers only each file's number of links.
properties() {
  if has_perl; then
    entries ! -name . -print0 | sort -z | perl -e "$properties_pl" >"$work.properties"
  else
    entries ! -type d -links +1 -printf '%p %n\0' | sort -z >"$work.properties"
  fi
  sha256sum <"$work.properties"
}

# A pipeline returns only the status of its last command. So in the pipeline below, the first command creates this file
# to show that it succeeded.
rm -f "$work.sent"
case $1 in
  used) strictly live du -sxB1 --exclude=./lost+found . ;;
  free)
    [ -w . ] || { echo "user $(id -u) cannot write to the new volume. Set securityContext.fsGroup in the pod template" >&2; exit 1; }
    df -B1 --output=avail . | tail -n 1 ;;
  scan) scan "$3" ;;
  removed) cat "$work.removed" ;;
  remove) remove ;;
  send) strictly "$3" pack ;;
  receive) strictly exact unpack ;;
  # This action is used when this pod mounts both the source volume and the target volume.
  copy)
    (cd "$4" && remove <"$work.removed")
    strictly "$3" patch_files "$4"
    { strictly "$3" pack && touch "$work.sent"; } | (cd "$4" && strictly exact unpack)
    [ -e "$work.sent" ] ;;
  # These are for containers of one pod that run as different users. They share $TMPDIR, and so a named pipe.
  make-pipe) [ -p "$TMPDIR/archive" ] || mkfifo -m 644 "$TMPDIR/archive" ;;
  pipe-out) { strictly "$3" patch_files --send 3>&1; strictly "$3" pack; } >"$TMPDIR/archive" ;;
  pipe-in) { ! has_perl || perl -e "$patch_pl" -- --receive; strictly exact unpack; } <"$TMPDIR/archive" ;;
  digest) digest "$3" ;;
  properties) properties ;;
esac
