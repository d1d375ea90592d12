-- Commits some empty messages, which change no table, and leaves the median of the times in a setting.
do $$ declare
  times interval[];
  began timestamptz;
begin
  for i in 1..21 loop
    set local synchronous_commit = local;
    perform pg_logical_emit_message(true, 'perdure', ''::text);
    began := clock_timestamp();
    commit;
    times := times || (clock_timestamp() - began);
  end loop;
  perform set_config('perdure.flush', (extract(epoch from percentile_disc(0.5) within group (order by one)) * 1000)::text, false)
    from unnest(times) one;
end $$
