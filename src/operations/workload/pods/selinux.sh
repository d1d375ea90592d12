# shellcheck shell=sh
# Prints the container's security context, and then "end". Without a security module, the context is empty.
IFS= read -r context 2>/dev/null </proc/self/attr/current
printf '%s\nend\n' "$context"
