import { describe, expect, it } from 'vitest';
import { changed, claim, healthy, NOW, pod, set, unready } from '../base/testing/objects.ts';
import { explainWithChecks } from '../check/findings.ts';
import { explain } from './explain.ts';
import { type Paint, PLAIN, printChain, wrapped } from './print.ts';
import { summary } from './summary.ts';
import { at } from './testing/cases.ts';
import { CLAIM_CASES } from './testing/other-cases.ts';

/** Volumes whose data goes with their claims are a risk of its own. */
const sound = () => ({ ...healthy(), volumes: [] });
const waiting = () =>
  explain(
    at('sts/web'),
    changed(sound(), { statefulSets: [set({ spec: { replicas: 4 } })], pods: [pod(2, unready(240))] }),
    NOW,
  );
const print = (chain = waiting(), options: object = {}) => printChain(chain, { width: 72, paint: PLAIN, ...options });

describe('why, printed', () => {
  it('shows headline, chain, rules and ways, within the width', () => {
    expect(print()).toMatchInlineSnapshot(`
      "StatefulSet shop/web: blocked at ordinal 2, 2 of 4 pods ready

        it waits at ordinal 2: web-2 has not been Ready for 4m; until it is,
        web-3 is not created
          ← Pod web-2: db runs and has not been ready for 4m

      Why it is so
        · A pod is Ready when all its containers run and their readiness
          probes succeed. [status.conditions (Ready)]
        · With OrderedReady a set creates, removes and updates one pod at a
          time, and only while every lower ordinal is running, Ready and
          available. [spec.podManagementPolicy]

      Ways out
        1. see what the application says [keeps data]
             $ kubectl -n shop logs web-2 -c db --tail=50
      "
    `);
    const commands = /^ +\$ /;
    expect(
      print()
        .split('\n')
        .filter((line) => line.length > 72 && !commands.test(line)),
    ).toEqual([]);
  });

  it('has commands of its own reach the cluster that is asked', () => {
    const { subject, world } = CLAIM_CASES.find(({ name }) => name === 'of a class whose provisioner nobody serves')!;
    const text = print(explain(subject, world, NOW), { dataDir: " --data-dir '/my data'" });
    expect(text).toContain("$ perdure down --data-dir '/my data'\n");
    expect(text).toContain("$ perdure up --data-dir '/my data' --detach --alias-provisioner disk.example.com\n");
  });

  it('shows what blocks nothing beside it', () => {
    const chain = explain(at('sts/web'), changed(sound(), { claims: [claim(3)] }), NOW);
    expect(print(chain)).toMatchInlineSnapshot(`
      "StatefulSet shop/web: nothing blocks it, 3 of 3 pods ready

      note: a claim of members it no longer has: data-web-3 (10Gi, 10d old)
        · Claims outlive their pods unless the retention policy says Delete.
          They cost what they hold, and a scale-up uses them again with their
          old data. [spec.persistentVolumeClaimRetentionPolicy, KEP-1847]
        - see them [keeps data]
            $ kubectl -n shop get pvc
        - delete what nobody needs any more [loses data of pvc data-web-3]
            $ kubectl -n shop delete pvc data-web-3
      "
    `);
  });

  it('tells the worst that production would not like, and where the rest is told', () => {
    const spec = { terminationGracePeriodSeconds: 30, containers: [{ name: 'db', image: 'postgres:17' }] };
    const sets = [set({ spec: { podManagementPolicy: 'Parallel', template: { spec } } })];
    const text = print(explainWithChecks(at('sts/web'), changed(healthy(), { statefulSets: sets }), NOW), {
      reach: ' --context prod',
    });
    expect(text.match(/^(warning|risk|note): .*/gm)).toEqual([
      'risk: no container has a readiness probe: a member counts as Ready as',
      "risk: PostgreSQL's data directory /var/lib/postgresql/data is not on a",
      'risk: nothing in the pod template configures replication; the 3',
    ]);
    expect(text).toContain('3 more risks for production:\n  $ perdure check sts/web -n shop --context prod\n');
  });

  it('says when there is nothing, and what could not be seen', () => {
    const chain = explain(at('sts/web'), { ...sound(), unseen: { nodes: 'not allowed to list them' } }, NOW);
    expect(print(chain)).toMatchInlineSnapshot(`
      "StatefulSet shop/web: nothing blocks it, 3 of 3 pods ready

        Nothing was found that blocks it, delays it, or puts its data at risk.

      ! could not look at nodes: not allowed to list them. Causes that lie
        there are missing here.
      "
    `);
  });

  it('writes commands as the user has to type them', () => {
    expect(print(waiting(), { kubectl: 'kubectl --context prod' })).toContain(
      '$ kubectl --context prod -n shop logs web-2 -c db',
    );
  });

  it('colours without changing a word', () => {
    const mark = (text: string): string => `\u0001${text}\u0002`;
    const paint: Paint = { bold: mark, dim: mark, good: mark, warn: mark, bad: mark };
    const coloured = print(waiting(), { paint });
    expect(coloured).toContain('[\u0001keeps data\u0002]');
    // biome-ignore lint/suspicious/noControlCharactersInRegex: the marks of the test
    expect(coloured.replace(/[\u0001\u0002]/g, '')).toBe(print());
  });

  it('fits on one line for events and timelines', () => {
    expect(summary(waiting())).toBe(
      'sts/web: it waits at ordinal 2: web-2 has not been Ready for 4m; until it is, web-3 is not created ← pod/web-2: db runs and has not been ready for 4m',
    );
    expect(summary(explain(at('sts/web'), sound(), NOW))).toBe('sts/web: nothing blocks it, 3 of 3 pods ready');
  });

  it('never breaks a word that has to be copied', () => {
    expect(wrapped('see kubectl-command-that-is-long now', 12, '- ', '  ')).toBe(
      '- see\n  kubectl-command-that-is-long\n  now',
    );
  });
});
