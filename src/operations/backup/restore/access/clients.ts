// Finds the passwords with which the other workloads of a namespace log in to a database.
import { CRON_JOBS, DAEMON_SETS, DEPLOYMENTS, STATEFUL_SETS } from '../../../../client/resources.ts';
import type { KubeObject } from '../../../../schema/object.ts';
import { readSources, type Values, valuesIn } from '../../../accounts/sources.ts';
import type { Context } from '../../../base/context.ts';
import type { Container } from '../../../base/observed.ts';
import { unlessForbidden } from '../../../base/reads.ts';
import { hostsIn } from '../fence/names.ts';
import type { Target } from '../target.ts';
import type { Login } from './accounts.ts';

export interface ClientLogin extends Login {
  readonly password: string;
}

const URL_LOGIN = /:\/\/([^\s:@/]+):([^\s@/]+)@([\w.-]+)/g;
const PASSWORD_VARIABLE = /^(.*?)(PASSWORD|PASS|PWD)$/;

function unescaped(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** A password counts only beside its user and one of the `hosts`: in a URL, or in variables such as DB_USER and DB_HOST. */
export function loginsAmong(values: Values, hosts: readonly string[]): readonly ClientLogin[] {
  const isDatabase = (host = ''): boolean => hosts.includes(host.replace(/\.svc\b.*|:\d+$/, ''));
  return [...values].flatMap(([name, { text = '', secret }]) => {
    if (secret === undefined) return [];
    const inUrls = [...text.matchAll(URL_LOGIN)].flatMap(([, user = '', password = '', host]) =>
      isDatabase(host) ? { user: unescaped(user), password: unescaped(password), secret } : [],
    );
    const prefix = PASSWORD_VARIABLE.exec(name)?.[1];
    if (prefix === undefined) return inUrls;
    const beside = (...endings: readonly string[]) =>
      endings.map((ending) => values.get(prefix + ending)?.text?.trim()).find(Boolean);
    const user = beside('USER', 'USERNAME');
    const password = text.replace(/\n+$/, '');
    return user && isDatabase(beside('HOST', 'HOSTNAME')) ? [{ user, password, secret }] : inUrls;
  });
}

/** Leaves out a user whose clients have different passwords, because it is unknown which of them is revoked. */
export async function clientLogins(context: Context, { namespace, set, objects }: Target) {
  const hosts = hostsIn([set as unknown as KubeObject, ...objects]).flatMap((host) => [host, `${host}.${namespace}`]);
  const found: ClientLogin[] = [];
  for (const resource of [DEPLOYMENTS, STATEFUL_SETS, DAEMON_SETS, CRON_JOBS]) {
    const list = await context.client.list<KubeObject>({ ...resource, namespace }).catch(unlessForbidden);
    for (const object of list?.items ?? []) {
      const workload = object.spec.jobTemplate ?? object;
      const pod = workload.spec.template.spec;
      const sources = (await readSources(context, namespace, [workload]).catch(unlessForbidden)) ?? new Map();
      found.push(...pod.containers.flatMap((each: Container) => loginsAmong(valuesIn(each, pod, sources), hosts)));
    }
  }
  return found.filter(({ user, password }) => found.every((each) => each.user !== user || each.password === password));
}
