// Words that reveal a container's purpose in its name, command or settings, whichever database it belongs to.

export const BACKS_UP =
  /perdure\W+backup|pg_dump(all)?|pg_basebackup|wal-g|pgbackrest|barman|mysqldump|mariadb-dump|mariabackup|xtrabackup|mongodump|--rdb|bgsave|snapshot save|etcdutl|restic|kopia|velero|nodetool snapshot|_snapshot/i;
export const RESTORES = /pg_restore|restore|\bpsql\b[^|]*<|mongorestore/i;
/** Commands that store a backup outside the job's pod. */
export const UPLOADS =
  /\baws\b|\baz\b|s3|gsutil|gcloud|azcopy|rclone|restic|kopia|curl|scp|ssh|sftp|rsync|mc |wal-g|pgbackrest|barman|velero|bgsave|nodetool|gs:\/\/|\| *(psql|mysql|mongorestore)\b/i;

export const ELECTS_LEADER = /repmgr|sentinel|hand.?over|failover|(redis|valkey)-cluster|cluster-enabled/i;

export const REPLICATION = /replica(?!s\b)|slave|sentinel|standby|primary|basebackup|repmgr|server[-_]id/i;
/** Settings and commands that make a server take its data from another. A leader alone needs none of them. */
export const FOLLOWS =
  /replicaof|slaveof|basebackup|primary_conninfo|(?<!_)standby|(master|primary|source|replication)_(host|service)|replicate_from|replication_mode=(?!master|primary)|change\s+(master|replication)|repmgr|patroni|sentinel|relay[-_]log|(--|^)(super[-_])?read[-_]only|wsrep|group[-_]replication/im;
export const SIDECAR = /sentinel|exporter|metrics|backup|sidecar|proxy|sleep|tail -f/;
