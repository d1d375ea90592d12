import type { DataProfile } from '../profile.ts';
import { shell } from '../shell/script.ts';

/**
 * Archives the data directory of a running server. The log is append-only, so a copy taken during writes is consistent
 * as of an earlier time. Exit status 1 is accepted, because tar returns it if a file grew. The LEADER file is excluded,
 * so that ordinal 0 leads a restored set.
 */
const SAVE_LEDGER = `tar -cf - --exclude=./LEADER --exclude=./lost+found -C "\${LEDGER_DATA:-/var/lib/ledger-store}" . || [ $? = 1 ]`;
const SURVEY_LEDGER = `printf 'data\\tdata\\t%s\\n' "\${LEDGER_DATA:-/var/lib/ledger-store}"`;
/** The volume's root and its lost+found may belong to root, so their owners, modes and times are left alone. */
const LOAD_LEDGER = `tar -xf - --exclude=./lost+found --strip-components=1 -C "\${LEDGER_DATA:-/var/lib/ledger-store}" && sync`;
const READ_LEDGER = `exec node -e 'const at = "http://" + require("os").hostname() + ":8080/entries?from=";
(async () => { for (let from = 1, last = 1; from <= last; from += 1000) {
  const page = await (await fetch(at + from)).json();
  last = page.lastIndex;
  for (const entry of page.entries) console.log(entry);
} })()'`;

export const ledgerStore: DataProfile = {
  name: 'ledger-store',
  images: ['ledger-store'],
  unit: 'entries',
  votes: false,
  observe: [
    {
      http: { port: 8080, path: 'status' },
      facts: {
        role: { json: '.role' },
        term: { json: '.term' },
        received: { json: '.lastIndex' },
        applied: { json: '.lastIndex' },
        version: { json: '.version' },
        format: { json: '.format' },
      },
    },
  ],
  handOver: { http: { port: 8080, path: 'hand-over', post: { to: '{candidate}' } } },
  backup: {
    verbatim: true,
    survey: shell([SURVEY_LEDGER]),
    save: shell([SAVE_LEDGER]),
    load: shell([LOAD_LEDGER]),
    read: shell([READ_LEDGER]),
  },
};
