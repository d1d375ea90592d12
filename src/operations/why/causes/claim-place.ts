import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { classOf } from '../../base/facts/claim-gates.ts';
import {
  isCordoned,
  isUnreachable,
  namesNode,
  nodesOfVolume,
  topologyLabelOf,
  topologyOf,
  topologyText,
  unusable,
} from '../../base/facts/node-facts.ts';
import { memberOfClaim } from '../../base/facts/owner.ts';
import { type Fix, fix, losesData } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { subjectOf } from '../../base/subject.ts';
import { detail, listed, namesOf } from '../../base/text.ts';
import { replaceClaim } from '../fixes.ts';
import { VOLUME_TOPOLOGY_RULE } from '../messages.ts';

const MAX_EXPLAINED = 3;

/**
 * The volume can be used only on certain nodes, such as those in one zone. Each of those nodes is lost, cordoned or
 * deleted.
 */
export const claimPlace = cause({
  id: 'claim-place',
  kind: 'PersistentVolumeClaim',
  applies(claim, world) {
    const volume = world.volume(claim.spec.volumeName);
    const topology = topologyOf(volume);
    if (volume === undefined || topology === null || !world.sees('nodes')) return null;
    const nodes = nodesOfVolume(volume, world);
    if (nodes.some((node) => unusable(node) === null)) return null;
    const { name = '', namespace = '' } = claim.metadata;
    const storageClass = classOf(claim, world);
    const label = topologyLabelOf(volume);
    const cordoned = namesOf(nodes.filter((node) => isCordoned(node) && !isUnreachable(node)));
    const member = memberOfClaim(namespace, name, world);
    const retained = volume.spec.persistentVolumeReclaimPolicy === 'Retain';
    const ways: Fix[] = [];
    if (cordoned.length > 0)
      ways.push(fix(`uncordon ${listed(cordoned)}`, kubectl(undefined, 'uncordon', ...cordoned)));
    if (label !== null && !topology.some(namesNode))
      ways.push(
        fix(
          `add a node ${topologyText(topology)}, or label a node that is already there`,
          kubectl(undefined, 'label', 'node', 'NODE', label),
        ),
      );
    if (member !== undefined)
      ways.push(
        fix(
          `discard this copy: ${member.pod} starts elsewhere on an empty volume`,
          replaceClaim(namespace, name, member.pod),
          losesData(`pvc ${name}${retained ? ` (its volume ${volume.metadata.name} is retained)` : ''}`),
        ),
      );
    return {
      severity: 'blocks',
      says: reason(
        'NoNodeForVolume',
        {
          volume: volume.metadata.name,
          topology,
          nodes: nodes.map((node) => ({ name: node.metadata.name, state: unusable(node) })),
        },
        (p) =>
          `volume ${p.volume} can be used only ${topologyText(p.topology)}, where no node is schedulable${detail(listed(p.nodes.map((node) => `${node.name} is ${node.state}`)))}`,
      ),
      rule:
        storageClass === undefined || storageClass.volumeBindingMode === 'WaitForFirstConsumer'
          ? VOLUME_TOPOLOGY_RULE
          : {
              text: `StorageClass ${storageClass.metadata.name} has volumeBindingMode Immediate, so a volume is placed before its pod is scheduled, and cannot move. With WaitForFirstConsumer, volumes are provisioned where their pods run.`,
              source: 'StorageClass volumeBindingMode',
            },
      ways,
      next: nodes.slice(0, MAX_EXPLAINED).map((node) => subjectOf('Node', node)),
    };
  },
});
