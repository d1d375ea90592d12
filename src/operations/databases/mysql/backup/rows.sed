# Turns the output of the statements of rows.sql into SQL. The client has escaped backslashes, tabs, newlines and NULs.
# A line that starts with ! is SQL. One with = is the start of an INSERT, which each row that starts with a semicolon repeats.
/^[!=]/{
  s/\\\\/@spare@/g
  s/\\t/@tab@/g
  s/\\n/\
/g
  s/@spare@/\\/g
  /^=/{
    s/^=//
    h
    d
  }
  s/^!//
  b
}
s/'/\\'/g
s/?@tab@NULL@tab@/NULL/g
y/@tab@/'/
/^;/{
  x
  p
  x
  s/^;//
}
