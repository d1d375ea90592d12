import { quantityValue } from '../../../base/quantity.ts';
import { parseTime } from '../../../base/time.ts';
import { kubectl, logsOf } from '../../base/commands.ts';
import { isCordoned, nodesOfVolume, unusable, ZONE_LABEL } from '../../base/facts/node-facts.ts';
import { claimsOfMember, setFacts } from '../../base/facts/set-facts.ts';
import { fix } from '../../base/finding.ts';
import { ageText, counted, listed } from '../../base/text.ts';
import { check } from '../rule.ts';

/** What only running members tell. */
export const imagesDiffer = check({
  id: 'images-differ',
  severity: 'warning',
  summary: 'Members run different images under the same tag',
  rule: {
    text: 'A tag that was moved gives members that started at different times different programs.',
    source: 'Pod status.containerStatuses[].imageID',
  },
  finds({ set, world, main, namespace }) {
    const ids = new Map<string, string[]>();
    for (const { pod, name } of setFacts(set, world).members) {
      const status = pod?.status.containerStatuses?.find((each) => each.name === main.name);
      if (!status?.imageID || pod?.spec.containers.find((each) => each.name === main.name)?.image !== main.image)
        continue;
      // Nodes may write one image in two ways; the digest is the same.
      const id = /sha256:[0-9a-f]+/.exec(status.imageID)?.[0] ?? status.imageID;
      ids.set(id, [...(ids.get(id) ?? []), name]);
    }
    if (ids.size < 2) return null;
    const [, ...others] = [...ids.values()].sort((a, b) => b.length - a.length);
    const names = others.flat();
    return {
      says: `${listed(names)} ${names.length === 1 ? 'runs' : 'run'} another program than the other members, under the same name ${main.image}`,
      ways: [
        fix(
          // Merely started anew, a member gets whatever its node or the registry has by then: perhaps an older one.
          'name the newer of them by its digest',
          kubectl(
            namespace,
            'set',
            'image',
            `sts/${set.metadata.name}`,
            `${main.name}=${main.image?.split('@')[0]}@sha256:DIGEST`,
          ),
        ),
      ],
    };
  },
});

const RECENT_MS = 24 * 3_600_000;
const OFTEN = 3;

export const restartsOften = check({
  id: 'restarts-often',
  severity: 'risk',
  summary: 'A container has restarted repeatedly, most recently within the last day',
  rule: {
    text: 'A member that ends again and again is away for its recovery each time, and one loss nearer to the end of the majority.',
    source: 'Pod status.containerStatuses[].restartCount',
  },
  finds({ set, world, namespace }) {
    for (const { pod, name } of setFacts(set, world).members)
      for (const { name: container, restartCount = 0, lastState } of pod?.status.containerStatuses ?? []) {
        const ended = lastState?.terminated;
        const ago = world.now - parseTime(ended?.finishedAt);
        if (restartCount < OFTEN || !(ago < RECENT_MS)) continue;
        const memory = ended?.reason === 'OOMKilled' ? ' for want of memory' : ` with status ${ended?.exitCode}`;
        return {
          says: `${container} of ${name} was restarted ${counted(restartCount, 'time')}, last ${ageText(ago)} ago: it ended${memory}`,
          ways: [fix('see what it said last', logsOf(namespace, name, container, true))],
        };
      }
    return null;
  },
});

export const clusterOneZone = check({
  id: 'cluster-one-zone',
  severity: 'note',
  summary: 'All schedulable nodes are in one zone',
  rule: {
    text: 'Members cannot be spread over zones that are not there.',
    source: 'Node label topology.kubernetes.io/zone',
  },
  finds({ world, replicas, database }) {
    const nodes = world.observed.nodes.filter((node) => unusable(node) === null);
    const zones = new Set(nodes.map(({ metadata }) => metadata.labels?.[ZONE_LABEL]));
    const [zone] = zones;
    if (!world.sees('nodes') || nodes.length < 2 || replicas < 2 || database === null) return null;
    if (zones.size !== 1 || zone === undefined) return null;
    return `all ${nodes.length} nodes that take pods are in zone ${zone}: its loss is the loss of all members`;
  },
});

export const volumeOnNode = check({
  id: 'volume-on-node',
  severity: 'note',
  summary: 'A volume is local to one node',
  rule: {
    text: 'A volume that only one node can use is lost with it; the member starts elsewhere on an empty one.',
    source: 'PersistentVolume spec.nodeAffinity',
  },
  finds({ set, world, database }) {
    const facts = setFacts(set, world);
    if (database === null) return null;
    const bound = facts.members.filter(({ name }) =>
      claimsOfMember(facts, name, world).some(({ spec }) => {
        const terms = world.volume(spec.volumeName)?.spec.nodeAffinity?.required?.nodeSelectorTerms ?? [];
        return terms.some(({ matchExpressions = [] }) =>
          matchExpressions.some(({ key, values = [] }) => key === 'kubernetes.io/hostname' && values.length === 1),
        );
      }),
    );
    if (bound.length === 0) return null;
    return `the data of ${listed(bound.map(({ name }) => name))} can be used on one node only: a node that is lost takes its copy with it`;
  },
});

export const claimsDiffer = check({
  id: 'claims-differ',
  severity: 'risk',
  summary: "The members' claims differ in size",
  rule: {
    text: 'Claims are grown one by one, and a new one gets the size of the template. Every copy needs room for the same data.',
    source: 'PersistentVolumeClaim spec.resources.requests.storage',
  },
  finds({ set, world, database, namespace }) {
    if (database?.hasLeader !== true) return null;
    const facts = setFacts(set, world);
    for (const template of set.spec.volumeClaimTemplates ?? []) {
      const sizes = facts.members
        .flatMap(({ name }) =>
          claimsOfMember(facts, name, world).filter(
            ({ metadata }) => metadata.name === `${template.metadata.name}-${name}`,
          ),
        )
        .map(({ metadata, spec }) => ({
          name: metadata.name ?? '',
          size: String(spec.resources?.requests?.storage ?? 0),
        }));
      const [largest] = sizes.toSorted((a, b) => quantityValue(b.size) - quantityValue(a.size));
      const small = sizes.filter(({ size }) => quantityValue(size) < quantityValue(largest!.size));
      if (largest === undefined || small.length === 0) continue;
      const patch = JSON.stringify({ spec: { resources: { requests: { storage: largest.size } } } });
      return {
        says: `${largest.name} has ${largest.size}, ${listed(small.map(({ name, size }) => `${name} ${size}`))}: the same data fills the smaller first`,
        ways: [
          fix(
            'grow them too',
            small.map(({ name }) => kubectl(namespace, 'patch', 'pvc', name, '-p', patch)),
          ),
        ],
      };
    }
    return null;
  },
});

export const classGone = check({
  id: 'class-gone',
  severity: 'risk',
  summary: 'The StorageClass that provisioned the volumes no longer exists',
  rule: {
    text: 'Bound claims work without their class; a new one gets no volume.',
    source: 'spec.volumeClaimTemplates[].spec.storageClassName',
  },
  finds({ set, world }) {
    const { classes, volumes, written } = world.observed;
    if (written || !world.sees('classes')) return null;
    const gone = (set.spec.volumeClaimTemplates ?? [])
      .flatMap(({ spec }) => spec?.storageClassName || [])
      .filter((name) => !classes.some(({ metadata }) => metadata.name === name))
      // Volumes that are made by hand need no class.
      .find((name) =>
        volumes.some(
          ({ metadata, spec }) =>
            spec.storageClassName === name && metadata.annotations?.['pv.kubernetes.io/provisioned-by'],
        ),
      );
    if (gone === undefined) return null;
    return {
      says: `class ${gone}, which made its volumes, no longer exists: a member that is added or loses its claim stays Pending`,
      ways: [fix('make it anew, after one that is there', kubectl(undefined, 'get', 'sc', '-o', 'yaml'))],
    };
  },
});

export const noWayBack = check({
  id: 'no-node-to-return-to',
  severity: 'risk',
  summary: 'A pod runs on a cordoned node, and no other node can use its volume',
  rule: {
    text: 'A cordon leaves running pods alone and takes no new ones, not even the successor of one whose volume is there.',
    source: 'Node spec.unschedulable, PersistentVolume spec.nodeAffinity',
  },
  finds({ set, world }) {
    const facts = setFacts(set, world);
    for (const { name, pod } of facts.members) {
      const node = world.node(pod?.spec.nodeName);
      if (node === undefined || !isCordoned(node)) continue;
      const volumes = claimsOfMember(facts, name, world).flatMap(({ spec }) => world.volume(spec.volumeName) ?? []);
      if (!volumes.some((volume) => nodesOfVolume(volume, world).every((each) => unusable(each) !== null))) continue;
      return {
        says: `${name} runs on ${node.metadata.name}, which is cordoned, and no other node can take it with its volume: after an update or eviction it stays Pending`,
        ways: [fix('let the node take pods again', kubectl(undefined, 'uncordon', node.metadata.name ?? ''))],
      };
    }
    return null;
  },
});
