import type { ViewName, Views } from '../types.ts';
import { backupsView } from './backups.ts';
import { checksView } from './checks.ts';
import { stateOfSet, type ViewContext } from './context.ts';
import { historyView } from './history.ts';
import { logsView } from './logs.ts';
import { keepQuerying, membersView } from './members.ts';
import { rolloutView } from './rollout.ts';
import { setsView } from './sets.ts';
import { topologyView } from './topology.ts';
import { whyView } from './why.ts';

/** The functions that compute the views. Each function returns undefined while its data is loading. */
export const VIEWS: {
  readonly [Name in ViewName]: (query: Views[Name][0], context: ViewContext) => Views[Name][1] | undefined;
} = {
  sets: setsView,
  timeline(query, context) {
    const state = stateOfSet(query, context);
    const why = whyView({ kind: 'StatefulSet', namespace: query.namespace, name: query.name }, context);
    return why && { why, history: historyView(query, state, context), members: membersView(state, context) };
  },
  members: (query, context) => membersView(stateOfSet(query, context), context),
  member(query, context) {
    const state = stateOfSet(query, context);
    keepQuerying(state, context);
    return { history: historyView(query, state, context, query.member), logs: logsView(query, state, context) };
  },
  rollout: (query, context) =>
    context.cache.isComplete ? rolloutView(stateOfSet(query, context), context) : undefined,
  topology: (query, context) => (context.cache.isComplete ? topologyView(query, context) : undefined),
  why: ({ kind, namespace, name }, context) => whyView({ kind, namespace, name }, context),
  checks: checksView,
  backups: backupsView,
  frame: () => ({}),
};
