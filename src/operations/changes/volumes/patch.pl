# Updates large files of a copy in place, and writes only the blocks that differ. It runs in the source volume.
# Argument: the copy's directory. It reads paths, each ending in NUL, and prints those that it leaves to tar.
# If another user owns the copy, the argument is --send, and the files go to descriptor 3. That user runs --receive in the
# copy, which reads them from standard input and leaves the rest of it unread.
use strict;
use Config;
use Fcntl qw(O_RDONLY O_RDWR O_CREAT O_EXCL O_NOFOLLOW O_NONBLOCK S_ISREG);
my ($SMALLEST, $BLOCK) = (4 << 20, 64 << 10);
my $FLISTXATTR = { x86_64 => 196, aarch64 => 13 }->{ $Config{archname} =~ s/-.*//r };
my $copy = shift;

sub may_have_xattrs {
  my $names = "\0" x 4096;
  my $length = $FLISTXATTR ? syscall($FLISTXATTR, fileno $_[0], $names, length $names) : -1;
  return $length < 0 || substr($names, 0, $length) !~ /\A(security\.selinux\0)?\z/;
}

# Opens a file only if it can safely be updated in place. Files with hard links, extended attributes or holes are left
# to tar, which preserves them. So are set-user-ID files, because a write would clear that bit.
sub open_plain {
  my ($path, $access) = @_;
  my ($mode, $links, $user, $group, $size, $blocks) = (lstat $path)[2 .. 5, 7, 12];
  return if !S_ISREG($mode) || $mode & 06000 || $links != 1 || $size < $SMALLEST || $blocks * 512 < $size / 2;
  sysopen(my $file, $path, $access | O_NOFOLLOW | O_NONBLOCK) or return;
  return if may_have_xattrs($file);
  return ($file, $> == 0 ? "$mode $user $group" : $mode, $size);
}

sub patch {
  my ($path) = @_;
  my ($from, $attributes, $size) = open_plain($path, O_RDONLY) or return;
  my ($to, $copied_attributes) = open_plain("$copy/$path", O_RDWR) or return;
  return if $attributes ne $copied_attributes;
  truncate $to, $size or die "$path: $!\n";
  for (my ($offset, $new, $old) = 0; $offset < $size; $offset += length $new) {
    (sysread($from, $new, $BLOCK) // die "$path: $!\n") or last;
    sysread($to, $old, length $new) // die "$path: $!\n";
    next if $new eq $old;
    sysseek($to, $offset, 0) && syswrite($to, $new) == length $new or die "cannot write the copy of $path: $!\n";
  }
  close $to or die "$path: $!\n";
  # Use touch, because Perl's utime drops fractions of a second.
  return system('touch', '-r', $path, "$copy/$path") == 0;
}

# The stream is a series of frames, each with its length first. An empty one ends a file, and then the stream.
my $stream;
sub put { local $\; print $stream pack('N', length $_[0]), $_[0] or die "$!\n" }
sub take {
  my ($length, $bytes) = (shift, '');
  sysread(STDIN, $bytes, $length - length $bytes, length $bytes) or die "the stream has ended early\n" while length $bytes < $length;
  return $bytes;
}
sub frame { take(unpack 'N', take(4)) }

sub send_file {
  my ($path) = @_;
  my ($from) = open_plain($path, O_RDONLY) or return;
  open my $stat, '-|', qw(stat --printf %.9Y), $path or return;
  my $time = <$stat> // return;
  put(join ' ', (stat $from)[2, 4, 5], $time, $path);
  my $block;
  put($block) while sysread($from, $block, $BLOCK) // die "$path: $!\n";
  put('');
  return 1;
}

sub receive_file {
  my ($mode, $user, $group, $time, $path) = split / /, shift, 5;
  my ($to) = open_plain($path, O_RDWR);
  if (!$to) {
    # tar comes afterwards, and gives the directories their modes.
    mkdir substr($path, 0, pos $path) while $path =~ m{/}g;
    unlink $path;
    sysopen($to, $path, O_RDWR | O_CREAT | O_EXCL, 0600) or die "$path: $!\n";
  }
  my ($offset, $new, $old) = 0;
  for (; length($new = frame()); $offset += length $new) {
    sysread($to, $old, length $new) // die "$path: $!\n";
    next if $new eq $old;
    sysseek($to, $offset, 0) && syswrite($to, $new) == length $new or die "cannot write the copy of $path: $!\n";
  }
  $> != 0 or chown $user, $group, $to or die "$path: $!\n";
  truncate($to, $offset) && close($to) && chmod($mode & 0777, $path) && system('touch', '-d', "\@$time", $path) == 0 or die "$path: $!\n";
}

if ($copy eq '--receive') {
  while (length(my $header = frame())) { receive_file($header) }
  exit;
}
if ($copy eq '--send') { open $stream, '>&=:unix', 3 or die "$!\n" }

local ($/, $\) = ("\0", "\0");
while (my $path = <STDIN>) {
  chomp $path;
  ($stream ? send_file($path) : patch($path)) or print $path;
}
put('') if $stream;
close STDOUT or die "$!\n";
