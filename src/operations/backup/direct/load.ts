// Sends stored files to a command without passing them through the API server.
import { type Context, failedTo } from '../../base/context.ts';
import { type Measured, mismatch } from '../../workload/transfer/receipt.ts';
import { CommandFailed } from '../../workload/transfer/transfer.ts';
import { storedName } from '../description.ts';
import type { StoredFile } from '../format.ts';
import { CorruptBackup, type StoredBackup } from '../stored.ts';
import { type Defer, isWorthAHelper, tryDirectly, whyNotDirect } from './choose.ts';
import { Helpers } from './helpers.ts';
import type { Agent } from './launch.ts';
import { connect, type Invocation } from './piped.ts';

/** `source` has the length and checksum before compression, if they were recorded. */
export interface Input {
  readonly of: StoredBackup;
  readonly file: Omit<StoredFile, 'source'> & { readonly source?: Measured | undefined };
}

const isEncrypted = ({ of }: Input): boolean => of.backup.spec.encryption !== undefined;
const nameOf = ({ of, file }: Input): string => storedName(of.backup, file.file);

const isLarge = ({ transfer }: Context, inputs: readonly Input[]): boolean =>
  inputs.length > 0 &&
  isWorthAHelper(
    transfer,
    inputs.reduce((sum, { file }) => sum + (file.source ?? file).bytes, 0),
  );

const obstacleTo = ({ transfer }: Context, inputs: readonly Input[]): string | undefined =>
  whyNotDirect(transfer, inputs[0]!.of.store, inputs.every(isEncrypted));

export const mayLoadDirectly = (context: Context, inputs: readonly Input[]): boolean =>
  isLarge(context, inputs) && obstacleTo(context, inputs) === undefined;

/** A command may reject damaged data before the end of the file, where its checksum is compared. @throws CorruptBackup */
async function checkRejected(context: Context, agent: Agent, inputs: readonly Input[]): Promise<void> {
  const index = inputs.findIndex(({ of, file }) => !of.verified.has(file.file));
  const input = inputs[index];
  if (input === undefined) return;
  context.report({ kind: 'waiting', reason: 'the data was rejected; checking whether the backup is damaged' });
  agent.showProgress(context, input.file.bytes);
  // Without a digest, the command's own error stands.
  const found = await agent.call('digest', { index, bytes: input.file.bytes }).catch(() => null);
  const wrong = found && mismatch(input.file, found);
  if (wrong) throw new CorruptBackup(input.of.address, `${nameOf(input)}: ${wrong}`);
}

async function prepare(context: Context, invocation: Invocation, inputs: readonly Input[], defer: Defer) {
  const helpers = new Helpers(context);
  defer(() => helpers.stop());
  const beside = await helpers.beside(invocation.member);
  const { agent } = beside;
  defer(() => agent.stop());
  const files = await inputs[0]!.of.store.remote!.open(
    inputs.map((each) => ({ name: each.of.name, file: nameOf(each) })),
  );
  defer(files.close);
  await agent
    .call('probe', { ...(await files.sign({ index: 0, offset: 0, bytes: 1 })), method: 'GET' })
    .catch(failedTo(context, 'a pod cannot read from the store'));
  const piped = await connect(context, beside, 'in', invocation);
  defer(piped.close);
  agent.handlers.signRange = files.sign;
  agent.handlers.unwrap = async ({ index, header }) =>
    inputs[index]!.of.keyOf(Buffer.from(header, 'hex')).toString('hex');
  agent.showProgress(
    context,
    inputs.reduce((sum, { file }) => sum + file.bytes, 0),
  );
  return () =>
    piped
      .run(async () => {
        for (const [index, input] of inputs.entries()) {
          const { of, file } = input;
          const form = { compression: of.backup.spec.compression, isEncrypted: isEncrypted(input) };
          const wrong = await agent.call('load', { ...file, ...form, index, source: file.source });
          if (wrong !== null) throw new CorruptBackup(of.address, `${nameOf(input)}: ${wrong}`);
          of.verified.add(file.file);
        }
        return agent.call('end', null);
      })
      .catch(async (error: Error) => {
        if (error instanceof CommandFailed && !/no space left/i.test(error.message))
          await checkRejected(context, agent, inputs);
        throw error;
      });
}

/**
 * Returns false, before the command has run, if the data should take the path through the API server.
 * @throws CorruptBackup, CommandFailed
 */
export async function loadDirectly(context: Context, invocation: Invocation, inputs: readonly Input[]) {
  if (!isLarge(context, inputs)) return false;
  const loaded = await tryDirectly(context, invocation.member.name, obstacleTo(context, inputs), (defer) =>
    prepare(context, invocation, inputs, defer),
  );
  return loaded !== null;
}
