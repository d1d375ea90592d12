# Reads sorted, NUL-terminated paths from stdin. Prints what a listing by find cannot compare between two volumes: which
# names are the same file, device numbers, file capabilities and user.* extended attributes.
use strict;
use Config;
use Fcntl qw(S_ISBLK S_ISCHR S_ISDIR);
my ($LLISTXATTR, $LGETXATTR) = @{ { x86_64 => [195, 192], aarch64 => [12, 9] }->{ $Config{archname} =~ s/-.*//r } // [] };
my $buffer = "\0" x 65536;
my %first_name;

sub xattrs {
  my ($path) = @_;
  my $length = $LLISTXATTR ? syscall($LLISTXATTR, $path, $buffer, length $buffer) : 0;
  return if $length <= 0;
  my @names = sort grep { /^(user\.|security\.capability$)/ } split /\0/, substr($buffer, 0, $length);
  return map {
    my $size = syscall($LGETXATTR, $path, $_, $buffer, length $buffer);
    $size >= 0 or die "cannot read $_ of $path: $!\n";
    "$_=" . unpack 'H*', substr($buffer, 0, $size);
  } @names;
}

local $/ = "\0";
while (my $path = <STDIN>) {
  chomp $path;
  my ($device, $inode, $mode, $links, $number) = (lstat $path)[0 .. 3, 6];
  defined $mode or die "$path: $!\n";
  my @properties = xattrs($path);
  push @properties, "device $number" if S_ISBLK($mode) || S_ISCHR($mode);
  push @properties, 'same as ' . ($first_name{"$device $inode"} //= $path) if $links > 1 && !S_ISDIR($mode);
  print join("\0", $path, @properties), "\0\0" if @properties;
}
close STDOUT or die "$!\n";
