import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { listed, plural } from '../../base/text.ts';
import { databaseOf } from '../../databases/identify.ts';

/** Matches an image reference with no tag or the tag `latest`. A reference with a digest never matches. */
const FLOATS = /^[^@]*?(:latest|\/[^:@]*|^[^:@/]*)$/;

const floatText = (images: readonly string[]): string =>
  `${listed(images)} ${plural(images, 'is a floating tag', 'are floating tags')}`;

/** The image can change under its tag, so a member that restarts may run a different version than its peers. */
export const floatingImage = cause({
  id: 'floating-image',
  kind: 'StatefulSet',
  applies(set) {
    const { containers, initContainers = [] } = set.spec.template.spec;
    const all = [...containers, ...initContainers].filter(({ image = '' }) => FLOATS.test(image));
    const main = databaseOf(set)?.container;
    const serving = all.filter((each) => (main === undefined ? containers.includes(each) : each === main));
    const floating = serving.length > 0 ? serving : all;
    const [first] = floating;
    if (first === undefined) return null;
    const { name = '', namespace } = set.metadata;
    const images = [...new Set(floating.map(({ image }) => image ?? ''))];
    const pinned = `${first.name}=${first.image?.replace(/:latest$/, '')}:VERSION`;
    return {
      severity: serving.length > 0 ? 'risk' : 'note',
      says:
        serving.length > 0
          ? reason(
              'FloatingImage',
              { images },
              (p) => `${floatText(p.images)}: a restarted member may run a different version on its existing data`,
            )
          : reason(
              'FloatingHelperImage',
              { images },
              (p) => `${floatText(p.images)}: a restarted member may get an untested version of a helper container`,
            ),
      rule: {
        text: 'The tag latest is resolved each time a pod starts. An exact version or a digest always refers to the same release.',
        source: 'spec.template.spec.containers[].image',
      },
      ways: [fix('pin the version that is running', kubectl(namespace, 'set', 'image', `sts/${name}`, pinned))],
    };
  },
});
