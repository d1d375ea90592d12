// A new replica joins the ISR with its records in the page cache. If all brokers then lose power, Kafka may elect it, and
// the old replicas truncate what it has lost. So a broker syncs each write while it receives replicas.
import type { Client } from './client.ts';

const SETTING = 'log.flush.interval.messages';
/** Kafka reads this as 1, and keeps the spelling, which tells it from a setting of the user's. */
const OURS = '01';

/** The brokers that have the setting as their own dynamic one, with its value. */
async function settingsOf(client: Client): Promise<ReadonlyMap<number, string>> {
  const described = await client.run('configs', ['--describe', '--entity-type', 'brokers']);
  const settings = new Map<number, string>();
  for (const section of described.split(/^Dynamic configs for broker /m).slice(1)) {
    const [, value] = new RegExp(`DYNAMIC_BROKER_CONFIG:${SETTING}=(\\d+)`).exec(section) ?? [];
    if (value !== undefined) settings.set(Number.parseInt(section, 10), value);
  }
  return settings;
}

const alter = (client: Client, id: number, ...change: readonly string[]): Promise<string> =>
  client.run('configs', ['--alter', '--entity-type', 'brokers', '--entity-name', `${id}`, ...change]);

/** A broker with a value of the user's keeps that. */
export async function startSyncingWrites(client: Client, brokers: readonly number[]): Promise<void> {
  if (brokers.length === 0) return;
  const settings = await settingsOf(client);
  for (const id of new Set(brokers))
    if (!settings.has(id)) await alter(client, id, '--add-config', `${SETTING}=${OURS}`);
}

export async function stopSyncingWrites(client: Client): Promise<void> {
  for (const [id, value] of await settingsOf(client))
    if (value === OURS) await alter(client, id, '--delete-config', SETTING);
}
