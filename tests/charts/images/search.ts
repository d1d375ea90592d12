// A stand-in for the official image of OpenSearch.
import { opensearchImage } from '../../rig/images/search-releases.ts';

/** Memory mapping would need a higher vm.max_map_count on the host. */
const NO_MMAP = { 'node.store.allow_mmap': 'false' };

export function opensearchEntry() {
  const image = opensearchImage('3.5.0');
  return { ...image, match: 'opensearchproject/opensearch', env: { ...image.env, ...NO_MMAP } };
}
