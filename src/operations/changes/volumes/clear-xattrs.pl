# Reads NUL-terminated paths from stdin. Removes each path's ACLs and its user.* extended attributes.
use strict;
use Config;
my $calls = { x86_64 => [195, 198], aarch64 => [12, 15] }->{ $Config{archname} =~ s/-.*//r } or exit;
my ($LLISTXATTR, $LREMOVEXATTR) = @$calls;
my $names = "\0" x 65536;

local $/ = "\0";
while (my $path = <STDIN>) {
  chomp $path;
  my $length = syscall($LLISTXATTR, $path, $names, length $names);
  next if $length <= 0;
  for my $name (grep { /^(user\.|system\.posix_acl_)/ } split /\0/, substr($names, 0, $length)) {
    syscall($LREMOVEXATTR, $path, $name) == 0 or die "cannot remove $name from $path: $!\n";
  }
}
