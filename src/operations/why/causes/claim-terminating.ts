import { cause } from '../../base/cause.ts';
import { deletePod, mergePatch } from '../../base/commands.ts';
import { usersOf } from '../../base/facts/claim-gates.ts';
import { isTerminating } from '../../base/facts/pod-facts.ts';
import { claimSubject } from '../../base/facts/set-facts.ts';
import { fix, losesData, risk } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { ageText, listed, listedAre, namesOf, plural } from '../../base/text.ts';
import { findFinalizerOwner } from '../fixes.ts';
import { FINALIZER_RULE } from '../messages.ts';

const PROTECTION = 'kubernetes.io/pvc-protection';

type VolumeFate = { readonly volume: string | undefined; readonly retained: boolean };

const fateText = ({ volume, retained }: VolumeFate): string =>
  volume === undefined ? '' : `; its volume ${volume} will be ${retained ? 'retained' : 'deleted with it'}`;

/** The claim was deleted, and is held by the pods that use it or by other finalizers. */
export const claimTerminating = cause({
  id: 'claim-terminating',
  kind: 'PersistentVolumeClaim',
  applies(claim, world) {
    const { deletionTimestamp, finalizers = [], namespace = '', name = '' } = claim.metadata;
    if (deletionTimestamp === undefined) return null;
    const ageMs = world.since(deletionTimestamp);
    const users = usersOf(claim, world).filter(({ spec }) => spec.nodeName !== undefined);
    const found = world.volume(claim.spec.volumeName);
    const volume = found?.metadata.name;
    const retained = found?.spec.persistentVolumeReclaimPolicy === 'Retain';
    const [user] = users;
    if (finalizers.includes(PROTECTION) && user !== undefined) {
      const terminating = users.filter(isTerminating);
      const retain = { spec: { persistentVolumeReclaimPolicy: 'Retain' } };
      return {
        severity: terminating.length === users.length ? 'follows' : 'blocks',
        says: reason(
          'ClaimDeletedWhileInUse',
          { ageMs, pods: namesOf(users), volume, retained },
          (p) =>
            `the claim was deleted ${ageText(p.ageMs)} ago and will be removed once ${listedAre(p.pods)} gone${fateText(p)}`,
        ),
        rule: {
          text: 'A claim that is in use is only marked for deletion, and is removed along with the last pod that mounts it. The deletion cannot be undone.',
          source: `finalizer ${PROTECTION}`,
        },
        ways: [
          ...(retained || volume === undefined
            ? []
            : [
                fix(
                  'first protect the volume by setting its reclaim policy to Retain',
                  mergePatch(undefined, 'pv', volume, retain),
                ),
              ]),
          fix(
            'delete the pod; a StatefulSet recreates it with a new, empty claim',
            deletePod(namespace, user.metadata.name ?? ''),
            retained ? risk('the member starts empty') : losesData(`pvc ${name}`),
          ),
        ],
        next: terminating.slice(0, 1).map((pod) => subjectOf('Pod', pod)),
      };
    }
    const others = finalizers.filter((each) => each !== PROTECTION);
    if (others.length === 0)
      return {
        severity: 'waits',
        says: reason(
          'ClaimTerminating',
          { ageMs, volume, retained },
          (p) => `the claim was deleted ${ageText(p.ageMs)} ago and is about to be removed${fateText(p)}`,
        ),
      };
    return {
      severity: 'blocks',
      says: reason(
        'ClaimHeldByFinalizers',
        { ageMs, finalizers: others, volume, retained },
        (p) =>
          `the claim was deleted ${ageText(p.ageMs)} ago and is held by ${plural(p.finalizers, 'finalizer')} ${listed(p.finalizers)}${fateText(p)}`,
      ),
      rule: FINALIZER_RULE,
      ways: [findFinalizerOwner(claimSubject(claim))],
    };
  },
});
