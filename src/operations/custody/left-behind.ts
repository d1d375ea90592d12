// Reports the temporary objects that an operation could not delete.

import type { Messages } from '../base/context.ts';
import type { PersistentVolumeClaim } from '../base/observed.ts';
import type { Created } from './record.ts';

const WITH_DATA = ['persistentvolumeclaims', 'volumesnapshots', 'secrets'];

export function reportLeftBehind(context: Messages, { target, name }: Created, { message }: Error): void {
  const text = `${target.resource}/${name} may be left behind: ${message}`;
  if (WITH_DATA.includes(target.resource)) context.harm('exposed-data', text);
  else context.warn('left-behind', text);
}

export const reportRetained = (context: Messages, { spec: { volumeName } }: PersistentVolumeClaim): void =>
  context.harm(
    'exposed-data',
    `PersistentVolume ${volumeName} may keep a temporary copy of the data, because its reclaim policy could not be changed. To delete it: kubectl patch pv ${volumeName} -p '{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}'. To prevent this, run "perdure protect" on the workload`,
  );
