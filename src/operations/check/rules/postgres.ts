import { commandLine, unreadEnvFrom } from '../../base/facts/settings.ts';
import { reason } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';
import { editSet } from '../fixes.ts';
import { check } from '../rule.ts';
import { allContainers, type Target } from '../target.ts';

/** The official PostgreSQL image, started by its own entrypoint. */
export const isStockPostgres = ({ image, main }: Target): boolean =>
  image?.repository === 'postgres' && image.exact && (main.command ?? []).length === 0;

const initdbContainer = ({ spec }: Target) =>
  spec.initContainers?.find((container) => /(^|[\s/])initdb\s/.test(commandLine(container)));

/** Whether the pod may run code that the template does not show, such as a mounted script or another image's entrypoint. */
export function runsUnknownCode(target: Target): boolean {
  const { spec, main } = target;
  const hasScripts = main.volumeMounts?.some(({ mountPath }) => mountPath.startsWith('/docker-entrypoint-initdb.d'));
  if ((hasScripts && initdbContainer(target) === undefined) || main.lifecycle?.postStart !== undefined) return true;
  if (!/^(postgres$|-)/.test(main.args?.[0] ?? '-')) return true;
  return (spec.initContainers ?? []).some((container) => {
    const line = commandLine(container);
    return !/ -\w*c [^/]/.test(line) || /\.(sh|py)\b/.test(line);
  });
}

export const setupSkipped = check({
  id: 'setup-skipped',
  severity: 'warning',
  summary: 'An init container runs initdb, so the PostgreSQL image skips its setup',
  rule: {
    text: 'The image creates its user and database, allows remote connections and runs its init scripts only if the data directory is empty.',
    source: 'hub.docker.com/_/postgres, environment variables',
  },
  find(target) {
    const init = initdbContainer(target);
    if (!isStockPostgres(target) || init === undefined || /pwfile|pg_hba|pg_upgrade/.test(commandLine(init)))
      return null;
    const variables = (target.main.env ?? [])
      .map(({ name }) => name)
      .filter((name) => /^POSTGRES_(DB|USER|PASSWORD)$/.test(name));
    if (variables.length === 0) return null;
    return {
      says: reason(
        'ImageSetupSkipped',
        { container: init.name, variables },
        (p) =>
          `init container ${p.container} runs initdb, so the image skips its own setup; it ignores ${listed(p.variables)} and does not add remote hosts to pg_hba.conf`,
      ),
      ways: [editSet(target, 'let the image run initdb')],
    };
  },
});

export const configUnread = check({
  id: 'config-unread',
  severity: 'warning',
  summary: 'A PostgreSQL configuration file is mounted but never read',
  rule: {
    text: 'PostgreSQL reads postgresql.conf from its data directory. It reads other files only if config_file or an include directive names them.',
    source: 'hub.docker.com/_/postgres, database configuration',
  },
  find(target) {
    const { main, set, world } = target;
    const mount = main.volumeMounts?.find(({ mountPath }) =>
      /^\/etc\/postgresql\/(postgresql\.conf|conf\.d\/?)$/.test(mountPath),
    );
    if (!isStockPostgres(target) || mount === undefined || runsUnknownCode(target)) return null;
    const settings = allContainers(target).map(commandLine).join('\n') + JSON.stringify(main.env);
    if (/config[_-]file|include|\/etc\/postgresql/.test(settings)) return null;
    return {
      says: reason(
        'ConfigFileNotRead',
        { path: mount.mountPath },
        (p) => `nothing tells PostgreSQL to read ${p.path}, so it runs with default settings`,
      ),
      caveat: world.observed.written ? unreadEnvFrom(main, set, world) : { kind: 'Runtime', name: 'PostgreSQL' },
      ways: [editSet(target, 'start PostgreSQL with -c config_file=FILE, and set listen_addresses in that file')],
    };
  },
});
