# shellcheck shell=sh
# share_classes NAME: prints the options with which a Java tool's first run in a container saves its classes, and later
# runs load them. That nearly halves the CPU time of a run. Java 11 cannot save them, and ignores the option.
# They are saved in $SHARED_CLASSES, or else in /tmp.
share_classes() {
  set -- "${SHARED_CLASSES:-/tmp}/$1"
  if [ -s "$1.jsa" ]; then echo "-Xlog:disable -XX:SharedArchiveFile=$1.jsa"
  elif mkdir "$1.saving" 2>/dev/null; then echo "-Xlog:disable -XX:+IgnoreUnrecognizedVMOptions -XX:ArchiveClassesAtExit=$1.jsa"; fi
}
