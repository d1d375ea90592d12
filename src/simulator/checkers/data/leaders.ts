import type { KubeObject } from '../../../schema/object.ts';
import type { CheckerDefinition } from '../checker.ts';
import { isReady } from '../facts.ts';
import { JUDGED_WITHIN_MS, POLICY_KEY } from './stops.ts';

const ROLE = 'perdure.dev/role';

export const D4: CheckerDefinition = {
  id: 'D4',
  title:
    'a live leader is switched over only to a caught-up member, and not while another is being stopped; the policy never promotes after a failure',
  create({ world, clock, history, evaluated, violated }) {
    const { database } = world;
    if (!database) return {};
    return {
      on(entry) {
        if (entry.kind !== 'data' || entry.what !== 'switchover requested') return;
        evaluated();
        const [from = '', to = ''] = entry.detail.split(' to ');
        const behindMs = clock.monotonic() - (database.behindSinceMs(to) ?? Number.POSITIVE_INFINITY);
        if (behindMs > JUDGED_WITHIN_MS) violated(`${from} was asked to switch over to ${to}, which is lagging`);
        if (clock.monotonic() - (database.missedSinceMs ?? Number.POSITIVE_INFINITY) > JUDGED_WITHIN_MS)
          violated(`${to} was chosen for promotion after a failure`);
        const { member = from, uid, reason } = history.now(POLICY_KEY)?.status?.permit ?? {};
        const pod = history.now(`core/pods/default/${member}`);
        if (member !== from && reason !== 'LetGo' && pod !== null && pod.metadata.uid === uid && isReady(pod))
          violated(`${from} was asked to switch over while ${member} had the permit to stop`);
      },
    };
  },
};

export const D5: CheckerDefinition = {
  id: 'D5',
  title: 'at most one pod has the leader label, and a member in an older term never regains it',
  create({ world, history, evaluated, violated }) {
    const { database } = world;
    if (!database) return {};
    let last: { readonly name: string; readonly term: number } | null = null;
    const leads = (pod: KubeObject | undefined): boolean => pod?.metadata.labels?.[ROLE] === 'leader';
    return {
      on(entry) {
        if (entry.kind !== 'write' || !entry.event.key.startsWith('core/pods/') || entry.event.type === 'delete')
          return;
        const { previous, entry: written } = entry.event;
        if (!leads(written.value) || leads(previous?.value)) return;
        evaluated();
        const all = [...history.all('core/pods').values()].filter(leads).map(({ metadata }) => metadata.name);
        if (all.length > 1) violated(`${all.join(' and ')} are both labelled as the leader`);
        const { name = '' } = written.value.metadata;
        const term = database.ledTermOf(name);
        if (last !== null && last.name !== name && term < last.term)
          violated(
            `${name}, which led in term ${term}, is labelled as the leader after ${last.name} of term ${last.term}`,
          );
        last = { name, term };
      },
    };
  },
};
