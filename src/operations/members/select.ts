import { commandLine } from '../base/facts/settings.ts';
import type { Container, StatefulSet } from '../base/observed.ts';
import { databaseOf } from '../databases/identify.ts';
import { imageName } from '../databases/image-name.ts';
import { type DataProfile, PROFILE_ANNOTATION } from '../databases/profile.ts';
import { SIDECAR } from '../databases/vocabulary.ts';

const mountsClaim = ({ volumeMounts = [] }: Container, { spec }: StatefulSet): boolean =>
  volumeMounts.some(({ name }) => spec.volumeClaimTemplates?.some(({ metadata }) => metadata.name === name));

const serves = ({ ports = [], readinessProbe }: Container): boolean => ports.length > 0 || readinessProbe !== undefined;

/** Whether another container of the same image is evidently the server. A helper may have claims that the server lacks. */
const isHelper = (container: Container, containers: readonly Container[]): boolean =>
  !serves(container) &&
  containers.some(
    (other) => other.image === container.image && serves(other) && !SIDECAR.test(`${other.name} ${commandLine(other)}`),
  );

/**
 * Sorts containers so that the one most likely to run the database comes first. The image alone does not tell, because
 * a sidecar often uses the database's image for its client tools.
 */
function ranked(containers: readonly Container[], set: StatefulSet): readonly Container[] {
  const rank = (container: Container): number =>
    (isHelper(container, containers) ? 8 : 0) +
    (mountsClaim(container, set) ? 0 : 4) +
    (SIDECAR.test(container.name) ? 2 : 0) +
    (SIDECAR.test(commandLine(container)) ? 1 : 0);
  return containers.toSorted((a, b) => rank(a) - rank(b));
}

const hasImage = ({ images }: DataProfile, { image }: Container): boolean => images.includes(imageName(image).name);

/** The database container of a StatefulSet, or of one of its pods. */
export function containerFor(
  set: StatefulSet,
  profile: DataProfile | undefined,
  containers: readonly Container[] = set.spec.template.spec.containers,
): Container | undefined {
  const named = profile?.connection?.container;
  if (named !== undefined) return containers.find(({ name }) => name === named);
  const database = databaseOf(set)?.container.name;
  const candidates = ranked(containers, set);
  return (
    candidates.find((container) => profile !== undefined && hasImage(profile, container)) ??
    candidates.find(({ name }) => name === database) ??
    candidates[0]
  );
}

/**
 * Chooses a StatefulSet's profile from its annotation, or else from a container's image. `containerName` says which
 * container to look at. By default, it looks at the containers that mount the set's claims, to avoid matching a
 * sidecar. If no container qualifies, it looks at all of them.
 */
export function profileFor(
  set: StatefulSet,
  profiles: readonly DataProfile[],
  containerName?: string,
): DataProfile | undefined {
  const named = set.metadata.annotations?.[PROFILE_ANNOTATION];
  if (named !== undefined) return profiles.find(({ name }) => name === named);
  const all = set.spec.template.spec.containers;
  const chosen = all.filter((each) =>
    containerName === undefined ? mountsClaim(each, set) : each.name === containerName,
  );
  const candidates = chosen.length > 0 ? chosen : all;
  return profiles.find((profile) => {
    const container = ranked(candidates, set).find((each) => hasImage(profile, each));
    return container !== undefined && (profile.matches?.(container, set) ?? true);
  });
}
