import { commandLine, variablesOf } from '../../base/facts/settings.ts';
import { listed } from '../../base/text.ts';
import { imageName } from '../../databases/image-name.ts';
import { type Asked, check, edited } from '../rule.ts';

/** The official image, started by its own script: what that does is known. */
export const isStockPostgres = ({ main }: Asked): boolean =>
  /^((.*\/)?library\/|docker\.io\/)?postgres([:@]|$)/.test(main.image ?? '') && (main.command ?? []).length === 0;

const initdbOf = ({ spec }: Asked) =>
  spec.initContainers?.find((container) => /(^|[\s/])initdb\s/.test(commandLine(container)));

/** Whether something may run that the template does not spell out: a script from a file, another image. */
export function runsUnseen(asked: Asked): boolean {
  const { spec, main } = asked;
  const hasScripts = main.volumeMounts?.some(({ mountPath }) => /^\/docker-entrypoint-initdb\.d/.test(mountPath));
  if ((hasScripts === true && initdbOf(asked) === undefined) || main.lifecycle?.postStart !== undefined) return true;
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
    text: 'The image makes its user and database, lets other hosts in and runs its init scripts only when it finds the data directory empty.',
    source: 'hub.docker.com/_/postgres, environment variables',
  },
  finds(asked) {
    const init = initdbOf(asked);
    if (!isStockPostgres(asked) || init === undefined || /pwfile|pg_hba|pg_upgrade/.test(commandLine(init)))
      return null;
    const idle = (asked.main.env ?? [])
      .map(({ name }) => name)
      .filter((name) => /^POSTGRES_(DB|USER|PASSWORD)$/.test(name));
    if (idle.length === 0) return null;
    return {
      says: `init container ${init.name} runs initdb, so the image skips its own setup: it ignores ${listed(idle)}, and lets no other host in`,
      ways: [edited(asked, 'leave initdb to the image')],
    };
  },
});

export const configUnread = check({
  id: 'config-unread',
  severity: 'warning',
  summary: 'A PostgreSQL configuration file is mounted but never read',
  rule: {
    text: 'PostgreSQL reads postgresql.conf in its data directory, and other files only where config_file or an include names them.',
    source: 'hub.docker.com/_/postgres, database configuration',
  },
  finds(asked) {
    const { main, spec } = asked;
    const mount = main.volumeMounts?.find(({ mountPath }) =>
      /^\/etc\/postgresql\/(postgresql\.conf|conf\.d\/?)$/.test(mountPath),
    );
    if (!isStockPostgres(asked) || mount === undefined || runsUnseen(asked)) return null;
    const told = [main, ...(spec.initContainers ?? [])].map(commandLine).join('\n') + JSON.stringify(main.env);
    if (/config[_-]file|include|\/etc\/postgresql/.test(told)) return null;
    return {
      says: `nothing tells PostgreSQL to read ${mount.mountPath}: it runs with its defaults`,
      ways: [edited(asked, 'start it with -c config_file=FILE; that file has to set listen_addresses too')],
    };
  },
});

export const dataBesideMount = check({
  id: 'data-beside-mount',
  severity: 'warning',
  summary: 'A persistent volume is mounted near the data directory but does not hold it',
  rule: {
    text: 'Up to 17 the image declares /var/lib/postgresql/data a volume, which the runtime may lay over a mount above it. From 18 on the data lies in /var/lib/postgresql/VERSION/docker.',
    source: 'hub.docker.com/_/postgres, PGDATA',
  },
  finds(asked) {
    const { main, set, world } = asked;
    const major = Number.parseInt(imageName(main.image).tag, 10);
    if (!isStockPostgres(asked) || Number.isNaN(major) || variablesOf(main, set, world).has('PGDATA')) return null;
    if (main.envFrom !== undefined || main.env?.some(({ name }) => name === 'PGDATA')) return null;
    const [above, below] = ['/var/lib/postgresql', '/var/lib/postgresql/data'];
    const [right, wrong] = major >= 18 ? [above, below] : [below, above];
    const isMounted = (path: string) =>
      main.volumeMounts?.some(({ mountPath }) => [path, `${path}/`].includes(mountPath));
    if (!isMounted(wrong) || isMounted(right)) return null;
    return {
      says: `its volume is mounted at ${wrong}, and the image of PostgreSQL ${major} wants it at ${right}: the data may not be on it`,
      ways: [edited(asked, `dump what runs now, since a restart may lose it; then mount the volume at ${right}`)],
    };
  },
});
