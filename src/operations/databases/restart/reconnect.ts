import { shortened } from '../../base/text.ts';
import { valuesIn } from './decide.ts';
import type { SideEffects } from './driver.ts';
import { unknownsIn } from './unknown.ts';

/** Judges what `RestartDriver.reconnect` printed in `follower`. A server checks a login only when a connection begins. */
export const judgeReconnect = (printed: string, follower: string): SideEffects => ({
  dangers: valuesIn(printed, 'rejected').map(
    (error) =>
      `${follower} replicates over an old connection, and could not log in again after a restart (${shortened(error)}). Repair its replication login first, unless its next start gets a working one`,
  ),
  notes: [],
  unknowns: unknownsIn(printed),
});
