// The two pieces that join the log of a database to that of its promoted standby. No server is running for either.

import { Readable } from 'node:stream';
import type { Context } from '../../base/context.ts';
import type { Piece } from '../../databases/log/method.ts';
import { endOf, type LogSpan } from '../../databases/log/span.ts';
import type { Backup } from '../format.ts';
import { completePieces, pieceName } from '../log-pieces.ts';
import { logSourceOf } from '../log-source.ts';
import { loaderOf, locationsOf } from '../restore/load.ts';
import type { DatabaseRun } from '../restore/run.ts';
import type { Recovered } from '../restore/state.ts';
import { openDestination } from '../source.ts';
import type { StoredBackup } from '../stored.ts';
import { type FileSource, streamSource, writeBackup } from '../write.ts';
import type { Position } from './record.ts';
import type { Site } from './session.ts';

interface Derived {
  /** The entry whose manifests and description it has. */
  readonly like: StoredBackup;
  readonly uid: string;
  readonly span: LogSpan;
  readonly content: FileSource;
  /** Called once the content is stored. */
  more(): Promise<Partial<Backup['status']>>;
}

async function writeDerived(context: Context, { store, keyFile }: Site, piece: Derived): Promise<Backup> {
  const { like, uid, span: log, content } = piece;
  const { metadata, spec: own, status, ...head } = like.backup;
  const { compression: _, encryption: _age, keyIds: _keys, owner: _owner, cluster: _cluster, ...spec } = own;
  const { version, format, claimSizes } = status;
  const name = pieceName({ statefulSet: spec.statefulSet, uid }, log, context.random);
  const quiet = { ...context, report: () => {} };
  return writeBackup(quiet, await openDestination({ store, keyFile }), name, async (write) => {
    const { file: _file, ...written } = await write('data', content);
    const position = log.cursors === undefined ? log.to : null;
    const described = { holdsUntil: log.time, position, log, version, format, ...(claimSizes && { claimSizes }) };
    const backup = {
      ...head,
      metadata: { name, namespace: metadata.namespace },
      spec: { ...spec, uid },
      status: { ...described, ...written, ...(await piece.more()) },
    };
    return { backup, manifests: like.manifests };
  });
}

/**
 * Ships the log that a stopped database has written since the piece `previous`. The loader of `run` has its volumes.
 * Rejects unless the database has shut down cleanly, and all of that log can be replayed.
 */
export async function shipFinalPiece(run: DatabaseRun, site: Site, previous: StoredBackup): Promise<Backup> {
  const { context, stored, target } = run;
  const loader = loaderOf(run);
  const locations = locationsOf(run);
  const volumes = {
    ...logSourceOf(loader),
    text: (command: readonly string[]) => loader.text(command, locations),
    json: (command: readonly string[]) => loader.json(command, locations),
    backup: () => stored.data(),
    feed: async (command: readonly string[], input: AsyncIterable<Buffer>) =>
      void (await loader.run(command, locations, { input })),
  };
  const { span, content, finish }: Piece = await target.commands.log!.finalPiece!(volumes, previous.backup.status.log!);
  return writeDerived(context, site, {
    like: previous,
    uid: previous.backup.spec.uid ?? '',
    span,
    content:
      'command' in content
        ? { member: loader, ...content, values: { ...locations, ...content.values } }
        : streamSource(content),
    async more() {
      const [reason] = (await finish()).reasons;
      if (reason !== undefined) throw new Error(`a replay would not give the same data: ${reason}`);
      return {};
    },
  });
}

/**
 * Begins the log of a promoted standby with an empty piece at the place where it took over. Its log is shipped from there,
 * even before its first backup, so that the former leader's volumes can follow it without a copy.
 */
export async function openLog(
  { context, stored, pieces }: Omit<DatabaseRun, 'journal'>,
  site: Site,
  { by, position, recovered }: { readonly by: string; readonly position: Position; readonly recovered: Recovered },
): Promise<void> {
  const { spec, status } = stored.backup;
  if ((await completePieces(site.store, { statefulSet: spec.statefulSet, uid: by })).length > 0) return;
  const to = recovered.position ?? position.span.to;
  await writeDerived(context, site, {
    like: { ...(pieces.at(-1) ?? stored), manifests: stored.manifests },
    uid: by,
    span: endOf({ ...position.span, to, marked: to }, position.own),
    content: streamSource(Readable.from([])),
    // A log run reads from its base where the data is, and whether Secrets are saved.
    more: async () => ({ opensLog: true, ...(status.inventory && { inventory: status.inventory }) }),
  });
}
