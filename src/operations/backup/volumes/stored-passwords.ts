// Some servers write a password to their own volume in plain text, above all the one with which they replicate.

import type { Context } from '../../base/context.ts';
import { listed } from '../../base/text.ts';
import { refuseUnlessAccepted } from '../../custody/risks.ts';
import { compact } from '../../databases/shell/script.ts';
import type { Member } from '../../workload/transfer/member.ts';
import SEARCH from './stored-passwords.sh?raw' with { type: 'text' };

/** Call it before files go to a store that does not encrypt. @throws OperationError if one below `directory` has a password */
export async function checkNoStoredPassword(
  context: Context,
  reader: Pick<Member, 'text'>,
  directory: string,
  owner: string,
  depth?: number,
): Promise<void> {
  const files = (
    await reader.text(['sh', '-c', compact(SEARCH), 'sh', 'passwords', directory, ...(depth ? [String(depth)] : [])])
  )
    .split('\n')
    .filter(Boolean);
  if (files.length > 0)
    refuseUnlessAccepted(
      context,
      'stored-passwords',
      `${owner} has a password in plain text in ${listed(files)}, and the backup is not encrypted. Encrypt it with --key-file`,
    );
}
