import type { PlantedBug } from './bug.ts';

const POD_CLAIMS = 'src/node/volumes/pod-claims.ts';
const STATUS_WRITER = 'src/node/status-writer.ts';

export const NODE_AGENT_BUGS: readonly PlantedBug[] = [
  {
    id: 'confirmation-without-uid',
    title: 'a pod deletion is confirmed without a UID precondition',
    file: STATUS_WRITER,
    search: '{ gracePeriodSeconds: 0, preconditions: { uid: worker.uid } }',
    replace: '{ gracePeriodSeconds: 0 }',
    breaks: 'S16',
    note: 'needs a confirmation that is late or repeated, after the member was made again',
  },
  {
    id: 'ready-though-down',
    title: 'a pod stays ready while its container is down',
    file: 'src/node/status/conditions.ts',
    search: 'const unready = relevant.filter((status) => !status.ready).map((status) => status.name);',
    replace: 'const unready: string[] = [];',
    breaks: 'S6',
    note: 'needs a container that is not ready, or crashes',
  },
  {
    id: 'claim-in-deletion-mounted',
    title: 'a pod starts on a claim that is being deleted',
    file: POD_CLAIMS,
    search: "if (claim.metadata.deletionTimestamp !== undefined) throw failed(name, key, 'PVC is being deleted');",
    replace: '',
    breaks: 'S3',
    note: 'needs a claim deleted between scheduling and start',
  },
];
