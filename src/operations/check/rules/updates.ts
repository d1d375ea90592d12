import { majorityOf } from '../../base/facts/quorum.ts';
import { waysToEndUpgrade } from '../../base/facts/unfinished-upgrade.ts';
import { risk } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';
import { imageName } from '../../databases/image-name.ts';
import { editSet, patchContainer, patchSet } from '../fixes.ts';
import { check } from '../rule.ts';
import type { Target } from '../target.ts';

export const imageMoves = check({
  id: 'image-moves',
  severity: 'note',
  summary: 'The image tag names a release series, not a release',
  rule: {
    text: 'A tag such as 17 is moved to each new release of that series. Pods that start at different times can run different releases. Pin one, and change it with perdure upgrade sts/NAME --image IMAGE.',
    source: 'spec.template.spec.containers[].image',
  },
  find(target) {
    const { database, main } = target;
    const { name, tag, digest } = imageName(main.image);
    const [series] = (database?.versionParts === 2 ? /^\d+(?=-[a-z]|$)/ : /^\d+(\.\d+)?(?=-[a-z]|$)/).exec(tag) ?? [];
    if (database === null || digest || series === undefined) return null;
    const image = `${main.image?.slice(0, -tag.length)}${series}.RELEASE${tag.slice(series.length)}`;
    return {
      says: reason(
        'FloatingSeriesTag',
        { image: `${name}:${tag}` },
        (p) => `${p.image} is a floating tag; a restarted pod may run a newer release than its peers`,
      ),
      ways: [patchContainer(target, main, 'pin the release that is running', { image })],
    };
  },
});

/** The version in the image's tag. NaN if there is none. */
const versionOf = ({ main }: Target): number => Number.parseFloat(imageName(main.image).tag);

export const argumentRemoved = check({
  id: 'argument-removed',
  severity: 'warning',
  summary: 'The server is started with an option that its version no longer has',
  rule: {
    text: 'A server exits at startup if it is given an unknown option.',
    source: 'MongoDB 4.2 release notes: removed MMAPv1 options',
  },
  predictsStartFailure: true,
  find(target) {
    const { database, main } = target;
    if (database?.removedOptions === undefined || !(versionOf(target) >= database.removedOptions.since)) return null;
    const words = [...(main.command ?? []), ...(main.args ?? [])];
    const options = database.removedOptions.options.filter((option) => words.includes(option));
    if (options.length === 0) return null;
    return {
      says: reason(
        'OptionRemoved',
        { database: database.name, version: imageName(main.image).tag, options },
        (p) => `${p.database} ${p.version} no longer supports ${listed(p.options)} and does not start`,
      ),
      ways: [editSet(target, `remove ${listed(options)}`)],
    };
  },
});

export const shellRemoved = check({
  id: 'shell-removed',
  severity: 'warning',
  summary: 'A probe runs a client that the image no longer has',
  rule: {
    text: 'Images of MongoDB 6.0 and later have mongosh instead of mongo.',
    source: 'MongoDB 6.0 release notes: legacy mongo shell removed',
  },
  predictsStartFailure: true,
  find(target) {
    const { database, main, image } = target;
    if (database?.removedClient === undefined || !(versionOf(target) >= database.removedClient.since)) return null;
    const { name: client, replacement } = database.removedClient;
    const runsClient = [main.livenessProbe, main.readinessProbe, main.startupProbe].some((probe) => {
      const words = (probe?.exec?.command ?? []).join(' ').split(/\s+/);
      // Skip a probe that mentions both the old client and its replacement, because such a script picks whichever
      // client exists.
      return words.includes(client) && !words.includes(replacement);
    });
    if (!runsClient) return null;
    return {
      says: reason(
        'ProbeClientRemoved',
        { database: database.name, version: imageName(main.image).tag, client },
        (p) =>
          `a probe runs ${p.client}, which the ${p.database} ${p.version} image does not have; the probe always fails`,
      ),
      caveat: image?.exact ? undefined : { kind: 'Image', name: main.image ?? '' },
      ways: [editSet(target, `run ${replacement} instead`)],
    };
  },
});

export const rolloutTooWide = check({
  id: 'rollout-too-wide',
  severity: 'risk',
  summary: 'maxUnavailable lets a rollout stop too many members at once',
  rule: {
    text: 'A rollout stops up to maxUnavailable pods at once, and it ignores PodDisruptionBudgets.',
    source: 'spec.updateStrategy.rollingUpdate.maxUnavailable',
  },
  find(target) {
    const { set, replicas, database } = target;
    const setting = set.spec.updateStrategy?.rollingUpdate?.maxUnavailable ?? 1;
    const unavailable =
      typeof setting === 'string' ? Math.floor((Number.parseInt(setting, 10) * replicas) / 100) : setting;
    if (database === null || replicas < 2 || unavailable < 2) return null;
    if (database.votes && replicas - unavailable >= majorityOf(replicas)) return null;
    return {
      says: reason(
        'MaxUnavailableTooHigh',
        { database: database.name, unavailable, replicas },
        (p) => `a rollout stops ${p.unavailable} of ${p.replicas} ${p.database} pods at once`,
      ),
      ways: [
        patchSet(target, 'update one pod at a time', {
          spec: { updateStrategy: { rollingUpdate: { maxUnavailable: 1 } } },
        }),
      ],
    };
  },
});

export const noUndo = check({
  id: 'no-undo',
  severity: 'risk',
  summary: 'revisionHistoryLimit is 0',
  rule: {
    text: '`kubectl rollout undo` needs an earlier revision. With a limit of 0, none is kept.',
    source: 'spec.revisionHistoryLimit',
  },
  find(target) {
    if (target.set.spec.revisionHistoryLimit !== 0) return null;
    return {
      says: reason('NoRevisionHistory', {}, () => 'revisionHistoryLimit is 0, so a bad rollout cannot be undone'),
      ways: [patchSet(target, 'keep earlier revisions', { spec: { revisionHistoryLimit: 10 } })],
    };
  },
});

export const updatesByHand = check({
  id: 'updates-by-hand',
  severity: 'note',
  summary: 'The update strategy is OnDelete',
  rule: { text: 'With OnDelete, a pod keeps its revision until it is deleted.', source: 'spec.updateStrategy.type' },
  overriddenBy: ['operator'],
  find(target) {
    if (target.set.spec.updateStrategy?.type !== 'OnDelete') return null;
    return {
      says: reason(
        'OnDeleteStrategy',
        {},
        () =>
          'the update strategy is OnDelete; a pod gets a new version whenever it is next deleted or evicted, planned or not',
      ),
      ways: waysToEndUpgrade(target.set) ?? [
        patchSet(
          target,
          'use RollingUpdate, unless members must restart in a special order or need manual steps',
          { spec: { updateStrategy: { type: 'RollingUpdate' } } },
          risk('outdated pods start restarting immediately, highest ordinal first, even if that is the leader'),
        ),
      ],
    };
  },
});
