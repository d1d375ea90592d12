# shellcheck shell=sh disable=SC2154
case $roles in *broker*) for directory in $directories; do row data log "$directory"; done ;; esac
row data metadata "$metadata"
