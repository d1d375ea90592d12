# Copies the SQLite databases of a volume that is in use, each as it was at one moment, with its WAL or journal. Runs in
# a mover, whose image has Perl but no SQLite, and takes the locks of a reader:
# https://www.sqlite.org/lockingv3.html and https://www.sqlite.org/walformat.html#locks
# Arguments: the volume, a scratch directory, and how many bytes the copies may take.
# The copies go to SCRATCH/copy. The files `members` and `replaced` list them and their originals, for tar.sh.
# Prints a line for each database that was not copied: its path, a tab, and the reason.
use strict;
use Fcntl;
my ($volume, $scratch, $room) = @ARGV;
chdir $volume or die "$volume: $!\n";
my ($PENDING, $SHARED, $SHARED_BYTES) = (0x40000000, 0x40000002, 510);
# In the -shm file, the first read lock keeps checkpoints from writing, and any other keeps the WAL from being reset.
my @WAL_LOCKS = (123, 127);
# Without a WAL, a reader blocks writers, so it must leave before they time out. With one, it only makes the WAL grow.
my %HOLD_SECONDS = (journal => 1, wal => 300);

sub pause { select undef, undef, undef, $_[0] }
sub set_lock {
  my ($file, $type, $start, $length) = @_;
  my $request = pack 's s x4 q q i x4', $type, 0, $start, $length, 0;
  fcntl $file, F_SETLK, $request;
}
sub read_lock {
  my ($file, $start, $length) = @_;
  for (1 .. 2000) { return 1 if set_lock($file, F_RDLCK, $start, $length); pause(0.001 + rand 0.002) }
  0;
}
sub output { open my $out, '-|', @_ or die "$_[0]: $!\n"; local $/; scalar <$out> }
sub stamp { output('stat', '-c', '%i %s %y %z', $_[0]) }

# Returns why it failed, or nothing. The locks end with their handles.
sub copy_once {
  my ($path, $mode) = @_;
  open my $database, '<', $path or return "it cannot be opened: $!";
  my $index;
  return 'it is locked' unless read_lock($database, $PENDING, 1) && read_lock($database, $SHARED, $SHARED_BYTES);
  set_lock($database, F_UNLCK, $PENDING, 1);
  if (open $index, '<', "$path-shm") { read_lock($index, $_, 1) or return 'it is locked' for @WAL_LOCKS }
  local $SIG{ALRM} = sub { close $index; close $database };
  alarm $HOLD_SECONDS{$mode};
  # The stamps decide whether the copy is good, because locks may have ended, or may not be shared with the workload's
  # pod. Let the file system's clock advance first, so that any further write changes the stamp.
  pause(0.02);
  my $before = stamp($path);
  my $error;
  for my $file ($path, "$path-wal", "$path-journal") {
    unlink "$scratch/copy/$file";
    next unless -e $file;
    $error ||= output('sh', '-c', 'mkdir -p "${2%/*}" && cp -a "$1" "$2" || echo failed', 'sh', $file, "$scratch/copy/$file");
  }
  my $is_same = $before && $before eq stamp($path);
  alarm 0;
  $error ? 'one of its files could not be copied' : $is_same ? () : 'it kept changing';
}

sub copy {
  my ($path, $mode) = @_;
  return 'tar cannot exclude its name' if $path =~ /[\n\\]|\s$/;
  my $bytes = (-s $path) + (-s "$path-wal");
  return "the mover's scratch space is too small" if $bytes > $room;
  my $why;
  for (1 .. 3) {
    unless ($why = copy_once($path, $mode)) { $room -= $bytes; return }
    pause(1);
  }
  unlink map { "$scratch/copy/$path$_" } '', '-wal', '-journal';
  $why;
}

# A database consists of whole pages.
sub candidates {
  open my $found, '-|', 'sh', '-c', 'find . -path ./lost+found -prune -o -type f -printf "%s %p\\\\0" 2>/dev/null' or die "find: $!\n";
  local $/ = "\0";
  my @paths;
  while (<$found>) { push @paths, $2 if /^(\d+) (.*)\0/s && $1 > 0 && $1 % 512 == 0 }
  @paths;
}

open my $members, '>', "$scratch/members" or die "$scratch: $!\n";
open my $replaced, '>', "$scratch/replaced" or die "$scratch: $!\n";
for my $path (candidates()) {
  my $header = '';
  if (open my $file, '<', $path) { sysread $file, $header, 20 }
  next unless substr($header, 0, 16) eq "SQLite format 3\0";
  my $name = substr $path, 2;
  if (my $why = copy($path, substr($header, 19, 1) eq "\2" ? 'wal' : 'journal')) {
    print $name =~ tr/\t\n/??/r, "\t$why\n";
    next;
  }
  print $members map { "copy/$name$_\0" } grep { -e "$scratch/copy/$name$_" } '', '-wal', '-journal';
  print $replaced map { "$path$_\n" } '', '-wal', '-journal', '-shm';
}
close($members) && close($replaced) or die "$scratch: $!\n";
