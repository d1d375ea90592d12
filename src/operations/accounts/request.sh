# shellcheck shell=sh disable=SC2034
# This file is prepended to every script in this folder. The arguments are a function to call, the account, the pod's
# address, and whether the account is the administrator. Passwords come on standard input, and reach programs through
# pipes or the environment only.
verb=$1 account=$2 pod_address=$3 is_admin=$4
IFS= read -r old && IFS= read -r new && IFS= read -r hashes || exit 1
fail() { printf '%s\n' "$1" >&2; exit 1; }

# Logs in as the administrator. If the administrator's own password is being rotated, the container's environment may be
# outdated, so the new password is tried first and then the old password.
as_admin() {
  if [ "$is_admin" = true ]; then
    unset PERDURE_PASSWORD_VARIABLE
    export PERDURE_USERNAME="$account" PERDURE_PASSWORD="$new"
    (sign_in) >/dev/null 2>&1 || PERDURE_PASSWORD=$old
  fi
  sign_in
}

# routes ROUTE...: tries both passwords on each route to the server, such as its socket or the pod's address. Prints
# "login OLD_RESULT NEW_RESULT" for each route. A route that even accepts a wrong password proves nothing, and is
# skipped. Each database's script defines `try ROUTE PASSWORD`, which prints accepted, rejected or unknown.
routes() {
  for route; do
    outcome="$(try "$route" "$old") $(try "$route" "$new")"
    if [ "$outcome" = 'accepted accepted' ]; then
      case $(try "$route" "wrong-$$") in accepted) continue ;; unknown) outcome=unknown ;; esac
    fi
    echo "login $outcome"
  done
}
