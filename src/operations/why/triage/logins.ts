// Works out how clients log in: from the variables of the pods that name a Service, and from those of the server.
import { accountsOf } from '../../accounts/find.ts';
import { type Sources, settingOf, type Value, type Values, valuesIn } from '../../accounts/sources.ts';
import type { Container, Pod, StatefulSet } from '../../base/observed.ts';
import type { ClientDriver } from '../../databases/client-driver.ts';
import type { DataProfile } from '../../databases/profile.ts';
import { containerFor } from '../../members/select.ts';

const MAX_HOSTS = 9;

export interface Login {
  /** Empty for the default user. */
  readonly user: string;
  readonly password: string;
  readonly database: string;
  readonly needsTls?: boolean;
  /** The Secret that holds the password. */
  readonly secret: string | undefined;
  readonly isAdmin: boolean;
}

/** A pod that is configured to connect to a Service. */
export interface ClientPod {
  readonly pod: Pod;
  /** The container whose variables name it. */
  readonly container: Container;
  readonly service: string;
  /** Undefined if its variables name none. */
  readonly port: number | undefined;
  /** Undefined unless the pod's variables give both the user and the password. */
  readonly login: Login | undefined;
  /** The Services of the other hosts that it may connect to instead. Undefined stands for a host outside the set. */
  readonly fallbacks: readonly (string | undefined)[];
}

/** Programs strip the final newline of a file, but not that of a variable. */
const textOf = (value: Value | undefined): string | undefined =>
  value?.isLive === undefined ? value?.text : value.text?.replace(/\r?\n$/, '');

/** The accounts that the server's variables name, with what their Secrets hold now. Ordinary accounts come first. */
export function serverLogins(
  set: StatefulSet,
  profile: DataProfile,
  driver: ClientDriver,
  sources: Sources,
): readonly Login[] {
  const container = containerFor(set, profile);
  if (container === undefined) return [];
  const values = valuesIn(container, set.spec.template.spec, sources);
  const database = (driver.databases ?? []).map((name) => textOf(settingOf(values, name))).find(Boolean) ?? '';
  return accountsOf(set, profile, sources, driver.conventions)
    .flatMap(({ user, variable, secret, isAdmin }, _, all): readonly Login[] => {
      const password = textOf(settingOf(values, variable));
      if (password === undefined || isUnexpanded(password)) return [];
      return [{ user, password, database: isAdmin && all.length > 1 ? '' : database, secret: secret?.name, isAdmin }];
    })
    .toSorted((a, b) => Number(a.isAdmin) - Number(b.isAdmin));
}

/** A reference to another variable, or a placeholder that an injector replaces. */
const isUnexpanded = (text: string): boolean => /\$\(\w+\)|\$\{|\{\{|^vault:/.test(text);

/** The Service that a host name such as `db`, `db.shop.svc` or `db-0.db` belongs to. */
function serviceIn(host: string, services: readonly string[], namespace: string): string | undefined {
  const labels = host.trim().replace(/:\d+$/, '').split('.');
  const at = labels.findIndex((label) => services.includes(label));
  const isOwn = at === 0 || (at === 1 && /-\d+$/.test(labels[0]!));
  const [space = namespace, kind = 'svc'] = labels.slice(at + 1);
  return isOwn && space === namespace && kind === 'svc' ? labels[at] : undefined;
}

interface Setting {
  readonly host: string;
  readonly port: string | undefined;
  readonly sslMode: string | null | undefined;
  readonly user: string | undefined;
  readonly password: string | undefined;
  readonly database: string;
  readonly secret: string | undefined;
}

/** Returns one setting for each of the URL's hosts. */
function fromUrl(url: string, secret: string | undefined, driver: ClientDriver): readonly Setting[] {
  const [, scheme = '', account = '', hosts = '', rest = ''] =
    /^([\w:+]+):\/\/([^\s/?#]*@)?([^\s/?#@]+)([/?#]\S*)?$/.exec(url) ?? [];
  if (!driver.schemes.test(scheme)) return [];
  try {
    return hosts.split(',', MAX_HOSTS).map((each) => {
      const {
        hostname: host,
        port,
        username,
        password,
        pathname,
        searchParams,
      } = new URL(`db://${account}${each}${rest}`);
      const [user, plain, database = ''] = [username, password, pathname.slice(1)].map(decodeURIComponent);
      return { host, port, sslMode: searchParams.get('sslmode'), user, password: plain || undefined, database, secret };
    });
  } catch {
    return [];
  }
}

/** Reads a URL, or a list of them like etcd's endpoints. */
const fromUrls = ({ text = '', secret }: Value, driver: ClientDriver): readonly Setting[] =>
  text
    .trim()
    .split(/,(?=[\w:+]+:\/\/)/, MAX_HOSTS)
    .flatMap((url) => fromUrl(url, secret?.name, driver));

/** Reads variables with a common prefix, such as DB_HOST, DB_USER and DB_PASSWORD. */
function fromGroup(name: string, values: Values): readonly Setting[] {
  const prefix = /^(\w*?)(HOST|HOSTNAME|SERVER|ADDR|ADDRESS)$/.exec(name)?.[1];
  const host = values.get(name)?.text;
  if (prefix === undefined || host === undefined) return [];
  const first = (...endings: readonly string[]): Value | undefined =>
    endings.map((ending) => settingOf(values, prefix + ending)).find(Boolean);
  const password = first('PASSWORD', 'PASS', 'PASSWD', 'PWD');
  const [user, database = ''] = [first('USER', 'USERNAME'), first('DATABASE', 'DB', 'DBNAME', 'NAME')].map(textOf);
  // A plain PORT is usually the application's own.
  const port = /:(\d+)$/.exec(host.trim())?.[1] ?? (prefix === '' ? undefined : textOf(first('PORT')));
  const sslMode = textOf(first('SSLMODE', 'SSL_MODE'));
  return [{ host, port, sslMode, user, password: textOf(password), database, secret: password?.secret?.name }];
}

function loginOf({ sslMode, user = '', password, database, secret }: Setting, driver: ClientDriver): Login | undefined {
  if (password === undefined || (user === '' && !driver.mayBeOpen) || [user, password, database].some(isUnexpanded))
    return undefined;
  return { user, password, database, needsTls: /^(require|verify-)/.test(sslMode ?? ''), secret, isAdmin: false };
}

/** The connections to these Services that a pod's variables describe. */
export function clientsIn(
  pod: Pod,
  services: readonly string[],
  driver: ClientDriver,
  sources: Sources,
): readonly ClientPod[] {
  const connections = pod.spec.containers.flatMap((container) => {
    const values = valuesIn(container, pod.spec, sources);
    const all = [...values].flatMap(([name, value]) => [fromUrls(value, driver), fromGroup(name, values)]);
    return all.map((settings) => ({ container, settings }));
  });
  return connections.flatMap(({ container, settings }) => {
    const named = settings.map(({ host }) => serviceIn(host, services, pod.metadata.namespace ?? ''));
    return settings.flatMap((setting, at): readonly ClientPod[] => {
      const service = named[at];
      // The members behind a headless Service are one route.
      const isRepeated = settings.slice(0, at).some(({ port }, n) => named[n] === service && port === setting.port);
      if (service === undefined || isRepeated) return [];
      const port = Number(setting.port) || undefined;
      return [{ pod, container, service, port, login: loginOf(setting, driver), fallbacks: named.toSpliced(at, 1) }];
    });
  });
}
