# shellcheck shell=sh disable=SC2154
for attempt in $attempts; do
  begin=$(begin_at "$attempt") || continue
  if scan "$begin" | { read -r id && read -r place && position=$(position_of "$place") && echo "position $position" && collect "$id"; }; then exit 0; fi
done
echo 'its position in the binary log could not be read' >&2
exit 1
