import type { Exits, Task } from './page.ts';

const EXITS: Exits = {
  0: 'the change is complete, or nothing was left to do; or the plan was only printed',
  1: 'the change was refused, declined, failed or was interrupted',
  2: 'the change is complete, but has found lost data, a locked-out client or another harm',
};

export const CHANGES: Task = {
  heading: 'Change a running database',
  pages: {
    upgrade: {
      summary: 'upgrade to a new image, after a rehearsal',
      flags: {
        Version: '--image --to-version --no-finalize --pgdata',
        'Backup and rehearsal': '--backup-to --key-file --no-backup --no-rehearsal',
      },
      examples: {
        'See the steps, the downtime and the risks': 'perdure upgrade sts/db --image postgres:17 --dry-run',
        'Back up, rehearse and upgrade': 'perdure upgrade sts/db --image postgres:17 --backup-to s3://backups/shop',
      },
      exits: EXITS,
    },
    resize: {
      summary: 'grow or shrink the volumes',
      flags: { Size: '--to --claim --keep-template --move' },
      examples: {
        'Resize the claims and their template': 'perdure resize sts/db --to 50Gi',
        'Grow by copying, if the class cannot expand': 'perdure resize sts/db --to 50Gi --claim data --move',
      },
      exits: EXITS,
    },
    move: {
      summary: 'move data to another StorageClass, zone or node',
      flags: { Destination: '--storage-class --zone --node', 'What to move': '--member --claim' },
      examples: {
        'Move every member to another class': 'perdure move sts/db --storage-class fast',
        'Move one member to a node, in a Job': 'perdure move sts/db --member 2 --node worker-7 --in-cluster',
      },
      exits: EXITS,
    },
    migrate: {
      summary: 'move a database to another chart or an operator',
      flags: {
        Destination: '--filename --to',
        'Backup and rehearsal': '--backup-to --key-file --no-backup --no-rehearsal --rehearse-only --new-backup',
      },
      examples: {
        'Rehearse the move to another chart':
          'helm template db ./chart -n shop | perdure migrate sts/db -n shop -f - --rehearse-only',
        'Move to a running, empty PostgreSQL': 'perdure migrate sts/db -n shop --to svc/pg-rw',
      },
      exits: { ...EXITS, 0: 'the migration, or the rehearsal alone, is complete; or the plan was only printed' },
    },
    recreate: {
      summary: 'change immutable fields, and keep the claims',
      flags: { Manifests: '--filename' },
      examples: {
        'See what would change': 'perdure recreate -f statefulset.yaml --dry-run',
        'Prepare for a helm upgrade': 'helm template db ./chart -n shop | perdure recreate -n shop -f -',
      },
      exits: EXITS,
    },
    rebuild: {
      summary: 'give a replica a new copy of the data',
      flags: { Volumes: '--claim' },
      examples: {
        'Copy the data from the leader again': 'perdure rebuild pod/db-2',
        'Even if it has data that the leader lacks': 'perdure rebuild pod/db-2 --accept replica-data',
      },
      exits: EXITS,
    },
    switchover: {
      summary: 'change the leader',
      flags: { 'New leader': '--to', 'Another cluster': '--to-context --to-kubeconfig --on-serving' },
      examples: {
        'Promote a follower that has caught up': 'perdure switchover sts/db',
        'Choose the new leader': 'perdure switchover sts/db --to db-1',
        'Cut over to the standby in another cluster': 'perdure switchover sts/db --context prod --to-context dr',
      },
      exits: EXITS,
    },
    rotate: {
      summary: 'change a password in the database and its Secret',
      flags: { Password: '--user --password-file --restart-clients --no-restart-clients --keep-old' },
      examples: {
        'Generate a new password for the administrator': 'perdure rotate sts/db',
        "Set an application's password, and restart its Deployments":
          'perdure rotate sts/db --user app --password-file new.txt',
      },
      exits: { ...EXITS, 0: 'the rotation is complete, or paused by --keep-old; or the plan was only printed' },
    },
  },
};
