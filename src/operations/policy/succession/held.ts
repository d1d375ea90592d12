import { parseTime } from '../../../base/time.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { STOPPING_ANNOTATION } from '../../base/standby.ts';

/** Whether an update would start a database again while it is being stopped, because it leads elsewhere from now on. */
export const restartsHeld = ({ metadata, spec }: KubeObject, next: KubeObject, now: number): boolean =>
  spec.replicas === 0 && next.spec.replicas !== 0 && parseTime(metadata.annotations?.[STOPPING_ANNOTATION]) > now;
