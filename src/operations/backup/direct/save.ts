// Stores a command's output without passing it through the API server.
import { createHash } from 'node:crypto';
import { type Context, failedTo } from '../../base/context.ts';
import type { Compression } from '../../workload/transfer/filters.ts';
import type { Member } from '../../workload/transfer/member.ts';
import { type Measured, mismatch } from '../../workload/transfer/receipt.ts';
import type { StoredFile } from '../format.ts';
import { type BackupStore, type Draft, fromStore } from '../stores/store.ts';
import { type Defer, isWorthAHelper, tryDirectly, whyNotDirect } from './choose.ts';
import { claimMounts, type Helpers } from './helpers.ts';
import type { Agent } from './launch.ts';
import { connect, type Invocation } from './piped.ts';

/** Shows that the pod may upload. The real first part replaces it. */
export const EMPTY_PART = { number: 1, offset: 0, bytes: 0, md5: createHash('md5').digest('hex') };

interface DirectDraft {
  readonly helpers: Helpers;
  readonly store: BackupStore;
  readonly name: string;
  readonly draft: Draft;
  readonly recipients: readonly Buffer[] | null;
  /** The backup's compression, which its first file decides. */
  compression(hasZstd: boolean): Compression | undefined;
}

type Source = Invocation & { readonly expectedBytes?: number | undefined };

/** If `isProved` is false, the file has yet to be read back. */
type Saved = Omit<StoredFile, 'file'> & { readonly isProved: boolean };

/** Estimates a command's output by the data on the member's claims. */
async function usedBytes(context: Context, member: Member): Promise<number> {
  const paths = (await claimMounts(context, member)).mounts.map(({ path }) => path);
  const lines = await member.text(['sh', '-c', 'du -sk /dev/null "$@" 2>/dev/null || :', 'sh', ...paths]);
  return lines.split('\n').reduce((sum, line) => sum + (Number.parseInt(line, 10) || 0) * 1024, 0);
}

/** Returns false if the pod may not read the file. */
async function readsBack(agent: Agent, { store, name }: DirectDraft, file: string, written: Measured) {
  const files = await store.remote!.open([{ name, file }]).catch(() => null);
  if (files === null) return false;
  agent.handlers.signRange = files.sign;
  // Sign once here, because the agent would retry a refusal to sign for minutes.
  const found = await files
    .sign({ index: 0, offset: 0, bytes: 1 })
    .then(() => agent.call('digest', { index: 0, bytes: written.bytes }))
    .catch(() => null);
  files.close();
  const wrong = found && mismatch(written, found);
  if (wrong) throw new Error(`the store does not hold ${file} as it was written: ${wrong}`);
  return found !== null;
}

async function prepare(context: Context, into: DirectDraft, file: string, source: Source, defer: Defer) {
  const beside = await into.helpers.beside(source.member);
  const { agent } = beside;
  defer(() => agent.stop());
  const upload = await into.draft.upload!(file, source.expectedBytes);
  defer(upload.close);
  await agent
    .call('probe', (await upload.probe?.()) ?? { ...(await upload.sign(EMPTY_PART)), method: 'PUT' })
    .catch(failedTo(context, 'a pod cannot write to the store'));
  const piped = await connect(context, beside, 'out', source);
  defer(piped.close);
  const compression = into.compression(agent.hasZstd);
  if (compression === 'zstd' && !agent.hasZstd) throw new Error("the mover's image has neither Node.js 22.15 nor zstd");
  const sending = { ...upload.parting, compression, recipients: into.recipients?.map((key) => key.toString('hex')) };
  const storeFailed = (error: Error): Promise<never> =>
    Promise.reject(error.message.startsWith('ENOSPC') ? error : fromStore(error));
  return async (): Promise<Saved> => {
    agent.handlers.signPart = upload.sign;
    agent.showProgress(context);
    const sent = await piped.run(() => agent.call('save', sending).catch(storeFailed));
    const isProved =
      (await upload.complete(sent.parts).catch(storeFailed)) ||
      (into.draft.digest === undefined && (await readsBack(agent, into, file, sent.stored)));
    return { ...sent.stored, source: sent.source, isProved };
  };
}

/** Returns null, before the command has run, if the data should take the path through the API server. */
export async function saveDirectly(context: Context, into: DirectDraft, file: string, source: Source) {
  const { member } = source;
  const obstacle = whyNotDirect(context.transfer, into.store, into.recipients !== null);
  const expectedBytes = source.expectedBytes ?? (obstacle ? 0 : await usedBytes(context, member).catch(() => 0));
  if (!isWorthAHelper(context.transfer, expectedBytes)) return null;
  return tryDirectly(context, member.name, obstacle, (defer) =>
    prepare(context, into, file, { ...source, expectedBytes }, defer),
  );
}
