import { describe, expect, it } from 'vitest';
import { Attempt } from './attempt.ts';
import { type HostFacts, whyNot } from './availability.ts';
import { FAULT_KINDS, validFault } from './validate.ts';

describe('validFault', () => {
  const target = { pods: ['db-0'] };

  it.for([
    { kind: 'partition', target, from: { zones: ['a'] }, direction: 'inbound' },
    { kind: 'kill', target, container: undefined },
    { kind: 'packet-loss', target, percent: 100 },
  ])('accepts %j', (fault) => expect(validFault(fault)).toBe(fault));

  it.for([
    null,
    { kind: 'constructor', target },
    { kind: 'kill' },
    { kind: 'kill', target: { pods: [] } },
    { kind: 'kill', target: { pods: ['a'], nodes: ['b'] } },
    { kind: 'kill', target, toString: 1 },
    { kind: 'power-off', target },
    { kind: 'partition', target, direction: 'up' },
    { kind: 'packet-loss', target, percent: '1; flush ruleset' },
    { kind: 'delay', target, delayMs: 0.5 },
    { kind: 'disk-slow', target, iops: 0 },
  ])('rejects %j', (fault) => expect(() => validFault(fault)).toThrow(expect.objectContaining({ code: 400 })));
});

describe('whyNot', () => {
  const ALL: HostFacts = {
    ...{ realPods: true, root: true, namespaces: true, withoutRules: null },
    ...{ loopDevices: true, taps: true, throttling: true },
  };
  const refused = (lack: Partial<HostFacts>) =>
    FAULT_KINDS.flatMap((kind) => {
      const reason = whyNot(kind, { ...ALL, ...lack });
      return reason === null ? [] : [`${kind} ${reason.code}`];
    });

  it('refuses only the faults that need what the host lacks', () => {
    expect(refused({})).toEqual([]);
    expect(refused({ taps: false, throttling: false })).toEqual(['disk-slow HostUnsupported', 'delay HostUnsupported']);
    expect(refused({ withoutRules: 'no nft' })).toEqual(
      ['power-off', 'partition', 'packet-loss'].map((kind) => `${kind} HostUnsupported`),
    );
    expect(refused({ realPods: false })).toHaveLength(FAULT_KINDS.length - 1);
  });

  it('names root, not the namespaces that an ordinary user cannot have', () => {
    expect(refused({ root: false, namespaces: false }).filter((line) => !line.endsWith('NeedsRoot'))).toEqual([]);
  });
});

it('undoes the newest step first, goes on after a failure, and retries only that step', async () => {
  const attempt = new Attempt('1', () => undefined);
  const ran: string[] = [];
  attempt.hold(['volume a']);
  for (const name of ['first', 'flaky', 'last'])
    attempt.onHeal(() => {
      if (ran.push(name) === 2) throw new Error(name);
    });
  await expect(attempt.undo()).rejects.toThrow('flaky');
  expect(attempt.held.size).toBe(1);
  await attempt.undo();
  expect([ran, attempt.held.size]).toEqual([['last', 'flaky', 'first', 'flaky'], 0]);
});
