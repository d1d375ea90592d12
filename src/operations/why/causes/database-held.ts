import { cause, type Found } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { memberOfClaim } from '../../base/facts/owner.ts';
import { fix } from '../../base/finding.ts';
import type { PersistentVolumeClaim } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { isHeldClaim } from '../../base/standby.ts';

export const leadsElsewhere = ({ metadata }: PersistentVolumeClaim, effect: string): Found => ({
  severity: 'note',
  says: reason('DatabaseLeadsElsewhere', {}, () => `${effect}, because its database leads in another cluster`),
  rule: {
    text: 'In the cluster of a standby, a placeholder keeps the manifests from starting an old or empty database. It goes when the standby is promoted.',
    source: 'docs/standby.md',
  },
  ways: [fix('see how current the standby is', kubectl(metadata.namespace ?? '', 'get', 'standbys'))],
});

/** A held StatefulSet without members. One that has members is explained by their claims. */
export const databaseHeld = cause({
  id: 'database-held',
  kind: 'StatefulSet',
  applies(set, world) {
    if (set.spec.replicas !== 0) return null;
    const isOwn = ({ metadata: { namespace = '', name = '' } }: PersistentVolumeClaim): boolean =>
      memberOfClaim(namespace, name, world)?.set.metadata.uid === set.metadata.uid;
    const placeholder = world.observed.claims.filter(isHeldClaim).find(isOwn);
    return placeholder === undefined ? null : leadsElsewhere(placeholder, 'it is held, and takes no writes');
  },
});
