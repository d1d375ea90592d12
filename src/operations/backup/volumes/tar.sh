# shellcheck shell=sh
# Runs in a mover pod. Usage: used|save|saved|load|compare VOLUME
set -e
tar --version 2>/dev/null | grep -q 'GNU tar' || { echo "the mover's image has no GNU tar" >&2; exit 1; }
cd "/volumes/$2"
export LC_ALL=C
# The xattrs include ACLs and file capabilities. SELinux labels are left out, because a label belongs to the pod that
# mounts the volume.
with_xattrs() { tar --numeric-owner --xattrs --xattrs-include='*' --xattrs-exclude=security.selinux "$@"; }
fail_unless_empty() { [ -z "$1" ] || { printf '%s\n' "$1" | head -n 10 >&2; exit 1; }; }
# Reads tar's verbose listing, and prints the number of entries. If the image has awk, also prints the total file size.
totals() { if command -v awk >/dev/null; then awk '/^-/ { bytes += $3 } END { printf "%.0f %.0f\n", NR, bytes }'; else wc -l; fi; }

case $1 in
  # du fails if a file disappears meanwhile, but still prints the total.
  used) du -sk . 2>/dev/null || : ;;
  save)
    # The copies of SQLite databases that copy-sqlite.pl has made take the place of their originals.
    copies=/mover/sqlite/$2
    set -- .
    [ ! -s "$copies/members" ] ||
      set -- --no-wildcards -X "$copies/replaced" --transform='s|^copy/|./|S' . -C "$copies" --null -T "$copies/members"
    # The archive goes to stdout through fd 3. The verbose listing goes to `totals` through fd 4. tar's exit status 1 is
    # accepted, because it only means that files changed while they were read.
    { {
      status=0
      with_xattrs -cvvf - --index-file=/dev/fd/4 --format=pax --sparse --blocking-factor=128 --anchored --exclude=./lost+found \
        --warning=no-file-changed --warning=no-file-removed --warning=no-file-ignored "$@" 4>&1 >&3 || status=$?
      echo $status >/mover/status
    } | totals >/mover/entries; } 3>&1
    [ "$(cat /mover/status)" -le 1 ] ;;
  saved) rm -rf "/mover/sqlite/$2"; cat /mover/status /mover/entries ;;
  load)
    # Only root can set file owners or change the mode of the mount point, so skip both for other users.
    if [ "$(id -u)" = 0 ]; then set -- --same-owner; else set -- --no-same-owner --strip-components=1; fi
    # Treat any message from tar as a failure, because tar merely warns if it cannot set an xattr.
    # The listing goes through fd 4 to sed, which keeps the directories without the setgid bit, as formats for printf.
    errors=$({
      { flushing with_xattrs -xpvvf - --index-file=/dev/fd/4 --blocking-factor=128 --delay-directory-restore --warning=no-timestamp "$@" 4>&1 >&2 ||
        echo 'tar failed' >&2; } | sed -n 's/%/%%/g; s|^d.....[^sS][^.]*\./\(.\)|./\1|p' >/mover/plain
    } 2>&1)
    fail_unless_empty "$errors"
    # With an fsGroup, new directories inherit that bit from the volume, and tar does not notice.
    # shellcheck disable=SC2059
    [ ! -g . ] || while IFS= read -r format; do printf "$format\\000"; done </mover/plain | xargs -0 -r chmod g-s
    sync -f . ;;
  compare)
    differences=$(tar -df - --blocking-factor=128 --numeric-owner 2>&1) || differences=${differences:-tar failed}
    [ "$(id -u)" = 0 ] || differences=$(printf '%s\n' "$differences" | grep -vE '^\./?: |: (Uid|Gid) differs$') || :
    fail_unless_empty "$differences" ;;
esac
