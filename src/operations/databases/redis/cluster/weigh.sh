# shellcheck shell=sh disable=SC2154
# Measures slots in each database. The arguments are "count SLOT..." or "weigh MAX-KEYS SLOT...". For each slot, it prints
# "slot N", and then the number of its keys, or the memory of each key. No command handles more than one slot or key.
mode=$1
shift
[ "$mode" = count ] || { limit=$1 && shift; }
keyspace=$(cli INFO keyspace) || exit
for database in 0 $(printf '%s\n' "$keyspace" | sed -n 's/^db\([1-9][0-9]*\):.*/\1/p'); do
  if [ "$mode" = count ]; then
    for slot; do printf 'ECHO "slot %s"\nCLUSTER COUNTKEYSINSLOT %s\n' "$slot" "$slot"; done
  else
    # With --no-raw, the client quotes a key in the way that it reads one, so any name is safe.
    for slot; do printf 'ECHO "slot %s"\nCLUSTER GETKEYSINSLOT %s %s\n' "$slot" "$slot" "$limit"; done |
      cli -n "$database" --no-raw | sed -n 's/^"slot /ECHO &/p; s/^(error).*/ECHO unlisted/p; s/^ *[0-9]*) \(".*"\)$/MEMORY USAGE \1 SAMPLES 0/p'
  fi | cli -n "$database" || exit
done
