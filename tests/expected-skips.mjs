// The only tests that CI and `npm run verify` may skip. Any other skip fails the run.
// `test` matches the test's full name and `note` the reason that it gave. Without either, the entry is for the whole file.
import { existsSync } from 'node:fs';
import zlib from 'node:zlib';

const { env } = process;
const skip = (file, why, more) => ({ file: `${file}.test.ts`, why, ...more });
const otherKind = (file, test) => skip(file, 'it does not apply to this case of the table', { test });
const withoutShared = (file, folder, test) =>
  skip(file, 'the recordings of upstream Kubernetes are not beside the checkout', {
    when: !existsSync(new URL(`../../shared/${folder}`, import.meta.url)),
    test,
  });

export const EXPECTED_SKIPS = [
  withoutShared('src/controllers/statefulset/revisions', 'transcripts/scenarios', /all recordings/),
  withoutShared('tests/e2e/database', 'golden'),
  withoutShared('tests/e2e/manifests', 'golden'),
  withoutShared('tests/e2e/recorded', 'golden'),

  otherKind('src/operations/changes/volumes/copy', /fails if the copy differs in/),
  otherKind('src/operations/members/contract', /is a valid DataProfile/),
  otherKind('tests/databases/mysql-dump', /^a dump of mysql .*(server's socket|a file system's own directories)/),
  otherKind('tests/databases/mysql-log', /^the binary log of mysql .*(versioned|innodb_strict_mode|at a marker)/),
  otherKind('tests/databases/rebuild', /-files > is finished by a second run/),
  otherKind('tests/databases/rotate-sentinel', /rewritten-files > is finished by a second run/),
  otherKind(
    'tests/databases/values',
    /has the checksum of an unchanged table|a collection is renamed|a hash field with an expiry/,
  ),
  otherKind('tests/operations/rotate', /a password that no one knows any more/),

  skip('src/operations/backup/compression', 'Node.js 20 cannot write zstd', {
    when: !('createZstdCompress' in zlib),
    test: /writes zstd/,
  }),
  skip('tests/backups/direct', 'it captures the traffic between real nodes', {
    when: !env.PERDURE_BED_STATE,
    test: /capture of the network/,
  }),
  skip('tests/charts/migrate', "it needs CloudNativePG's images", {
    when: !env.PERDURE_CNPG,
    test: /with CloudNativePG|regression database by dump/,
  }),
  skip('tests/charts/migrate', "it needs the database of PostgreSQL's regression suite", {
    when: !env.PERDURE_REGRESSION_SQL,
    test: /regression database/,
  }),
  skip('tests/databases/postgresql-log', "it needs PostgreSQL's source tree", {
    when: !env.PERDURE_PG_REGRESS,
    test: /regression suite/,
  }),
  skip('tests/databases/values', 'CI tries three databases, and verify the rest', {
    when: env.PERDURE_VALUES !== 'all',
    test: /^(?!(postgresql|redis|mariadb),)/,
  }),
  skip('tests/databases/values', 'it is a measurement', { test: /what checksums cost/ }),
  skip('tests/e2e/manual', 'another test runs these commands', {
    note: /^(needs a cluster that is not Perdure|needs real Kubernetes|takes minutes|needs a chart of the reader)/,
  }),
];
