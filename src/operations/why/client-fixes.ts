// The fixes for what a database's clients meet.
import { kubectl, patchTemplate } from '../base/commands.ts';
import { type Fix, fix, risk } from '../base/finding.ts';
import type { Container, Pod, StatefulSet } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import { subjectOf } from '../base/subject.ts';
import type { clients } from '../members/reasons.ts';
import { editCommand, readLog } from './fixes.ts';

const SHM = '/dev/shm';

function sharedMemoryFix(set: StatefulSet, { name, volumeMounts = [] }: Container): Fix {
  if (volumeMounts.some(({ mountPath }) => mountPath === SHM))
    return fix(`enlarge the volume at ${SHM}; the pods restart`, editCommand(subjectOf('StatefulSet', set)));
  return fix(
    `mount a larger ${SHM}, which counts towards the memory limit; the pods restart`,
    patchTemplate(set.metadata.namespace ?? '', set.metadata.name ?? '', {
      volumes: [{ name: 'dev-shm', emptyDir: { medium: 'Memory', sizeLimit: '1Gi' } }],
      containers: [{ name, volumeMounts: [{ name: 'dev-shm', mountPath: SHM }] }],
    }),
  );
}

export function clientFixes(
  { reason, params }: Reason,
  set: StatefulSet,
  pod: Pod,
  container: Container,
): readonly Fix[] {
  const { setting = 'the limit on connections', scope, release, database } = params;
  const log = readLog(pod, container.name);
  const edit = editCommand(subjectOf('StatefulSet', set));
  const shell = kubectl(
    pod.metadata.namespace,
    'exec',
    '-it',
    pod.metadata.name ?? '',
    '-c',
    container.name,
    '--',
    'sh',
  );
  switch (reason as keyof typeof clients) {
    case 'ConnectionsExhausted':
    case 'ConnectionsLow':
    case 'ConnectionsRejected':
      return [fix(`shrink the applications' connection pools, or raise ${setting} in the server's settings`, edit)];
    case 'ConnectionLimitReached':
      return [fix(`shrink the application's connection pool, or raise the ${setting} of ${scope}`, shell)];
    case 'LockWaits':
      return [
        fix(
          release
            ? `if the blocker is stuck, run ${release} in the database's client`
            : "find the oldest open transaction with the database's client, and end it if it is stuck",
          shell,
          risk("the blocker's uncommitted work is rolled back"),
        ),
      ];
    case 'ScriptBlocksClients':
      return [fix('run SCRIPT KILL or FUNCTION KILL, which stop a script only if it has not written', shell)];
    case 'CertificateExpired':
    case 'CertificateExpiring':
    case 'CertificateRejected':
      return [fix('renew the certificate, and make the server reload it', shell)];
    case 'CertificateNotReloaded':
      return [fix('make the server reload its certificate, or restart it if it has a copy of the file', shell)];
    case 'TransactionIdsLow':
      return [fix(`end any old transactions, and run VACUUM in database ${database} on the leader`, shell)];
    case 'CollationMismatch':
      return [
        fix(
          'once all members run the same image, run REINDEX DATABASE and then ALTER DATABASE NAME REFRESH COLLATION VERSION in each database of the leader',
          shell,
          risk('REINDEX blocks writes to each table while it rebuilds its indexes'),
        ),
      ];
    case 'CollationMismatchLogged':
      return [
        fix(
          'see which collation it is; then rebuild its indexes, and run ALTER COLLATION NAME REFRESH VERSION',
          log.commands,
        ),
      ];
    case 'ProcessKilled':
      return [log, fix('signal 9 usually means too little memory: raise the limit, or make the server use less', edit)];
    case 'SharedMemoryFull':
      return [sharedMemoryFix(set, container)];
    case 'LockTableFull':
      return [log, fix('raise max_locks_per_transaction, on the standbys first', edit)];
    case 'CorruptionLogged':
      return [fix('see what is damaged, and keep your older backups until you have restored it', log.commands)];
    case 'OpenFilesExhausted':
      return [log, fix('raise the limit with ulimit -n before the server starts, or allow fewer connections', edit)];
    case 'SequenceExhausted':
      return [
        fix('see which sequence it is; then raise its limit, or change it and its column to bigint', log.commands),
      ];
  }
}
