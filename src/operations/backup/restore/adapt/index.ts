import type { Context } from '../../../base/context.ts';
import type { Choices, Target } from '../target.ts';
import type { Saved } from './draft.ts';
import { targetForService } from './for-service.ts';
import { targetForTest } from './for-test.ts';

/** @throws OperationError if no profile can restore the backup, or the copy could interfere with its source */
export const targetOf = (context: Context, stored: Saved, choices: Choices): Promise<Target> =>
  (choices.mode.servesClients ? targetForService : targetForTest)(context, stored, choices);
