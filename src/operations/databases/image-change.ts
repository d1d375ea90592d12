// Judges whether an image can start on the files that another has written. A DataPolicy and `perdure upgrade` both ask.

import { BITNAMI } from './conventions.ts';
import type { Database } from './database.ts';
import { knownImageOf } from './identify.ts';
import { imageName } from './image-name.ts';
import { DATABASES } from './index.ts';
import type { Release, UpgradeDriver } from './upgrade-driver.ts';

const databaseIn = (image: string): Database | undefined =>
  DATABASES.find(({ images }) => images.test(imageName(image).name));

/** A mirror may drop the publisher from the repository, but keeps the tag. */
function isBitnami(image: string): boolean {
  const { repository, tag } = imageName(image);
  return BITNAMI.images.test(repository) || /-debian-\d+-r\d+$/.test(tag);
}

/** Whether `image` is certain not to be `bitnami` or a copy of it. A private image of the same name may be one. */
function isOtherThan(bitnami: string, image: string): boolean {
  const database = databaseIn(image);
  const known = database && !isBitnami(image) && knownImageOf(database, { name: '', image, resources: {} }, '');
  return known ? known.exact || imageName(image).name !== imageName(bitnami).name : false;
}

/** Returns undefined if nothing is known against the change. An empty version is unknown. */
export function whyImageCannotTakeOver(
  { whyUnreadable }: UpgradeDriver,
  from: Release,
  to: Release,
): string | undefined {
  const [has, gets] = [databaseIn(from.image), databaseIn(to.image)];
  if (has && gets && has.name !== gets.name) return `${to.image} runs ${gets.name}, and the data is from ${has.name}`;
  const [bitnami, other] = isBitnami(from.image) ? [from.image, to.image] : [to.image, from.image];
  if (isBitnami(bitnami) && isOtherThan(bitnami, other))
    return `${other} has another entrypoint, user and layout of files than Bitnami's ${bitnami}`;
  return whyUnreadable?.(from, to);
}
