# shellcheck shell=sh
# Runs probes side by side, and changes nothing. Each argument is KIND:TARGET. For each, it prints the argument, then
# passed, failed or not-tried, then a message.
bounded() { if command -v timeout >/dev/null; then timeout 6 "$@"; else "$@"; fi; }

name() {
  command -v getent >/dev/null || { echo 'not-tried the image has no getent'; return; }
  grep -q '^search.* svc\.' /etc/resolv.conf || { echo 'not-tried the pod does not use cluster DNS'; return; }
  RES_OPTIONS='timeout:2 attempts:2' bounded getent hosts "$1" >/dev/null 2>&1
  case $? in
    0) echo passed ;;
    2 | 124 | 143) echo "failed no address from the name server $(sed -n 's/^nameserver *//p' /etc/resolv.conf | sed -n 1p)" ;;
    *) echo 'not-tried getent failed' ;;
  esac
}

port() {
  command -v bash >/dev/null || { echo 'not-tried the image has no bash'; return; }
  # shellcheck disable=SC2016
  error=$(LC_ALL=C BASH_ENV='' bounded bash -c 'exec 3<>"/dev/tcp/$0/$1"' "${1%:*}" "${1##*:}" 2>&1)
  case $?:$error in
    0:*) echo passed ;;
    124:* | 143:*) echo 'failed timed out' ;;
    *refused* | *'No route'* | *unreachable*) echo "failed ${error##*: }" ;;
    *) echo 'not-tried bash could not open a socket' ;;
  esac
}

volume() {
  options=''
  while read -r _ path _ found _; do [ "$path" != "$1" ] || options=$found; done </proc/mounts
  case ,$options, in
    ,,) echo 'not-tried it is not a mount point' ;;
    *,ro,* | *,emergency_ro,*) echo 'failed Read-only file system' ;;
    *)
      error=$(LC_ALL=C bounded ls "$1" 2>&1 >/dev/null)
      case $?:$error in
        0:*) echo passed ;;
        *'Input/output error'* | *Stale* | *'not connected'* | *'needs cleaning'*) echo "failed ${error##*: }" ;;
        *) echo 'not-tried it cannot be listed' ;;
      esac ;;
  esac
}

for probe; do echo "$probe $("${probe%%:*}" "${probe#*:}")" & done
wait
