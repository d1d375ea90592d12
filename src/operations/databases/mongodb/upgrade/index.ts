import type { Versions } from '../../database.ts';
import { PATIENT } from '../../upgrade-driver.ts';
import { compare, range } from '../../upgrade-paths.ts';
import { askAll, withRequest } from '../client.ts';

export const mongodbVersions: Versions = {
  majors: [6, 8],
  releases: {
    parts: 2,
    defersFormat: true,
    needsOwnFormat: true,
    stops: ['4.2', '4.4', ...range(5, 20, (major) => `${major}.0`)],
    versionedImages: /^mongo(db)?$/,
  },
  upgrade: {
    finalizer: {
      description: 'raise featureCompatibilityVersion',
      async run(session, series) {
        const { pod } =
          (await askAll(session)).find(({ state }) => state === 'PRIMARY' || state === 'STANDALONE') ?? {};
        const primary = session.members.find(({ name }) => name === pod);
        if (primary === undefined) throw new Error('no member is the primary');
        const command = { setFeatureCompatibilityVersion: series, ...(compare(series, '7') >= 0 && { confirm: true }) };
        await session.exec(primary, withRequest('commands', [{ command }]), PATIENT);
      },
    },
  },
};
