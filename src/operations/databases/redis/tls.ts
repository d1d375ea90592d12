import { shell } from '../shell/script.ts';
import type { TlsDriver } from '../tls-driver.ts';
import { LOGIN } from './login.ts';

/** Setting the option to its present value makes the server read all its TLS files again. */
const RELOAD = `reply=$(cli CONFIG SET tls-cert-file "$(cli CONFIG GET tls-cert-file | sed -n 2p)" 2>&1)
[ "$reply" = OK ] || { echo "$reply" >&2; exit 1; }`;

export const TLS: TlsDriver = {
  port: 6379,
  reload: (session, member) =>
    session.exec(member, shell([...LOGIN, RELOAD])).catch((error: Error) => {
      // The old certificate has expired, or its CA has left the Secret. The connection stays in the pod.
      if (!error.message.includes('certificate verify failed')) throw error;
      return session.exec(member, shell(['PERDURE_TLS_INSECURE=1', ...LOGIN, RELOAD]));
    }),
};
