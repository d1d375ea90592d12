// What both servers hold before the first case.

export const CUSTOM_GROUP = 'differential.example.com';

const string = { type: 'string' };
const integer = { type: 'integer' };
const object = (properties: object, rest: object = {}): object => ({ type: 'object', properties, ...rest });

const widgetSchema = object({
  spec: object(
    {
      replicas: { ...integer, minimum: 0, maximum: 100, default: 1 },
      mode: { ...string, enum: ['Fast', 'Safe'], default: 'Safe' },
      size: { 'x-kubernetes-int-or-string': true },
      ratio: { type: 'number', minimum: 0, exclusiveMinimum: true },
      paused: { type: 'boolean' },
      owner: { ...string, pattern: '^[a-z]+$', maxLength: 10 },
      since: { ...string, format: 'date-time' },
      blob: { ...string, format: 'byte' },
      note: { ...string, nullable: true },
      zone: { ...string, maxLength: 20, 'x-kubernetes-validations': [{ rule: 'self == oldSelf' }] },
      tags: { type: 'array', items: string, maxItems: 2, 'x-kubernetes-list-type': 'set' },
      steps: { type: 'array', items: object({ name: string, weight: { ...integer, default: 5 } }), minItems: 1 },
      ports: {
        type: 'array',
        items: object({ name: string, port: { ...integer, format: 'int32' } }, { required: ['name'] }),
        'x-kubernetes-list-type': 'map',
        'x-kubernetes-list-map-keys': ['name'],
      },
      settings: { type: 'object', additionalProperties: string },
      target: object({ name: string, key: string }, { 'x-kubernetes-map-type': 'atomic' }),
      range: object(
        { low: integer, high: integer },
        { required: ['low', 'high'], 'x-kubernetes-validations': [{ rule: 'self.low <= self.high' }] },
      ),
      free: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
      embedded: {
        type: 'object',
        'x-kubernetes-embedded-resource': true,
        'x-kubernetes-preserve-unknown-fields': true,
      },
    },
    { required: ['owner'] },
  ),
  status: object({ replicas: integer, selector: string, phase: string }),
});

function crd(kind: string, scope: string, versions: readonly object[]): object {
  const plural = `${kind.toLowerCase()}s`;
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${CUSTOM_GROUP}` },
    spec: {
      group: CUSTOM_GROUP,
      names: { kind, plural },
      scope,
      versions: versions.map((version, i) => ({
        served: true,
        storage: i === 0,
        schema: { openAPIV3Schema: widgetSchema },
        ...version,
      })),
    },
  };
}

const widget = {
  subresources: {
    status: {},
    scale: {
      specReplicasPath: '.spec.replicas',
      statusReplicasPath: '.status.replicas',
      labelSelectorPath: '.status.selector',
    },
  },
  selectableFields: [{ jsonPath: '.spec.mode' }],
  additionalPrinterColumns: [
    { name: 'Replicas', type: 'integer', jsonPath: '.spec.replicas' },
    { name: 'Mode', type: 'string', jsonPath: '.spec.mode', priority: 1 },
  ],
};

/** A namespaced kind in two versions with subresources, and a cluster-scoped one without. */
export const CRDS: readonly object[] = [
  crd('Widget', 'Namespaced', [
    { name: 'v1', ...widget },
    { name: 'v2', ...widget, deprecated: true },
  ]),
  crd('Gadget', 'Cluster', [{ name: 'v1' }]),
];
