# shellcheck shell=sh disable=SC2154
# Prints how many Sentinels watch this server, and what they announce to it. Each Sentinel sends an announcement every
# two seconds.
watchers=$(cli PUBSUB NUMSUB __sentinel__:hello | sed -n 2p)
case $watchers in '' | 0 | *[!0-9]*) exit 0 ;; esac
echo "sentinels:$watchers"
cli INFO replication
cli CONFIG GET replica-announce-ip | sed -n '2s/^/announces:/p'
program=$client client=briefly
briefly() { timeout 3 "$program" "$@"; }
cli SUBSCRIBE __sentinel__:hello </dev/null || :
