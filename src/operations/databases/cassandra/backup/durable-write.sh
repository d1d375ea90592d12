# shellcheck shell=sh
# The node rewrites its own size estimates, as it does every five minutes, and flushes them to a synced SSTable.
flushes() { ask tablestats system.size_estimates | sed -n 's/.*Memtable switch count: *//p'; }
before=$(flushes)
if ! said=$({ ask refreshsizeestimates && ask flush system size_estimates; } 2>&1); then
  row failed "the node could not flush a table: $(printf '%s' "$said" | tr '\n' ' ')"
elif [ -n "$before" ] && [ "$(flushes)" -gt "$before" ]; then
  row detail 'the node wrote its size estimates, and flushed them'
fi
