import { startOf } from '../../databases/log/span.ts';
import { MARKER_LIFETIME_MS, markerName } from '../retention/standby-markers.ts';
import { DESCRIPTION } from '../stores/store.ts';
import type { Position } from './record.ts';
import type { StoreSession } from './session.ts';

const RENEW_MS = 3_600_000;

/** Tells retention and the source that the standby needs the log from this position on. */
export async function keepLogFrom(session: StoreSession, statefulSet: string, { uid, span }: Position): Promise<void> {
  const { context, store, namespace, record } = session;
  const { marker: previous, token } = record;
  const time = context.clock.now();
  if (previous?.uid === uid && Math.abs(time - previous.time) < RENEW_MS) return;
  const marker = { uid, ...startOf(span), expiresAt: time + MARKER_LIFETIME_MS };
  const name = markerName({ namespace, statefulSet }, marker, token);
  await (await store.begin(name)).finish('# Perdure reads the name of this entry to keep the log for a standby.\n');
  await session.save({ marker: { name, time, uid } });
  await dropMarker(session, previous?.name);
}

/** A marker that cannot be deleted expires. */
export async function dropMarker({ store }: StoreSession, name: string | undefined): Promise<void> {
  if (name !== undefined) await store.remove(name, [DESCRIPTION]).catch(() => {});
}
