import { cause } from '../../base/cause.ts';
import { perdure } from '../../base/commands.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { listed, plural } from '../../base/text.ts';
import { FROZEN_IMAGES } from '../../databases/conventions.ts';

/** The image's publisher no longer updates it. */
export const frozenImage = cause({
  id: 'frozen-image',
  kind: 'StatefulSet',
  applies(set) {
    const { containers, initContainers = [] } = set.spec.template.spec;
    const images = [...new Set([...containers, ...initContainers].map(({ image = '' }) => image))].filter((image) =>
      FROZEN_IMAGES.test(image),
    );
    if (images.length === 0) return null;
    const { name = '', namespace = '' } = set.metadata;
    return {
      severity: 'risk',
      says: reason(
        'FrozenImage',
        { images },
        (p) => `${listed(p.images)} ${plural(p.images, 'gets', 'get')} no more security fixes, and may be withdrawn`,
      ),
      rule: {
        text: "The repository bitnamilegacy is an archive. Another publisher's image has another layout, so a change of image or chart alone starts an empty database, or none.",
        source: 'docs/migrate.md',
      },
      ways: [
        fix(
          'take a backup, and move to another chart with perdure migrate',
          perdure(namespace, 'backup', `sts/${name}`, 'STORE'),
        ),
      ],
    };
  },
});
