// The troubles that are caused in the same way for every database.
import type { Stage } from '../stage.ts';
import type { Cause } from '../subject.ts';

export const PASSWORD = 'change-me';
/** A number that the writer never reaches, for a write that only one member acknowledges. */
export const SOLE = 1_000_000;
export const hasSole = (stage: Stage) => async () => (await stage.readAnywhere()).map(Number).includes(SOLE);

export const lines = (text: string) => text.split('\n').filter(Boolean);

/** Finds the only member that says that it leads. */
export const theOneThat = (leads: (stage: Stage, pod: string) => Promise<boolean>) => async (stage: Stage) => {
  const group = stage.subject.group ?? stage.members;
  const answers = await Promise.all(group.map((pod) => leads(stage, pod)));
  return answers.filter(Boolean).length === 1 ? group[answers.indexOf(true)] : undefined;
};

const EACH_FILE = 'find . -mindepth 1 -maxdepth 1 ! -name .old ! -name lost+found -exec';
export const WIPE = `${EACH_FILE} rm -rf {} +`;

/** Restarts a member on an empty volume, which `script` may fill. Returns the repair, which gives it the old files back. */
export async function swapVolume(stage: Stage, pod: string, script = '') {
  await stage.faults.restart(pod, `mkdir .old; ${EACH_FILE} mv -t .old {} +; ${script}`);
  return () => stage.faults.restart(pod, `${WIPE}; mv .old/* .; rm -r .old`);
}

export const hangingMember: Cause = async (stage, { replica }) => {
  await stage.faults.pause(replica);
  return {};
};

/** `script` mends what the full disk has left on the volume of a server that crashed. */
export const fullDiskMendedBy =
  (script: string): Cause =>
  async (stage, { leader }) => {
    await stage.faults.fillDisk(leader);
    // A server that has crashed would otherwise wait for its back-off. So would one that failed to copy its data.
    async function repair() {
      const hasCrashed = async (name: string) => (await stage.pod(name)).status.containerStatuses[0].restartCount > 0;
      if (await hasCrashed(leader)) await stage.faults.restart(leader, script);
      const isStuck = async (name: string) => !(await stage.isReady(name)) && hasCrashed(name);
      for (const name of stage.members)
        if (name !== leader && (await isStuck(name).catch(() => false))) await stage.faults.restart(name);
    }
    return { member: leader, writes: 'unreliable', repair };
  };

export const fullDisk = fullDiskMendedBy('');

/** Cuts each of three members off from the other two. */
export const splitAll: Cause = async (stage, { leader, replica, last }) => {
  await stage.faults.partition(leader, [replica, last]);
  await stage.faults.partition(replica, [last]);
  return { writes: 'refused', unreadable: true };
};

/** The text that some writers store with each number, so that the write can be found in binary files. */
export const markOf = (n: number) => `<write ${n}>`;
