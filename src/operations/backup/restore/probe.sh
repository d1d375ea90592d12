# shellcheck shell=sh disable=SC2016
# Tests whether one pod can reach another.
# "listen ADDRESS PORT" sends a greeting to each client. "connect ADDRESS PORT" prints "reached" or "blocked".
# A service mesh's proxy accepts every connection, so connecting proves nothing: the greeting has to arrive.
# There are two implementations, because Debian's images have Perl and Alpine's have BusyBox.
if perl -MIO::Socket::IP -e 1 2>/dev/null; then
  listen() {
    exec perl -MIO::Socket::IP -e '$SIG{PIPE} = "IGNORE";
      $s = IO::Socket::IP->new(LocalHost => shift, LocalPort => shift, Listen => 9) or die $@;
      while (1) { $c = $s->accept or next; print $c "perdure\n"; close $c }' "$1" "$2"
  }
  connect() { perl -MIO::Socket::IP -e 'alarm 2; $c = IO::Socket::IP->new(PeerHost => shift, PeerPort => shift) and print <$c>' "$1" "$2"; }
elif command -v busybox >/dev/null; then
  listen() { while busybox nc -l -p "$2" -e echo perdure; do :; done; }
  connect() { sleep 1 | busybox nc -w 2 "$1" "$2"; }
else
  echo 'the mover image has neither Perl nor BusyBox' >&2
  exit 1
fi
if [ "$1" = listen ]; then listen "$2" "$3"
elif [ "$(connect "$2" "$3" 2>/dev/null)" = perdure ]; then echo reached
else echo blocked; fi
