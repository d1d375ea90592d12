import type { Context } from '../operations/base/context.ts';
import type { Chain } from '../operations/base/finding.ts';
import { explain } from '../operations/explain.ts';
import { summary } from '../operations/why/index.ts';
import type { Database } from './database.ts';
import { whyPodsAreWeak } from './strength.ts';

export interface Cause {
  /** The chain of causes, on one line. */
  readonly summary: string;
  readonly chain: Chain;
}

/** Returns the problem that `perdure why` finds with the database, or undefined if there is none. */
export async function causeOf(context: Context, database: Database): Promise<Cause | undefined> {
  const weakest = database.setsWithProfile.find((set) => whyPodsAreWeak([set], database.pods.list()) !== undefined);
  const subject = `sts/${weakest?.metadata.name ?? database.name}`;
  const { client, clock, signal } = context;
  const chain = await explain({ subject, namespace: database.namespace }, { client, clock, signal }).catch(
    () => undefined,
  );
  return chain === undefined || chain.state === 'fine' ? undefined : { summary: summary(chain), chain };
}
