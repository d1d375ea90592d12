# shellcheck shell=sh disable=SC2154
for directory in $directories; do row data log "$directory"; done
row data metadata "$metadata"
