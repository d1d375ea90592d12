import { ATTEMPT_TIMEOUT_MS, attemptWith, type ClientDriver } from '../../client-driver.ts';
import { flagsFor } from '../connection.ts';

const WITH_LOGIN = 'export ETCDCTL_USER="$to_user" ETCDCTL_PASSWORD="$to_password"; report etcdctl "$@"';

/** etcdctl ends with "context deadline exceeded", and logs the reason before that. */
function errorIn(output: string): string {
  const reasons = [
    ...output.matchAll(/(?:while dialing:? |transport: (?!Error while)|desc = (?=etcdserver))([^"\\]+)/g),
  ];
  return reasons.at(-1)?.[1] ?? /^Error: (.*)/m.exec(output)?.[1] ?? output;
}

export const etcdClient: ClientDriver = {
  port: 2379,
  peerPort: 2380,
  schemes: /^https?$/,
  conventions: [{ passwords: ['ETCD_ROOT_PASSWORD'], defaultUser: 'root', mayAdminister: true }],
  mayBeOpen: true,
  async attempt(session, from, attempt) {
    const flags = flagsFor(from, session.connection).map((flag) =>
      flag.replace(/^(--endpoints=\w+:\/\/).*/, `$1${attempt.host}:${attempt.port}`).replace(/=8s$/, '=5s'),
    );
    if (!flags.some((flag) => flag.startsWith('--endpoints='))) throw new Error('ETCDCTL_ENDPOINTS is set');
    const words = [...flags, 'get', 'perdure', '--keys-only'];
    // The official image has no shell, which only a password needs.
    const error = await (attempt.password === ''
      ? session.exec(from, ['etcdctl', ...words], { bare: true, timeoutMs: ATTEMPT_TIMEOUT_MS }).then(
          () => null,
          (failure: Error) => (/^Error: /m.test(failure.message) ? failure.message : Promise.reject(failure)),
        )
      : attemptWith([WITH_LOGIN], session, from, attempt, ...words));
    // A user may be confined to other keys.
    return error === null || error.includes('etcdserver: permission denied') ? null : errorIn(error);
  },
  errors: {
    inconclusive: /x509|tls:|handshake|server preface/,
    rejected: /authentication failed|user name (is empty|not found)/,
    server: /etcdserver: /,
  },
};
