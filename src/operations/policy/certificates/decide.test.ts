import { expect, it } from 'vitest';
import { ago } from '../../base/testing/objects.ts';
import { decide } from '../decide.ts';
import { withAnswers } from '../status.ts';
import { KINDS, snapshotOf } from '../testing/scene.ts';

const RENEWED = { serial: 'B', isValid: true, hasKey: true };
const MEMBERS = ['web-0', 'web-1', 'web-2'];

/** All members present A, and their Secret has B. A renewal in `stored` has been reloaded for a minute. */
function scene({
  renewed = {},
  stored,
  restart = true,
  certificate = { serial: 'A', renewed: { ...RENEWED, ...renewed } },
  ...more
} = {}) {
  const renewals = stored && MEMBERS.map((member) => ({ member, serial: 'B', since: ago(60), ...stored }));
  const { data, now, ...objects } = snapshotOf({ profile: { ...KINDS.replicated, name: 'postgresql' }, ...more });
  const members = data.members.map((each) => ({ ...each, certificate: certificate ?? undefined }));
  const snapshot = { ...objects, status: { renewals }, spec: { ...objects.spec, certificates: { restart } } };
  return withAnswers(snapshot, { ...data, members }, now);
}
function outcome(options) {
  const { reload = [], remove, phase, why } = decide(scene(options));
  return remove ? `restart ${remove.member}` : reload.length > 0 ? `reload ${reload}` : `${phase} ${why.reason}`;
}

it('reloads first, and then restarts a follower with the permit', () => {
  expect(outcome({})).toBe(`reload ${MEMBERS}`);
  const { remove, permit, renewals } = decide(scene({ stored: {} }));
  expect([remove.member, permit.uid, renewals[2].restartedPod]).toEqual(['web-2', remove.uid, remove.uid]);
});

it('gives a further renewal its own reload', () => {
  expect(outcome({ stored: { serial: 'earlier' } })).toBe(`reload ${MEMBERS}`);
});

it.each([
  ['RenewedCertificateNotValid', { renewed: { isValid: false } }],
  ['RenewedKeyMismatch', { renewed: { hasKey: false } }],
  ['CertificateUnread', { stored: {}, certificate: null }],
  ['CertificateNeedsRestart', { stored: {}, restart: false }],
  ['RestartKeptCertificate', { stored: { restartedPod: 'former' } }],
  ['CertificateRestartHeld', { stored: {}, reports: { 1: { silent: 'timed out' } } }],
])('holds with %s', (code, options) => expect(outcome(options)).toBe(`Held ${code}`));

it('ends only when the certificate is seen on the wire', () => {
  const { status, changes } = scene({ stored: {}, certificate: { serial: 'B' } });
  expect([status.renewals, changes.map(({ reason }) => reason)]).toEqual([
    undefined,
    Array(3).fill('CertificateServed'),
  ]);
});
