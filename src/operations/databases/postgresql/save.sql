\if :basebackup
  \echo `sh -c "$PERDURE_COPY" sh basebackup >&3 && echo copied`
  \quit
\endif
@start@
\if `sh -c "$PERDURE_COPY" sh files >&3 && echo true || echo false`
\else
  \quit
\endif
@stop@
\setenv PERDURE_LABEL :labelfile
\setenv PERDURE_SEGMENTS :segments
\echo `sh -c "$PERDURE_COPY" sh wal >&3 && echo copied`
