// The fix for a member that has lost its volume, if no other member can give it the data back.
import { isReachablePath, schedulesOf } from '../base/backup-schedule.ts';
import { perdure } from '../base/commands.ts';
import { setFacts } from '../base/facts/set-facts.ts';
import { type Fix, fix, risk } from '../base/finding.ts';
import type { StatefulSet } from '../base/observed.ts';
import type { World } from '../base/world.ts';
import { threatToPeers } from './losses.ts';

export function backupFix(set: StatefulSet, member: string, world: World): readonly Fix[] {
  const { namespace = '' } = set.metadata;
  const isAlone = setFacts(set, world).members.length === 1;
  if (!isAlone && threatToPeers(set, [member], world) === undefined) return [];
  const { spec, status } = schedulesOf(set, world.observed).find((each) => each.status?.lastBackup) ?? {};
  const { path, holdsUntil } = status?.lastBackup ?? {};
  if (!isReachablePath(path)) return [];
  const key = spec?.encryptionKey ? ['--key-file', 'KEY_FILE'] : [];
  return [
    fix(
      `${isAlone ? '' : 'if no other member has the data, '}restore the backup of ${holdsUntil}`,
      perdure(namespace, 'restore', path, '--in-place', ...key),
      risk('the database loses the writes that the store lacks. Its present volumes are kept'),
    ),
  ];
}
