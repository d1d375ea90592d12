-- The mount points that the server sees, each with a final slash.
array(select rtrim(split_part(line, ' ', 5), '/') || '/' from unnest(string_to_array(
  encode(pg_read_binary_file('/proc/self/mountinfo', 0, 1048576, true), 'escape'), E'\n')) line)
