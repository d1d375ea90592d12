# shellcheck shell=sh disable=SC2154,SC2086
# Prints the node's data directories, and where it looks for its peers.
printf 'directory=%s\n' $directories
tr -d "\"'" <"$file" | sed -n 's/#.*//; s/.*class_name: *\([A-Za-z0-9_.]*SeedProvider\).*/provider=\1/p; s/^[ {-]*seeds: *\([^}]*\).*/seeds=\1/p'
