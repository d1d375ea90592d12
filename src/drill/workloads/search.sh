# shellcheck shell=sh disable=SC2154
# Reads numbers from standard input, and indexes each as a document. If a line has the word "hello" instead of a number,
# the script checks whether the node uses HTTPS or HTTP.
option() { [ -z "$2" ] || printf '%s = "%s"\n' "$1" "$(printf %s "$2" | sed 's/["\\]/\\&/g')"; }
options=$(option user "${secret:+$user:$secret}"; option cert "${PERDURE_TLS_CERT:-}"; option key "${PERDURE_TLS_KEY:-}")
send() {
  path=$1
  shift
  curl -q -sSgk --noproxy '*' --connect-timeout 2 -K - -w ' %{http_code}' "$@" "$scheme://$PERDURE_HOST:$PERDURE_PORT/$path" 2>&1 <<END
$options
END
}
while read -r word; do
  if [ "$word" = hello ]; then
    for scheme in https http; do reply=$(send '' -I) && break; done
  else
    reply=$(send "$1/_doc" -H 'Content-Type: application/json' -d "{\"value\":$word}")
  fi
  case $reply in
    *' 20'[01]) echo "ok $word" ;;
    # A 401 is a definite refusal, because the node checks credentials before it sends the document to a shard.
    *' 401') echo "refused $word the login failed" ;;
    *) echo "unknown $word $(printf %s "$reply" | tr -d '\r\n')" ;;
  esac
done
