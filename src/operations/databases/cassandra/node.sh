# shellcheck shell=sh disable=SC2154,SC2086
# Prints what can be read about this node without starting a JVM.
address=$(setting broadcast_address)
address=${address:-$(setting listen_address)}
case $address in *:*) ;; *[!0-9.]*) address=$(getent ahosts "$address" | sed -n '1s/ .*//p') ;; esac
echo "address=$address"
echo "version=$(jar_version '[a-z-]*cassandra[al-]*')"
echo "resets=$(property 'cassandra\.reset_bootstrap_progress')"
for directory in $directories; do stat -c created=%Y "$directory/system" 2>/dev/null; done
port=$(setting native_transport_port)
if accepts "$(setting rpc_address)" "${port:-9042}"; then echo listening=true; fi
df -Pk $directories 2>/dev/null | sed -n '2,$s/^[^ ]* *[0-9]* *[0-9]* *\([0-9]*\) .*/free=\1/p'
