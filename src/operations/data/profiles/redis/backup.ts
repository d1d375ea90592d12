import type { BackupProfile } from '../../backup-profile.ts';
import { shell } from '../../shell/script.ts';
import { LOGIN } from './login.ts';

export const redisBackup: BackupProfile = {
  save: shell([...LOGIN, 'cli --rdb -']),
  load: shell(['set -e; [ ! -e /data/dump.rdb ]; cat > /data/dump.rdb; sync']),
  read: shell([...LOGIN, 'cli --scan']),
};
