// Calls the REST API by running curl in the node's container. `pods/proxy` is not used, because it cannot carry
// credentials.
import { isRecord, type JsonRecord } from '../../../base/json.ts';
import type { Container } from '../../base/observed.ts';
import { shortened } from '../../base/text.ts';
import type { Peer, Session } from '../driver.ts';
import { CREDENTIALS, shell } from '../shell/script.ts';
import REQUEST from './request.sh?raw' with { type: 'text' };

/**
 * The maximum size of a response. The limit has to allow for the routing table, which takes about 100 bytes for each
 * copy of a shard.
 */
const MAX_BYTES = 64 * 2 ** 20;

/**
 * Reads an environment variable from the container's spec. request.sh cannot read a variable such as `http.port`
 * itself, because a shell drops variables with dots in their names.
 */
const variable = ({ env = [] }: Container, name: RegExp): string | undefined =>
  env.find((each) => name.test(each.name))?.value;

function endpointOf(container: Container): { readonly port: string; readonly tls: string } {
  const port = variable(container, /^(http\.port|ES_SETTING_HTTP_PORT|\w+SEARCH_HTTP_PORT_NUMBER)$/);
  const named = container.ports?.find(({ name = '' }) => /^(https?|rest(-api)?)$/.test(name))?.containerPort;
  const tls = variable(container, /\.(http\.ssl|ssl\.http)\.enabled$|_HTTP_SSL_ENABLED$|SEARCH_ENABLE_REST_TLS$/);
  return { port: /^\d+/.exec(port ?? '')?.[0] ?? `${named ?? 9200}`, tls: tls === 'yes' ? 'true' : (tls ?? '') };
}

/** Follows `caused_by` to the innermost error, which names causes such as a full disk. */
const causeOf = (error: JsonRecord): unknown => (isRecord(error.caused_by) ? causeOf(error.caused_by) : error.reason);

function errorIn(status: number, body: string): Error {
  const hint = status === 401 ? '. Name the credentials in the DataPolicy, in spec.connection' : '';
  const { error } = (body.startsWith('{') ? JSON.parse(body) : {}) as { error?: unknown };
  const text = isRecord(error) ? `${error.type}: ${error.reason}` : body;
  // Keep the end of the cause, because a long path often comes first.
  const cause = isRecord(error) && error.caused_by ? `: ${String(causeOf(error)).slice(-200)}` : '';
  return new Error(`HTTP ${status} (${shortened(text)}${cause})${hint}`);
}

/** Parses the output of request.sh. Throws on the first response that has an HTTP error status. */
export function responsesIn(output: string): readonly unknown[] {
  return [...output.matchAll(/([\s\S]*?)\n(\d{3})\n/g)].map(([, body = '', status]) => {
    if (Number(status) >= 300) throw errorIn(Number(status), body.trim());
    return body.trim() === '' ? {} : JSON.parse(body);
  });
}

/** Sends requests with the same HTTP method to several paths on a member. */
export type Send = (
  member: Peer,
  method: string,
  paths: readonly string[],
  body?: object,
) => Promise<readonly unknown[]>;

/**
 * Returns a `Send` function for the session's members. `user` is the default login: the database's built-in
 * administrator, whose password the images take from an environment variable.
 */
export const sender =
  (session: Session, user: string): Send =>
  async (member, method, paths, body) => {
    const { port, tls } = endpointOf(member.container);
    const where = [`${session.connection.port ?? port}`, tls, member.pod.status?.podIP ?? ''];
    const command = shell([CREDENTIALS, REQUEST], user, ...where, method, body ? JSON.stringify(body) : '', ...paths);
    const responses = responsesIn(await session.exec(member, command, { maxBytes: MAX_BYTES }));
    if (responses.length !== paths.length) throw new Error('the response is incomplete');
    return responses;
  };
