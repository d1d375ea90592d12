// Carries out one step of a scale-up's action.
import type { Client } from '../../../client/client.ts';
import { CONFIG_MAPS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { isStatus } from '../../../schema/status.ts';
import type { ConfigMap, StatefulSet } from '../../base/observed.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { joinSettingsName, type ScaleUpAction } from '../../base/scale-up.ts';
import type { Step } from '../../databases/driver.ts';
import { blockedBy } from '../../databases/scale-up-driver.ts';
import type { DatabaseClient } from '../database-client.ts';
import type { PolicyTarget } from '../reader.ts';
import { progress } from '../reasons.ts';
import { focusOn } from '../sets.ts';
import { namesWith, rosterOf } from './roster.ts';

export interface LeftClaims {
  readonly set: StatefulSet;
  readonly policy: string;
  readonly member: string;
  /** Identifies the action, so that a repeated call continues the first. */
  readonly since: string;
  /** Whether the database relies on the member now. It is asked before the first claim changes. */
  isCounted(): Promise<boolean>;
}

/**
 * Keeps a member's claims under other names, and stops its pod. Returns why that cannot be done, or null once it is
 * done or no longer needed. custody/left-claims.ts implements it.
 */
export type KeepClaims = (left: LeftClaims) => Promise<string | null>;

interface ScaleUpMeans {
  readonly client: Client;
  readonly database: DatabaseClient;
  readonly keepClaims?: KeepClaims | undefined;
}

const SETTINGS_LABEL = 'perdure.dev/join-settings';

/** The StatefulSet owns the ConfigMap, because a new StatefulSet of that name must be able to found a cluster. */
async function writeSettings(client: Client, set: StatefulSet, data: Readonly<Record<string, string>>): Promise<void> {
  const { namespace = '', name: owner = '', uid = '' } = set.metadata;
  const [target, name] = [{ ...CONFIG_MAPS, namespace }, joinSettingsName(owner)];
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: owner, uid }];
  const metadata = { name, labels: { [SETTINGS_LABEL]: 'true' }, ownerReferences };
  const live = await client.get<ConfigMap>(target, name).catch(nullIfMissing);
  if (live === null) await client.create(target, { apiVersion: 'v1', kind: 'ConfigMap', metadata, data } as KubeObject);
  else if (live.metadata.labels?.[SETTINGS_LABEL] === undefined)
    throw new Error(`ConfigMap ${name} already exists, and the policy did not create it. Rename it`);
  else if (Object.entries(data).some(([key, value]) => live.data?.[key] !== value))
    await client.patch(target, name, 'merge', { metadata, data });
}

async function stepOf(means: ScaleUpMeans, target: PolicyTarget, action: ScaleUpAction): Promise<Step> {
  const { client, database, keepClaims } = means;
  const { name, member = '', since, state } = action;
  const { facts, spec, status, profile, policy = facts.name } = focusOn(action.member, target.snapshot);
  const write = async (settings: Readonly<Record<string, string>> | undefined): Promise<Step | undefined> =>
    settings &&
    writeSettings(client, facts.set, settings).then(
      () => undefined,
      (error: Error) => {
        if (!isStatus(error, 'Forbidden')) throw error;
        return blockedBy(progress.JoinSettingsDenied({ name: joinSettingsName(facts.name) }));
      },
    );
  if (name === 'setAside') {
    // An empty member could otherwise start with the settings that once founded the cluster, and found another.
    const denied = await write(profile?.scaleUp?.settings?.idle);
    if (denied !== undefined) return denied;
    if (keepClaims === undefined) throw new Error('this controller cannot rename claims');
    const isCounted = (): Promise<boolean> => database.counts(target, member);
    const error = await keepClaims({ set: facts.set, policy, member, since, isCounted });
    return error === null ? { done: true } : blockedBy(progress.ClaimsNotSetAside({ member, error }));
  }
  const { settings, ...step } = await database.scaleUpStep(target, name, {
    member,
    ...(state !== undefined && { state }),
    newMembers: namesWith(rosterOf(status.scaleUp), 'Balancing'),
    bytesPerSecond: spec.scaleUp?.bytesPerSecond ?? 0,
    intervalSeconds: spec.observeMs / 1000,
  });
  return (await write(settings)) ?? step;
}

/** `target` must have the status in which `action` is stored. */
export const runScaleUpStep = (
  means: ScaleUpMeans,
  target: PolicyTarget,
  action: ScaleUpAction,
): Promise<Step | Error> =>
  stepOf(means, target, action).catch((error: unknown) => (error instanceof Error ? error : new Error(String(error))));
