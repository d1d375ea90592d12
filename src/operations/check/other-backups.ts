// Detects whether a tool other than Perdure backs up a StatefulSet. A match shows only that the tool is configured, not
// that its backups work.
import type { KubeObject } from '../../schema/object.ts';
import { selects } from '../base/facts/selects.ts';
import { commandLine, mountedFiles, variablesOf } from '../base/facts/settings.ts';
import type { Container, StatefulSet } from '../base/observed.ts';
import type { World } from '../base/world.ts';

const BACKUP_TOOL = /backup|snapshot|velero|wal-?[ge]\b|wal[ge]_|pgbackrest|barman|restic|kopia|litestream/i;
const ARCHIVES_WITH_TOOL = /^[^#\n]*archive_command\W+[^#\n]*(wal-?[ge]|pgbackrest|barman)/m;
const NAMES_REPOSITORY = /^(WAL[GE]_\w+_PREFIX|PGBACKREST_(STANZA|REPO\d*_PATH))$/;
const VELERO_EXCLUDES = 'velero.io/exclude-from-backup';

const configuresBackup = (container: Container, set: StatefulSet, world: World): boolean =>
  BACKUP_TOOL.test(`${container.name} ${container.image}`) ||
  /archive_command *=/.test(commandLine(container)) ||
  mountedFiles(container, set, world).some(({ text = '' }) => ARCHIVES_WITH_TOOL.test(text)) ||
  (container.env ?? []).some(({ name, value, valueFrom }) => NAMES_REPOSITORY.test(name) && (value || valueFrom)) ||
  [...variablesOf(container, set, world)].some(
    ([name, value]) => BACKUP_TOOL.test(name) && /^(true|yes|on)$|:\/\/|\* /i.test(value),
  );

const matchesGlob = (text: string, glob: string): boolean =>
  new RegExp(
    `^${String(glob)
      .replace(/[^\w*-]/g, '\\$&')
      .replace(/\*+/g, '.*')}$`,
  ).test(text);

/**
 * Applies one of Velero's include/exclude filters. An empty `included` list includes everything, and an exclusion
 * overrides an inclusion.
 */
const passes = (names: readonly string[], included?: readonly string[], excluded?: readonly string[]): boolean => {
  const isIn = (globs: readonly string[]): boolean =>
    globs.some((glob) => names.some((name) => matchesGlob(name, glob)));
  return (!included?.length || isIn(included)) && !isIn(excluded ?? []);
};

/** Whether this is a Velero Schedule that saves the set's volumes. */
function isVeleroScheduleOf(set: StatefulSet, { apiVersion, kind, spec, status }: KubeObject): boolean {
  if (kind !== 'Schedule' || !apiVersion?.startsWith('velero.io/')) return false;
  if (spec?.paused || status?.phase === 'FailedValidation') return false;
  const backup = spec?.template ?? {};
  const labels = set.spec.template.metadata?.labels;
  const claims = ['persistentvolumeclaims', 'persistentvolumeclaim', 'pvc'];
  const selectors: readonly object[] = backup.orLabelSelectors ?? [backup.labelSelector ?? {}];
  return (
    passes([set.metadata.namespace ?? ''], backup.includedNamespaces, backup.excludedNamespaces) &&
    passes(claims, backup.includedResources, backup.excludedResources) &&
    passes(claims, backup.includedNamespaceScopedResources, backup.excludedNamespaceScopedResources) &&
    (backup.snapshotVolumes !== false || backup.defaultVolumesToFsBackup === true) &&
    selectors.some((selector) => selects(selector, labels)) &&
    !(set.spec.volumeClaimTemplates ?? []).some(({ metadata }) => metadata.labels?.[VELERO_EXCLUDES] === 'true')
  );
}

export function hasOtherBackup(set: StatefulSet, world: World): boolean {
  const { template, volumeClaimTemplates = [] } = set.spec;
  const marks = [set, template, ...volumeClaimTemplates].flatMap(({ metadata }) =>
    Object.keys({ ...metadata?.labels, ...metadata?.annotations }),
  );
  const sidecars = (template.spec.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always');
  return (
    marks.some((key) => BACKUP_TOOL.test(key) && !/exclude|^perdure\.dev\//.test(key)) ||
    [...template.spec.containers, ...sidecars].some((container) => configuresBackup(container, set, world)) ||
    (world.observed.beside ?? []).some((object) => isVeleroScheduleOf(set, object))
  );
}
