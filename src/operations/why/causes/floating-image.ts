import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import { fix } from '../../base/finding.ts';
import { listed } from '../../base/text.ts';
import { databaseOf } from '../../databases/identify.ts';

/** `postgres`, `postgres:latest`: no tag, or the one that always moves; a digest holds. */
const FLOATS = /^[^@]*?(:latest|\/[^:@]*|^[^:@/]*)$/;

/** The image is not the same tomorrow: a member that restarts may run another version than its peers. */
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
    const onData = set.spec.replicas === 1 ? 'run it on the data it has' : 'run it beside its peers, and on their data';
    const then = serving.length > 0 ? onData : 'depend on a helper that nobody has tried';
    return {
      severity: serving.length > 0 ? 'risk' : 'note',
      says: `${listed([...new Set(floating.map(({ image }) => image ?? ''))])} may be another version tomorrow: a member that starts anew would then ${then}`,
      rule: {
        text: 'A tag is looked up whenever a pod starts; a version or a digest means the same every time.',
        source: 'spec.template.spec.containers[].image',
      },
      ways: [
        fix(
          'name the version that runs',
          kubectl(
            namespace,
            'set',
            'image',
            `sts/${name}`,
            `${first.name}=${first.image?.replace(/:latest$/, '')}:VERSION`,
          ),
        ),
      ],
    };
  },
});
