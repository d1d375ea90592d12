// Checks that need a running cluster.

import { quantityValue } from '../../../base/quantity.ts';
import { parseTime } from '../../../base/time.ts';
import { kubectl, logsOf } from '../../base/commands.ts';
import { isCordoned, nodesOfVolume, unusable, ZONE_LABEL } from '../../base/facts/node-facts.ts';
import { claimsOfMember, setFacts } from '../../base/facts/set-facts.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { ageText, counted, listed } from '../../base/text.ts';
import { expansionFix } from '../../why/fixes.ts';
import { check } from '../rule.ts';

export const imagesDiffer = check({
  id: 'images-differ',
  severity: 'warning',
  summary: 'Members run different images under the same tag',
  rule: {
    text: 'If a tag is moved, pods that started at different times run different images.',
    source: 'Pod status.containerStatuses[].imageID',
  },
  find({ set, world, main, name, namespace }) {
    const podsByImage = new Map<string, string[]>();
    for (const { pod, name: member } of setFacts(set, world).members) {
      const status = pod?.status.containerStatuses?.find((each) => each.name === main.name);
      if (!status?.imageID || pod?.spec.containers.find((each) => each.name === main.name)?.image !== main.image)
        continue;
      // Nodes may spell the same image differently, so compare digests.
      const id = /sha256:[0-9a-f]+/.exec(status.imageID)?.[0] ?? status.imageID;
      podsByImage.set(id, [...(podsByImage.get(id) ?? []), member]);
    }
    if (podsByImage.size < 2) return null;
    const [, ...minorities] = [...podsByImage.values()].sort((a, b) => b.length - a.length);
    const pinned = `${main.name}=${main.image?.split('@')[0]}@sha256:DIGEST`;
    return {
      says: reason(
        'ImageDigestsDiffer',
        { pods: minorities.flat(), image: main.image },
        (p) => `${p.image} has a different digest in ${listed(p.pods)} than in the other pods`,
      ),
      // Suggest pinning the digest instead of a restart. A restarted pod would get whichever image the node or registry
      // has, which may be the older image.
      ways: [fix('pin the newer image by its digest', kubectl(namespace, 'set', 'image', `sts/${name}`, pinned))],
    };
  },
});

const RECENT_MS = 24 * 3_600_000;
const MIN_RESTARTS = 3;

export const restartsOften = check({
  id: 'restarts-often',
  severity: 'risk',
  summary: 'A container has restarted repeatedly, most recently within the last day',
  rule: {
    text: 'After every crash, a member is unavailable while it recovers, and the database tolerates one failure fewer.',
    source: 'Pod status.containerStatuses[].restartCount',
  },
  find({ set, world, namespace }) {
    for (const { pod, name } of setFacts(set, world).members)
      for (const { name: container, restartCount: restarts = 0, lastState } of pod?.status.containerStatuses ?? []) {
        const { finishedAt, exitCode, reason: exitReason } = lastState?.terminated ?? {};
        const agoMs = world.now - parseTime(finishedAt);
        if (restarts < MIN_RESTARTS || !(agoMs < RECENT_MS)) continue;
        return {
          says: reason('FrequentRestarts', { pod: name, container, restarts, agoMs, exitCode, exitReason }, (p) => {
            const exit = p.exitReason === 'OOMKilled' ? p.exitReason : `exit code ${p.exitCode}`;
            return `container ${p.container} of ${p.pod} has restarted ${counted(p.restarts, 'time')}, most recently ${ageText(p.agoMs)} ago (${exit})`;
          }),
          ways: [fix("read the previous container's log", logsOf(namespace, name, container, true))],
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
    text: 'Replicas can be spread only across zones that have schedulable nodes.',
    source: 'Node label topology.kubernetes.io/zone',
  },
  find({ world, replicas, database }) {
    const nodes = world.observed.nodes.filter((node) => unusable(node) === null);
    const zones = new Set(nodes.map(({ metadata }) => metadata.labels?.[ZONE_LABEL]));
    const [zone] = zones;
    if (!world.sees('nodes') || nodes.length < 2 || replicas < 2 || database === null) return null;
    if (zones.size !== 1 || zone === undefined) return null;
    return {
      says: reason(
        'ClusterHasOneZone',
        { nodes: nodes.length, zone },
        (p) => `all ${p.nodes} schedulable nodes are in zone ${p.zone}; a zone outage takes down every replica`,
      ),
    };
  },
});

export const volumeOnNode = check({
  id: 'volume-on-node',
  severity: 'note',
  summary: 'A volume is local to one node',
  rule: {
    text: 'A local volume is lost with its node. The replica can start elsewhere only on a new, empty volume.',
    source: 'PersistentVolume spec.nodeAffinity',
  },
  find({ set, world, database }) {
    if (database === null) return null;
    const facts = setFacts(set, world);
    const isLocal = (volume: string | undefined): boolean =>
      (world.volume(volume)?.spec.nodeAffinity?.required?.nodeSelectorTerms ?? []).some(({ matchExpressions = [] }) =>
        matchExpressions.some(({ key, values = [] }) => key === 'kubernetes.io/hostname' && values.length === 1),
      );
    const pods = facts.members
      .map(({ name }) => name)
      .filter((name) => claimsOfMember(facts, name, world).some(({ spec }) => isLocal(spec.volumeName)));
    if (pods.length === 0) return null;
    return {
      says: reason(
        'LocalVolume',
        { pods },
        (p) => `the data of ${listed(p.pods)} is on local volumes; losing a node loses that copy`,
      ),
    };
  },
});

export const claimsDiffer = check({
  id: 'claims-differ',
  severity: 'risk',
  summary: "The members' claims differ in size",
  rule: {
    text: 'Claims are expanded individually, and a new claim gets the size in the template. Every replica needs room for the same data.',
    source: 'PersistentVolumeClaim spec.resources.requests.storage',
  },
  find({ set, world, database, namespace }) {
    if (!database?.hasLeader) return null;
    const { members } = setFacts(set, world);
    for (const template of set.spec.volumeClaimTemplates ?? []) {
      const claims = members
        .flatMap(({ name }) => world.claim(namespace, `${template.metadata.name}-${name}`) ?? [])
        .map(({ metadata, spec }) => ({
          name: metadata.name ?? '',
          size: String(spec.resources?.requests?.storage ?? 0),
        }));
      const [largest] = claims.toSorted((a, b) => quantityValue(b.size) - quantityValue(a.size));
      const smaller = claims.filter(({ size }) => quantityValue(size) < quantityValue(largest!.size));
      if (largest === undefined || smaller.length === 0) continue;
      return {
        says: reason(
          'ClaimSizesDiffer',
          { largest, smaller },
          (p) =>
            `claim ${p.largest.name} requests ${p.largest.size}, but ${listed(p.smaller.map(({ name, size }) => `${name} requests ${size}`))}; the smaller volumes fill up first`,
        ),
        ways: [
          expansionFix(
            smaller.flatMap(({ name }) => world.claim(namespace, name) ?? []),
            largest.size,
            world,
          ),
        ],
      };
    }
    return null;
  },
});

export const noNodeToReturnTo = check({
  id: 'no-node-to-return-to',
  severity: 'risk',
  summary: 'A pod runs on a cordoned node, and no other node can use its volume',
  rule: {
    text: 'A cordoned node keeps its running pods but accepts no new ones, not even the replacement of a pod whose volume is there.',
    source: 'Node spec.unschedulable, PersistentVolume spec.nodeAffinity',
  },
  find({ set, world }) {
    const facts = setFacts(set, world);
    for (const { name, pod } of facts.members) {
      const node = world.node(pod?.spec.nodeName);
      if (node === undefined || !isCordoned(node)) continue;
      const volumes = claimsOfMember(facts, name, world).flatMap(({ spec }) => world.volume(spec.volumeName) ?? []);
      if (!volumes.some((volume) => nodesOfVolume(volume, world).every((each) => unusable(each) !== null))) continue;
      return {
        says: reason(
          'NoNodeForReplacement',
          { pod: name, node: node.metadata.name },
          (p) =>
            `${p.pod} runs on cordoned node ${p.node}, and no other node can use its volume; after an update or eviction it stays Pending`,
        ),
        ways: [fix('uncordon the node', kubectl(undefined, 'uncordon', node.metadata.name ?? ''))],
      };
    }
    return null;
  },
});
