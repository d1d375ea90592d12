// The conventions of database images. Each database lists its families of images in its images.ts.
import type { Container } from '../base/observed.ts';
import type { Database, KnownImage } from './database.ts';
import { type ImageName, imageName } from './image-name.ts';

/** Images that share an entrypoint and a layout. */
export interface ImageFamily {
  /** Matches `REPOSITORY:TAG`, without the registry. */
  readonly images: RegExp;
  /** A variable that only this entrypoint reads. It identifies an image that has been renamed. */
  readonly variable?: string;
  /** Returns the defaults of one image, if they are known. */
  readonly defaults?: (image: ImageName) => KnownImage | undefined;
  readonly nonRoot?: true;
  readonly paths: Partial<Readonly<Record<PathKind, readonly string[]>>>;
  readonly atStart?: readonly StartStep[];
  readonly failover?: FailoverManager;
}

type PathKind =
  /** The directories that hold the data. */
  | 'volumes'
  /** The directories whose scripts seed a new database. */
  | 'initScripts'
  /** The names of the files which record that those scripts have run. */
  | 'markers'
  /** Configuration files that the server reads, but does not report. May be globs. */
  | 'config'
  /** The library that gives any user ID a passwd entry. May be globs. */
  | 'nssWrapper';

/** What an entrypoint does at every start. */
type StartStep =
  /** It sets up replication if, and only if, its variables ask for that. */
  | 'replicates-by-variables'
  /** It asks who leads, and follows that member, even if it was the leader before. */
  | 'joins-leader';

export interface FailoverManager {
  readonly name: string;
  /** Matches a process, image, command or variable name. */
  readonly sign: RegExp;
  /** Failover is automatic unless this variable has another value. */
  readonly automatic?: { readonly variable: string; readonly value: string };
  /** Its own tables, which change when a server is restored or started. */
  readonly tables?: readonly string[];
}

/** What all of Bitnami's images have in common. They have the names of the official ones, but another layout. */
export const BITNAMI: ImageFamily = {
  images: /(^|\/)bitnami\w*\//,
  nonRoot: true,
  paths: { volumes: ['/bitnami'] },
  atStart: ['replicates-by-variables'],
};

/** The first match wins. */
export const familiesOf = (database: Database | null | undefined): readonly ImageFamily[] =>
  database?.families ?? [BITNAMI];

export function familyOf(database: Database | null | undefined, container: Container): ImageFamily | undefined {
  const { repository, tag } = imageName(container.image);
  return familiesOf(database).find(
    ({ images, variable }) =>
      images.test(`${repository}:${tag}`) || container.env?.some(({ name }) => name === variable),
  );
}

/** The paths of one kind in any of these families. Scripts try them all, because an image may have been renamed. */
export const pathsOf = (families: readonly ImageFamily[], kind: PathKind): readonly string[] => [
  ...new Set(families.flatMap(({ paths }) => paths[kind] ?? [])),
];

/** Bitnami stopped updating its free images in August 2025, and moved their tags to this repository. */
export const FROZEN_IMAGES = /(^|\/)bitnamilegacy\//;
