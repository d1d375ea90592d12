# shellcheck shell=sh disable=SC2034
# The start of a client's attempt. The arguments are the host and port. Standard input has the account.
to_host=$1 to_port=$2
shift 2
# The dot keeps a final newline, which a client would send too.
read_value() { IFS= read -r value || exit 1; value=$(printf '%b.' "$value"); value=${value%.}; }
read_value; to_user=$value
read_value; to_password=$value
read_value; to_database=$value
bounded() { if command -v timeout >/dev/null; then timeout 7 "$@"; else "$@"; fi; }
# report COMMAND...: prints the command's exit status and output.
report() { output=$("$@" 2>&1 </dev/null); printf 'status %s\n%s\n' "$?" "$output"; }
