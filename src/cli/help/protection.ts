import type { Task } from './page.ts';

export const PROTECTION: Task = {
  heading: 'Protect and recover data',
  pages: {
    protect: {
      summary: 'set up safe rollouts and tested backups',
      flags: {
        Store:
          '--store --store-size --credentials-secret --identity --store-ca --key-file --encryption-secret --restic-image',
        Schedules: '--schedule --test-schedule --log-schedule --no-log --allow-movers --accept',
        Failover: '--failover --standbys --no-failover',
        Rollouts: '--gate-owned',
      },
      examples: {
        'Gate rollouts and drains, and back up to a bucket':
          'perdure protect sts/db -n shop --store s3://backups/shop --credentials-secret s3 --key-file ~/shop.key',
        'Fail over when a node of PostgreSQL is lost': 'perdure protect sts/db -n shop --failover',
        'See the plan first': 'perdure protect sts/db -n shop --store pvc:backups --dry-run',
        'Write the objects for Git': 'perdure protect sts/db -n shop --store pvc:backups -o yaml > protect.yaml',
      },
      exits: {
        0: 'each protection that it set up was seen to work; or the plan was only printed',
        1: 'a gate, failover or the first backup is not confirmed, the health or data of the database is in doubt, the plan was declined, or an error',
        2: 'the protection is set up, but a restore would lack data: the log is not shipped, or the backup is partial or a live copy',
      },
    },
    backup: {
      summary: 'take a backup now, or list the backups in a store',
      flags: {
        'What to save': '--selector --with-secrets --physical --volumes --snapshots --pre-hook --post-hook',
        'Point-in-time recovery': '--log --measure --no-measure',
        Store: '--key-file --compress --unless-since --take-over --as-of',
        'Evidence for restore tests': '--no-counts --value-checksums',
        Retention: '--keep --keep-for --keep-since --accept-change --owner --keep-unowned --prune-only --dry-run',
        'Running as a Job': '--in-cluster --credentials-from --yes',
      },
      examples: {
        'Back up to a directory': 'perdure backup sts/db ./backups -n shop',
        'Encrypt, and keep 30 days': 'perdure backup sts/db s3://backups/shop --key-file key.txt --keep-for 30d',
        'Ship the log since the last run': 'perdure backup sts/db s3://backups/shop --log',
        'List the backups and the recoverable times': 'perdure backup list s3://backups/shop',
      },
      exits: {
        0: 'the backup is in the store, but not tested yet; or the list, dry run or pruning is complete',
        1: 'the command was refused, failed or was interrupted',
        2: 'the backup is in the store, but lacks some data, or a restore will have nothing to compare it with',
      },
    },
    restore: {
      summary: 'restore a backup, or test that it restores',
      flags: {
        'Which backup': '--at --key-file --source-namespace --source-kind --history --as-of --no-log-manifests',
        'Where to restore': '--namespace --name --member --storage-class --size --volume-layout --source-is-gone',
        'Replacing the data of a workload': '--in-place --overwrite --no-safety-copy --old-secrets',
        'Tests and checks': '--test --test-in --query --database --measure --no-start --no-verify',
        'Recovering a lost cluster':
          '--protect --protect-store --credentials-secret --identity --store-ca --on-serving',
        'A standby in another cluster': '--standby --print-manifests',
        'Single files': '--path --to',
      },
      examples: {
        'Test the newest backup': 'perdure restore s3://backups/shop/db --test',
        'Restore a copy as it was at a point in time':
          'perdure restore s3://backups/shop/db -n copy --at 2026-01-15T12:30:00Z',
        'Replace the data, and keep the present volumes': 'perdure restore s3://backups/shop/db -n shop --in-place',
        'Recover in a new cluster, and resume the backups': 'perdure restore s3://backups/shop/db --protect',
        'Keep a standby in a second cluster': 'perdure restore s3://backups/shop/db --standby --context dr',
      },
      exits: {
        0: 'no check failed, and a test has verified the data',
        1: 'a check failed; the restore was refused, failed or was interrupted; or --protect is not confirmed to work',
        2: 'the data is restored, but differs, could not be checked or rejects a password; or a test has not verified it',
      },
    },
    volumes: {
      summary: 'list volumes; go back to kept ones, or delete them',
      examples: {
        'List the claims with their usage': 'perdure volumes -n shop',
        'List the volumes that operations have kept': 'perdure volumes kept -n shop',
      },
      exits: { 0: 'the subcommand succeeded', 1: 'it was refused, or an error' },
    },
    'volumes list': {
      examples: { 'Show how full every claim is': 'perdure volumes list -A' },
      exits: { 0: 'the claims were listed', 1: 'an error' },
    },
    'volumes kept': {
      examples: { 'List the kept volumes of a namespace': 'perdure volumes kept -n shop' },
      exits: { 0: 'the kept volumes were listed, or there are none', 1: 'an error' },
    },
    'volumes use': {
      examples: {
        'Go back to kept volumes': 'perdure volumes use NAME -n shop',
        'Go back without the writes since then': 'perdure volumes use NAME -n shop --accept later-writes',
      },
      exits: {
        0: 'the workload has those volumes again',
        1: 'the command was refused, failed or was interrupted',
        2: 'it has them, but a login or replication no longer works',
      },
    },
    'volumes release': {
      examples: { 'Delete kept volumes for good': 'perdure volumes release NAME -n shop' },
      exits: { 0: 'the volumes were deleted', 1: 'they may have the only copy of some data, or another error' },
    },
  },
};
