# shellcheck shell=sh
# share_classes NAME: prints the options with which a Java tool's first run in a container saves its classes, and later
# runs load them. That nearly halves the CPU time of a run. Java 11 cannot save them, and ignores the option.
share_classes() {
  if [ -s "/tmp/$1.jsa" ]; then echo "-Xlog:disable -XX:SharedArchiveFile=/tmp/$1.jsa"
  elif mkdir "/tmp/$1.saving" 2>/dev/null; then echo "-Xlog:disable -XX:+IgnoreUnrecognizedVMOptions -XX:ArchiveClassesAtExit=/tmp/$1.jsa"; fi
}
