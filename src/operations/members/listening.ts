// Distinguishes a server that is not listening from one that merely cannot be queried.
import type { Peer, Session } from '../databases/driver.ts';

/** Errors with which database clients and `pods/proxy` report a closed port, or a Unix socket without a server. */
const REFUSED = /connection refused|ECONNREFUSED|socket .*No such file|Can't connect to .*\((2|111)\b/i;
/** Errors from the API server or the kubelet. They can say "connection refused" too, but not about the database. */
const ON_THE_WAY = /dialing backend|upgrade connection|proxyconnect|through the proxy|:10250\b/i;

/**
 * Whether an error shows that the database refused the connection. An error with a Node.js system error code does not
 * count: it means that Perdure's own connection to the API server failed.
 */
const isRefusal = ({ code, message }: Error & { readonly code?: unknown }): boolean =>
  typeof code !== 'string' && REFUSED.test(message) && !ON_THE_WAY.test(message);

/** Wraps a session, and tracks the members whose server refused every connection in that session. */
export function noticingRefusals(session: Session): { session: Session; refusing(): readonly string[] } {
  const refuses = new Map<string, boolean>();
  const noted = <T>({ name }: Peer, answer: Promise<T>): Promise<T> =>
    answer.then(
      (value) => {
        refuses.set(name, false);
        return value;
      },
      (error: Error) => {
        refuses.set(name, refuses.get(name) !== false && isRefusal(error));
        throw error;
      },
    );
  return {
    session: {
      ...session,
      exec: (member, ...rest) => noted(member, session.exec(member, ...rest)),
      http: (member, ...rest) => noted(member, session.http(member, ...rest)),
    },
    refusing: () => [...refuses].flatMap(([name, always]) => (always ? name : [])),
  };
}
