# Streams data from one mover pod to another over TCP. The connecting side sends its stdin, and the listening side
# writes the data to stdout.
# Arguments: listen or connect, the listener's address and port, and a file for the data's CRC.
# PERDURE_LINK_KEY is SENDER_KEY:RECEIVER_KEY. Each side first authenticates by sending its own key.
use strict;
use IO::Socket::IP;
my ($role, $address, $port, $sum_file) = @ARGV;
my ($sender_key, $receiver_key) = split /:/, $ENV{PERDURE_LINK_KEY};
my ($CONNECT_SECONDS, $GREETING_SECONDS, $BUFFER, $F_SETPIPE_SZ) = (30, 5, 1 << 20, 1031);
$SIG{PIPE} = 'IGNORE';

sub hears {
  my ($peer, $key) = @_;
  my $heard = '';
  local $SIG{ALRM} = sub { };
  alarm $GREETING_SECONDS;
  1 while length $heard < length $key && sysread $peer, $heard, length($key) - length($heard), length $heard;
  alarm 0;
  return $heard eq $key;
}

sub accepted {
  my $server = IO::Socket::IP->new(LocalHost => $address, LocalPort => $port, Listen => 9, ReuseAddr => 1, Timeout => 2 * $CONNECT_SECONDS)
    or die "cannot listen on port $port: $@\n";
  while (my $peer = $server->accept) {
    return $peer if hears($peer, $sender_key) && syswrite $peer, $receiver_key;
  }
  die "the other mover did not connect: $!\n";
}

sub connected {
  for (my $end = time + $CONNECT_SECONDS; time < $end; select undef, undef, undef, 0.05) {
    my $peer = IO::Socket::IP->new(PeerHost => $address, PeerPort => $port, Timeout => $GREETING_SECONDS) or next;
    return $peer if syswrite($peer, $sender_key) && hears($peer, $receiver_key);
  }
  die "cannot reach the other mover on $address, port $port. Allow that in your NetworkPolicies, or omit --direct\n";
}

sub write_all {
  my ($file, $data) = @_;
  for (my $sent = 0; $sent < length $$data;) {
    $sent += syswrite($file, $$data, $BUFFER, $sent) // die "the transfer between the movers failed: $!\n";
  }
}

my ($from, $to) = $role eq 'listen' ? (accepted(), \*STDOUT) : (\*STDIN, connected());
# Use a CRC, because computing SHA-256 would take longer than the copy.
open my $sum, '|-', 'sh', '-c', 'exec cksum >"$0"', $sum_file or die "cannot run cksum: $!\n";
# Enlarge the pipe buffers to save context switches. One of these handles is a socket, on which the call has no effect.
fcntl $_, $F_SETPIPE_SZ, $BUFFER for $from, $to, $sum;
while (sysread($from, my $data, $BUFFER) // die "the transfer between the movers failed: $!\n") {
  write_all($to, \$data);
  write_all($sum, \$data);
}
close $sum or die "cksum failed\n";
