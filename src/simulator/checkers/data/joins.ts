import type { CheckerDefinition } from '../checker.ts';
import { POLICY_KEY, SET_KEY } from './stops.ts';

export const D11: CheckerDefinition = {
  id: 'D11',
  title: 'a new member gets its vote once it has caught up, and not before',
  create({ world, history, evaluated, violated }) {
    const { database } = world;
    if (!database?.dialect.admits) return {};
    return {
      on(entry) {
        if (entry.kind !== 'data' || !entry.what.startsWith('promoted')) return;
        evaluated();
        if (entry.what === 'promoted early') violated(`${entry.detail} got its vote before it had caught up`);
      },
      settled() {
        const replicas = history.now(SET_KEY)?.spec.replicas;
        const { voters, learners } = database;
        if (history.now(POLICY_KEY) !== null && (voters.size !== replicas || learners.size > 0))
          violated(`${replicas} members have ${voters.size} votes and ${learners.size} learners`);
      },
    };
  },
};
