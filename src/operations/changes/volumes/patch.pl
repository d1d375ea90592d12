# Updates large files of a copy in place, and writes only the blocks that differ. It runs in the source volume.
# Argument: the copy's directory. It reads paths, each ending in NUL, and prints those that it leaves to tar.
use strict;
use Config;
use Fcntl qw(O_RDONLY O_RDWR O_NOFOLLOW O_NONBLOCK S_ISREG);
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

local ($/, $\) = ("\0", "\0");
while (my $path = <STDIN>) {
  chomp $path;
  patch($path) or print $path;
}
close STDOUT or die "$!\n";
