import { revisionOf } from '../at-rest.ts';
import type { CheckerDefinition } from '../checker.ts';
import { isMember, isReady, partitionOf, podKey } from '../facts.ts';
import { POLICY_KEY, SET_KEY, Stops } from './stops.ts';

const MINUTE_MS = 60_000;

export const D6: CheckerDefinition = {
  id: 'D6',
  title: 'no image is started on a data format that it may be unable to read',
  create(context) {
    const { database } = context.world;
    if (!database?.dialect.reportsFormat) return {};
    const stops = new Stops(context, database, () => {});
    return {
      on(entry) {
        stops.on(entry);
        if (entry.kind !== 'data' || entry.what !== 'incompatible format') return;
        if (!stops.wasLetGo(entry.detail.split(' ')[0]!, 10 * MINUTE_MS)) context.violated(entry.detail);
      },
    };
  },
};

export const D7: CheckerDefinition = {
  id: 'D7',
  title: 'a broken member can always be replaced with an image that reads its data',
  create(context) {
    const { database } = context.world;
    if (!database) return {};
    const brokenSinceMs = new Map<string, number>();
    return {
      on(entry) {
        if (entry.kind === 'exited' || entry.kind === 'started') {
          const name = entry.container.pod.split('/').at(-1)!;
          if (entry.kind === 'started') brokenSinceMs.delete(name);
          else brokenSinceMs.set(name, entry.atMs);
        }
        if (entry.kind !== 'answered' || entry.call.program !== 'administrator') return;
        const { call, answer } = entry;
        const requestsStop = call.verb === 'delete' || call.subresource === 'eviction';
        if (call.target.resource !== 'pods' || !requestsStop || !database.isMember(call.name)) return;
        context.evaluated();
        const since = brokenSinceMs.get(call.name) ?? Number.POSITIVE_INFINITY;
        const replicas = context.history.now(SET_KEY)?.spec.replicas ?? 0;
        // Skip a pod that is still Ready in the API. While the node controller is down, nothing detects a lost node, so
        // its member stays Ready although it does not respond.
        const pod = context.history.now(podKey('default', call.name));
        if (pod !== null && isReady(pod)) return;
        // Skip the check if the image in the pod template is too old to read the data, as can happen after a rollback.
        // Refusing to replace the pod is then correct (invariant D6).
        const version = Number(context.history.now(SET_KEY)?.spec.template.spec.containers[0].image.split(':')[1]);
        if (database.dialect.reportsFormat && version < database.facts(database.leader ?? call.name).format) return;
        const isRefused = answer.code === 403 || answer.code === 429;
        if (isRefused && Number(call.name.split('-').at(-1)) < replicas && entry.atMs - since > 2 * MINUTE_MS)
          context.violated(`${call.name} is broken, but its replacement was refused`);
      },
    };
  },
};

export const D8: CheckerDefinition = {
  id: 'D8',
  title: 'every hold has a reason and a fix',
  create({ world, evaluated, violated }) {
    if (!world.database) return {};
    return {
      on(entry) {
        if (entry.kind !== 'write' || entry.event.key !== POLICY_KEY || entry.event.type === 'delete') return;
        const { phase, message = '', reason, subject, override = '', scaleUp } = entry.event.entry.value.status ?? {};
        if (phase !== 'Held') return;
        evaluated();
        const [, target = ''] = /^kubectl .*annotate .* perdure\.dev\/let-go=(\S+)$/.exec(override) ?? [];
        const overrides = [subject, scaleUp && (scaleUp.action?.name ?? 'setAside')].includes(target);
        if (reason === undefined || !overrides) violated(`held without a reason or an override: ${message}`);
      },
    };
  },
};

export const D9: CheckerDefinition = {
  id: 'D9',
  title: 'once the members are healthy, all of them are updated, with or without their policy',
  create({ world, history, evaluated, violated }) {
    if (!world.database) return {};
    return {
      settled() {
        const [set, policy] = [history.now(SET_KEY), history.now(POLICY_KEY)];
        if (set === null) return;
        evaluated();
        const { status, spec } = set;
        const members = [...history.all('core/pods').values()].filter((pod) => isMember(set, pod));
        const left = members.filter((pod) => revisionOf(pod) !== status.updateRevision);
        const policyMessage = policy === null ? 'there is no policy' : `its policy reports: ${policy.status?.message}`;
        if (left.length > 0 || members.length !== spec.replicas)
          violated(`${members.length - left.length} of ${spec.replicas} members are up to date, and ${policyMessage}`);
        if (policy !== null && (policy.status?.phase !== 'Settled' || policy.status.permit !== undefined))
          violated(`all members are up to date, but ${policyMessage}`);
        if (policy === null && partitionOf(set) !== 0)
          violated(`the policy was deleted, but the partition is still ${partitionOf(set)}`);
      },
    };
  },
};
