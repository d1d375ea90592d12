#include "shim.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* Longer lines are split, as container engines do. */
#define LONGEST_LINE 16384

static const char *NAMES[] = {"stdout", "stderr"};
static const char *log_path;
static int log_file = -1;
static off_t log_size;
static off_t most_bytes;
static int most_files;
static char line[2][LONGEST_LINE];
static size_t line_length[2];
/* The lines from one read, batched into one write. */
static char batch[65536];
static size_t batched;

static void reopen(void) {
  log_file = open(log_path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0640);
  struct stat info;
  log_size = log_file >= 0 && fstat(log_file, &info) == 0 ? info.st_size : 0;
}

void open_log(const char *path, off_t bytes, int files) {
  log_path = path;
  most_bytes = bytes;
  most_files = files;
  reopen();
}

/* Renames `x.log` to `x.log.1`, `x.log.1` to `x.log.2`, and so on. Unlike copying, renaming cannot lose output. */
static void rotate(void) {
  char from[4096 + 16], to[4096 + 16];
  for (int i = most_files - 1; i >= 1; i--) {
    snprintf(to, sizeof to, "%s.%d", log_path, i);
    if (i == 1) snprintf(from, sizeof from, "%s", log_path);
    else snprintf(from, sizeof from, "%s.%d", log_path, i - 1);
    rename(from, to);
  }
  close(log_file);
  reopen();
}

static void flush(void) {
  if (batched == 0) return;
  if (log_file < 0) reopen();
  if (log_size > 0 && most_files > 1 && log_size + (off_t)batched > most_bytes) rotate();
  size_t done = 0;
  while (log_file >= 0 && done < batched) {
    ssize_t count = write(log_file, batch + done, batched - done);
    if (count <= 0) break;
    done += (size_t)count;
  }
  /*
   * If the write was incomplete, drop the whole batch, because a full disk must not block the container. Truncate the
   * file so that no partial line remains.
   */
  if (log_file >= 0 && done < batched && ftruncate(log_file, log_size) == 0) done = 0;
  log_size += (off_t)done;
  batched = 0;
}

static void write_line(int stream, char tag, const char *time_stamp) {
  if (sizeof batch - batched < LONGEST_LINE + 128) flush();
  batched += (size_t)snprintf(batch + batched, 64, "%s %s %c ", time_stamp, NAMES[stream], tag);
  memcpy(batch + batched, line[stream], line_length[stream]);
  batched += line_length[stream];
  batch[batched++] = '\n';
  line_length[stream] = 0;
}

static void now(char *into) {
  struct timespec at;
  struct tm parts;
  clock_gettime(CLOCK_REALTIME, &at);
  gmtime_r(&at.tv_sec, &parts);
  size_t length = strftime(into, 24, "%Y-%m-%dT%H:%M:%S", &parts);
  snprintf(into + length, 16, ".%09ldZ", (long)at.tv_nsec);
}

void log_output(int stream, const char *bytes, size_t length) {
  if (log_path == NULL) return;
  char time_stamp[40];
  now(time_stamp);
  while (length > 0) {
    size_t room = LONGEST_LINE - line_length[stream];
    const char *end = memchr(bytes, '\n', length);
    size_t part = end == NULL ? length : (size_t)(end - bytes);
    if (part > room) {
      memcpy(line[stream] + line_length[stream], bytes, room);
      line_length[stream] = LONGEST_LINE;
      write_line(stream, 'P', time_stamp);
      bytes += room;
      length -= room;
      continue;
    }
    memcpy(line[stream] + line_length[stream], bytes, part);
    line_length[stream] += part;
    bytes += part;
    length -= part;
    if (end == NULL) break;
    /* Drop a trailing carriage return, as containerd does. */
    if (line_length[stream] > 0 && line[stream][line_length[stream] - 1] == '\r') line_length[stream]--;
    write_line(stream, 'F', time_stamp);
    bytes++;
    length--;
  }
  flush();
}

void end_log(void) {
  char time_stamp[40];
  now(time_stamp);
  for (int stream = STDOUT; log_path != NULL && stream <= STDERR; stream++)
    if (line_length[stream] > 0) write_line(stream, 'P', time_stamp);
  flush();
}
