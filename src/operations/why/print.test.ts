import { describe, expect, it } from 'vitest';
import { changed, claim, healthy, NOW, pod, set, unready } from '../base/testing/objects.ts';
import { explainWithChecks } from '../check/findings.ts';
import { explain } from './explain.ts';
import { type Paint, PLAIN, printChain, wrapped } from './print.ts';
import { summary } from './summary.ts';
import { at } from './testing/cases.ts';
import { CLAIM_CASES } from './testing/other-cases.ts';

/** Without volumes, whose reclaim policy would be reported as a risk. */
const sound = () => ({ ...healthy(), volumes: [] });
const waiting = () =>
  explain(
    at('sts/web'),
    changed(sound(), { statefulSets: [set({ spec: { replicas: 4 } })], pods: [pod(2, unready(240))] }),
    NOW,
  );
const print = (chain = waiting(), options: object = {}) => printChain(chain, { width: 72, paint: PLAIN, ...options });

describe('printChain', () => {
  it('shows headline, chain, rules and fixes, within the width', () => {
    expect(print()).toMatchInlineSnapshot(`
      "StatefulSet shop/web: blocked at ordinal 2, 2 of 4 pods ready

        web-2 has not been Ready for 4m; web-3 is waiting to be created
          ← Pod web-2: container db has started but not been ready for 4m

      Background
        · A pod is Ready when all of its containers are running and their
          readiness probes succeed. [status.conditions (Ready)]
        · With OrderedReady, a StatefulSet creates, deletes and updates one
          pod at a time, and only while every lower ordinal is Running, Ready
          and available. [spec.podManagementPolicy]

      Fixes
        1. read the log [keeps data]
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

  it('points perdure commands at the same cluster', () => {
    const { subject, world } = CLAIM_CASES.find(({ name }) => name === 'a provisioner that Perdure does not serve')!;
    const text = print(explain(subject, world, NOW), { dataDir: " --data-dir '/my data'" });
    expect(text).toContain("$ perdure down --data-dir '/my data'\n");
    expect(text).toContain("$ perdure up --data-dir '/my data' --detach --alias-provisioner disk.example.com\n");
  });

  it('shows notes separately', () => {
    const chain = explain(at('sts/web'), changed(sound(), { claims: [claim(3)] }), NOW);
    expect(print(chain)).toMatchInlineSnapshot(`
      "StatefulSet shop/web: no blocker found, 3 of 3 pods ready, not tried as a client

      note: 1 claim is left over from a scale-down: data-web-3 (10Gi, 10d old)
        · Claims outlive their pods and their StatefulSet unless the retention
          policy is Delete. A member that comes back reuses its old claim,
          with the data that is on it.
          [spec.persistentVolumeClaimRetentionPolicy, KEP-1847]
        - list the claims [keeps data]
            $ perdure volumes -n shop
        - delete it if the data is no longer needed [loses data of pvc
          data-web-3]
            $ kubectl -n shop delete pvc data-web-3

      Examined: pods, persistent volume claims, events, services.
      Not checked: the data of web (not queried).
      "
    `);
  });

  it('shows the worst production risks and counts the rest', () => {
    const spec = { terminationGracePeriodSeconds: 30, containers: [{ name: 'db', image: 'postgres:17' }] };
    const sets = [set({ spec: { podManagementPolicy: 'Parallel', template: { spec } } })];
    const text = print(explainWithChecks(at('sts/web'), changed(healthy(), { statefulSets: sets }), NOW), {
      reach: ' --context prod',
    });
    expect(text.match(/^(warning|risk|note): /gm)).toEqual(['risk: ', 'risk: ', 'risk: ']);
    expect(text).toMatch(/\d more production risks:\n {2}\$ perdure check sts\/web -n shop --context prod\n/);
  });

  it('says when it found nothing, and what it could not read', () => {
    const chain = explain(at('sts/web'), { ...sound(), unseen: { nodes: 'forbidden' } }, NOW);
    expect(print(chain)).toMatchInlineSnapshot(`
      "StatefulSet shop/web: no blocker found, 3 of 3 pods ready, not tried as a client

        No problems found.

      Examined: pods, persistent volume claims, events, services.
      Not checked: the data of web (not queried).

      ! could not read nodes: forbidden. The explanation may be incomplete.
      "
    `);
  });

  it('prints kubectl commands with the context', () => {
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
      'sts/web: web-2 has not been Ready for 4m; web-3 is waiting to be created ← pod/web-2: container db has started but not been ready for 4m',
    );
    expect(summary(explain(at('sts/web'), sound(), NOW))).toBe(
      'sts/web: no blocker found, 3 of 3 pods ready, not tried as a client',
    );
  });

  it('never breaks a word that has to be copied', () => {
    expect(wrapped('see kubectl-command-that-is-long now', 12, '- ', '  ')).toBe(
      '- see\n  kubectl-command-that-is-long\n  now',
    );
  });
});

it('does not count colour codes towards the width', () => {
  const prefix = '\x1b[33m!\x1b[39m ';
  expect(wrapped('one two three', 9, prefix, '  ')).toBe(`${prefix}one two\n  three`);
});
