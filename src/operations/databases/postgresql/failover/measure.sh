# shellcheck shell=sh disable=SC2154,SC2016
# Commits some empty messages, which change no table, and prints the median time until a standby has flushed one.
login 'select 1'
psql -XAtqw -d postgres -v ON_ERROR_STOP=1 -c 'set synchronous_commit = local' -c 'do $block$ declare lags interval[]; begin
  for i in 1..21 loop
    perform pg_logical_emit_message(true, $p$perdure$p$, $p$$p$::text);
    commit;
    perform pg_sleep(0.03);
    lags := lags || (select min(flush_lag) from pg_stat_replication);
  end loop;
  perform set_config($p$perdure.lag$p$, coalesce((extract(epoch from percentile_disc(0.5) within group (order by lag)) * 1000)::text, $p$$p$), false)
    from unnest(lags) lag;
end $block$' -c 'show perdure.lag'
