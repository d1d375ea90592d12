// A database's own backup covers one server. With another in the same pod, it is neither complete nor verifiable.
import type { Context } from '../../base/context.ts';
import type { Container } from '../../base/observed.ts';
import { isDataless, otherServers } from '../../databases/other-servers.ts';
import { hasTwoServers, processesOf, recognitionOf } from '../../members/recognize.ts';
import type { Survey } from '../../workload/survey.ts';
import type { Source } from '../source.ts';

/** How the name of such an omission begins. */
export const OTHER_SERVER = 'the server ';
const READ_MS = 60_000;

const writable = (container: Container): Container => ({
  ...container,
  volumeMounts: (container.volumeMounts ?? []).filter(({ readOnly }) => !readOnly),
});

export async function withOtherServers(
  context: Context,
  source: Source,
  main: Container,
  survey: Survey,
): Promise<Survey> {
  const { set, profile, leader } = source;
  const { containers, volumes = [] } = leader.pod.spec;
  const mountsClaim = ({ volumeMounts = [] }: Container): boolean =>
    volumeMounts.some(({ name }) => volumes.some((each) => each.name === name && each.persistentVolumeClaim));
  const unread: string[] = [];
  const shellLess: string[] = [];
  const read = async (container: Container): Promise<string> => {
    const printed = await processesOf(context, leader.pod, container, READ_MS);
    if (printed === null) unread.push(container.name);
    if (printed === '' && container !== main && mountsClaim(writable(container))) shellLess.push(container.name);
    return printed ?? '';
  };
  const found = new Set(otherServers(containers, main, profile.name));
  for (const each of containers.filter((other) => other.name !== main.name && mountsClaim(other) && !isDataless(other)))
    if (recognitionOf(await read(each), set, each)) found.add(each.name);
  const hasSecond = survey.others.length > 0 && hasTwoServers(await read(main));
  const names = [
    ...[...found].map((name) => `${OTHER_SERVER}in container ${name}`),
    ...(hasSecond ? [`${OTHER_SERVER}that also runs in container ${main.name}`] : []),
    ...unread.map((name) => `${OTHER_SERVER}that may run in container ${name} (its processes could not be read)`),
  ];
  const reason = `the backup is of one ${profile.name} server, in container ${main.name}. To choose another, see docs/profiles.md`;
  // Such a sidecar is usually an exporter or a log shipper, so the database's backup can still be verified.
  const unknown = shellLess
    .filter((name) => !found.has(name))
    .map((name) => ({
      name: `any data of container ${name}`,
      reason:
        'it can write to a claim, and has no shell to show whether it runs a server. If it only reads, make its mount read-only',
    }));
  return {
    ...survey,
    missing: [...names.map((name) => ({ name, reason })), ...unknown, ...survey.missing],
    altered: [...names, ...survey.altered],
  };
}
