import { expect, it } from 'vitest';
import { DATA_CAUSES } from '../why/causes/data-problems.ts';
import { CAUSES, SUBJECT_CAUSES } from '../why/causes/index.ts';
import { CHECK_CATALOG } from './catalog.ts';
import { INFRASTRUCTURE_CAUSES, POINTER_CAUSES, TEMPLATE_CAUSES } from './findings.ts';

it('lists exactly the causes of `why` that `check` reports', () => {
  const reported = [...CAUSES, ...SUBJECT_CAUSES, ...DATA_CAUSES]
    .filter(({ id }) => !POINTER_CAUSES.has(id))
    .filter(({ kind }) => kind === 'StatefulSet' || kind === 'PodDisruptionBudget')
    .map(({ id }) => id);
  expect(new Set(CHECK_CATALOG.filter(({ from }) => from === 'why').map(({ id }) => id))).toEqual(
    new Set([...reported, ...TEMPLATE_CAUSES, ...INFRASTRUCTURE_CAUSES]),
  );
});

it('has each ID once', () => {
  expect(new Set(CHECK_CATALOG.map(({ id }) => id)).size).toBe(CHECK_CATALOG.length);
});
