import { shell } from '../../shell/script.ts';
import type { SortOrder } from '../../upgrade-driver.ts';
import { inEachDatabase, SCHEMAS_SQL } from '../backup.ts';
import reindexSql from './reindex.sql?raw' with { type: 'text' };
import sortedIndexesSql from './sorted-indexes.sql?raw' with { type: 'text' };
import USER from './user.sh?raw' with { type: 'text' };

export const REINDEX_SQL: string = SCHEMAS_SQL + sortedIndexesSql + reindexSql;
/** Prints "c" if an index depends on the C library, and "i" if one depends on ICU. */
export const PROVIDERS_SQL = `${sortedIndexesSql}select unnest(:'providers'::text[]) where :'indexes' <> '{}';`;

const LIBRARIES = [
  { provider: 'c', name: 'C library', pattern: /^(glibc \S+|musl)/m },
  { provider: 'i', name: 'ICU', pattern: /^libicuuc\S+/m },
] as const;

/**
 * Returns the reason why two images may sort text differently. `before` and `after` are the output of `libraries` in
 * user.sh, and `providers` are the libraries that the indexes depend on.
 */
export function whyOtherOrder(providers: readonly string[], before: string, after: string): string | undefined {
  for (const { name, pattern } of LIBRARIES.filter(({ provider }) => providers.includes(provider))) {
    const [has, gets] = [before, after].map((text) => pattern.exec(text)?.[0]);
    if (has === undefined || has !== gets)
      return `its ${name} is ${gets ?? 'unknown'}, and the present one is ${has ?? 'unknown'}`;
  }
  return undefined;
}

export const sortOrder: SortOrder = {
  providers: inEachDatabase(PROVIDERS_SQL),
  libraries: (major) => shell([USER, 'libraries'], major),
  whyOther: whyOtherOrder,
  reindex: inEachDatabase(`set lock_timeout = 0;\n${REINDEX_SQL}`),
};
