import { attemptWith, type ClientDriver, READ_ONLY } from '../../client-driver.ts';
import { shell } from '../../shell/script.ts';
import { redisAccounts } from '../accounts/index.ts';
import { LOGIN } from '../login.ts';

/** The part of the login script that finds the client and its TLS options, without the login itself. */
const SETTINGS = LOGIN.join('\n').split(/^server=/m)[0]!;

/** The client exits with 0 after an error reply, and goes on after a rejected password. */
const ATTEMPT = `program=$client port=$to_port login=$to_user client=run
run() { bounded "$program" "$@"; }
unset REDISCLI_AUTH
[ -z "$to_password" ] || export REDISCLI_AUTH="$to_password"
ping() {
  reply=$(cli -h "$to_host" PING 2>&1) || { status=$?; echo "$reply"; return $status; }
  case $reply in PONG | *NOPERM*) ;; *) printf '%s\\n' "$reply" | sed -n 1p; return 1 ;; esac
  [ "$reply" = PONG ] || return 0
  case $to_database in '' | 0 | *[!0-9]*) ;; *)
    reply=$(cli -h "$to_host" SELECT "$to_database" 2>&1)
    case $reply in *'out of range'*) printf '%s\\n' "$reply" | sed -n 1p; return 1 ;; esac ;;
  esac
  case $(cli -h "$to_host" INFO replication 2>&1) in *slave_read_only:1*) echo '${READ_ONLY}the server is a replica' ;; esac
}
report ping`;

/** These codes are part of the protocol or mistakes of one request, and unauthenticated probes cause NOAUTH. */
const ERROR_COUNTS = `cli INFO errorstats | tr -d '\\r' | sed -nE '/^errorstat_(ERR|MOVED|ASK|TRYAGAIN|NOSCRIPT|NOAUTH|NOPROTO|WRONGTYPE|BUSYGROUP|BUSYKEY|NOGROUP|EXECABORT|UNBLOCKED):/d
s/^errorstat_([A-Z]+):count=([0-9]+).*/\\1 \\2/p'`;

export const redisClient: ClientDriver = {
  port: 6379,
  schemes: /^(redis|valkey)s?$/,
  conventions: redisAccounts.conventions.slice(0, 2),
  mayBeOpen: true,
  attempt: (session, from, attempt) =>
    attemptWith([SETTINGS, ATTEMPT], session, from, {
      ...attempt,
      user: attempt.user === 'default' ? '' : attempt.user,
    }),
  errorCounts: shell([...LOGIN, ERROR_COUNTS]),
  errors: {
    // A port that expects TLS closes a plain connection.
    inconclusive: /SSL|TLS|reset by peer|closed the connection|Protocol error/,
    rejected: /WRONGPASS|NOAUTH|AUTH failed/,
    server: /^[A-Z]{3,} /,
  },
  mayBeUnused: /without any password configured/,
  refusesWrite: /READONLY/,
};
