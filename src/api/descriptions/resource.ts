import type { Texts } from './texts.ts';

const NOT_ALLOCATED = 'Perdure stores and validates this kind; its scheduler allocates no devices.';
const SELECTORS = 'Selectors for devices; a device must match all of them.';
const MODE = '`ExactCount` (default), or `All` that match.';
const COUNT = 'Number of devices, with ExactCount; default 1.';
const TOLERATIONS = 'Device taints that are tolerated.';
const CAPACITY = 'Capacity requested from a shareable device.';
const CLASS = 'DeviceClass of the devices.';
const REQUESTS = 'Requests that this applies to. Empty: all.';
const OPAQUE = 'Parameters for the driver.';
const NODES = {
  nodeName: 'Available on this node.',
  nodeSelector: 'Available on nodes with these labels.',
  allNodes: 'True: available on all nodes.',
};

export const RESOURCE: Texts = {
  prefix: 'io.k8s.api.resource.v1',
  texts: {
    DeviceClass: {
      '': `A class of devices that claims can request. ${NOT_ALLOCATED}`,
      spec: 'Selectors and configuration of the class.',
    },
    DeviceClassSpec: {
      selectors: SELECTORS,
      config: 'Configuration for all its devices.',
      extendedResourceName: 'Name under which pods can request the class in resources.requests.',
    },
    DeviceSelector: { cel: 'A condition in CEL.' },
    CELDeviceSelector: { expression: 'CEL expression over `device`.' },
    DeviceClassConfiguration: { opaque: OPAQUE },
    OpaqueDeviceConfiguration: { driver: 'Name of the driver.', parameters: 'The parameters.' },
    ResourceClaim: {
      '': `A request for devices that pods can use. ${NOT_ALLOCATED}`,
      spec: 'The requested devices. Cannot be changed.',
      status: 'Allocation result.',
    },
    ResourceClaimSpec: { devices: 'The devices.' },
    ResourceClaimTemplate: {
      '': `Template from which one claim per pod is created. ${NOT_ALLOCATED}`,
      spec: 'Cannot be changed.',
    },
    ResourceClaimTemplateSpec: {
      metadata: 'Labels and annotations of the claims.',
      spec: 'Specification of the claims.',
    },
    DeviceClaim: {
      requests: 'Device requests; all must be satisfied.',
      constraints: 'Constraints across the allocated devices.',
      config: 'Configuration for the devices.',
    },
    DeviceRequest: {
      name: 'Name of the request.',
      exactly: 'A request for one class of devices. Either this or firstAvailable.',
      firstAvailable: 'Alternative requests; the first that can be satisfied is used.',
    },
    ExactDeviceRequest: {
      deviceClassName: CLASS,
      selectors: SELECTORS,
      allocationMode: MODE,
      count: COUNT,
      adminAccess: 'True: administrative access to devices that other claims use. Default false.',
      tolerations: TOLERATIONS,
      capacity: CAPACITY,
    },
    DeviceSubRequest: {
      name: 'Name of the alternative.',
      deviceClassName: CLASS,
      selectors: SELECTORS,
      allocationMode: MODE,
      count: COUNT,
      tolerations: TOLERATIONS,
      capacity: CAPACITY,
    },
    DeviceConstraint: {
      requests: REQUESTS,
      matchAttribute: 'Attribute that must be the same for all.',
      distinctAttribute: 'Attribute that must differ.',
    },
    DeviceClaimConfiguration: { requests: REQUESTS, opaque: OPAQUE },
    DeviceToleration: {
      key: 'Key of the taint. Empty with Exists: any.',
      operator: '`Equal` (default) or `Exists`.',
      value: 'Value of the taint; only with Equal.',
      effect: '`NoSchedule` or `NoExecute`. Empty: any.',
      tolerationSeconds: 'Seconds for which a NoExecute taint is tolerated. Default: indefinitely.',
    },
    CapacityRequirements: { requests: 'Requested amounts by capacity name.' },
    ResourceClaimStatus: {
      allocation: 'Result of the allocation.',
      reservedFor: 'Consumers of the claim, 256 at most.',
      devices: 'Device status reported by the drivers.',
    },
    AllocationResult: {
      devices: 'The devices.',
      nodeSelector: 'Where they can be used. Empty: everywhere.',
      allocationTimestamp: 'When it was allocated.',
    },
    DeviceAllocationResult: { results: 'The devices, by request.', config: 'Their configuration.' },
    DeviceRequestAllocationResult: {
      request: 'The request.',
      driver: 'Its driver.',
      pool: 'Its pool.',
      device: 'The device.',
      adminAccess: 'Whether the device was allocated for administrative access.',
      tolerations: TOLERATIONS,
      bindingConditions: 'Conditions that must be True before a pod is bound.',
      bindingFailureConditions: 'Conditions of which none may be True.',
      shareID: 'ID of the share of a device that is shared.',
      consumedCapacity: 'How much of it is used.',
    },
    DeviceAllocationConfiguration: {
      source: '`FromClass` or `FromClaim`.',
      requests: REQUESTS,
      opaque: OPAQUE,
    },
    ResourceClaimConsumerReference: {
      apiGroup: 'Its group; empty for the core group.',
      resource: 'Its resource, such as `pods`.',
      name: 'Name of the referenced object.',
      uid: 'UID of the referenced object.',
    },
    AllocatedDeviceStatus: {
      driver: 'Its driver.',
      pool: 'Its pool.',
      device: 'The device.',
      shareID: 'ID of the share of a device that is shared.',
      conditions: 'Conditions of the device.',
      data: 'Driver-specific data.',
      networkData: 'Details of a network device.',
    },
    NetworkDeviceData: {
      interfaceName: 'Name of the interface in the pod.',
      ips: 'Its addresses.',
      hardwareAddress: 'Its hardware address.',
    },
    ResourceSlice: { '': `Devices of a driver, or a part of them. ${NOT_ALLOCATED}`, spec: 'The devices.' },
    ResourceSliceSpec: {
      driver: 'The driver. Cannot be changed.',
      pool: 'The pool they belong to.',
      ...NODES,
      devices: 'The devices.',
      perDeviceNodeSelection: 'True: each device specifies its nodes.',
      sharedCounters: 'Amounts that devices share.',
    },
    ResourcePool: {
      name: 'Name of the pool.',
      generation: 'Incremented on every change; only slices with the highest generation are used.',
      resourceSliceCount: 'How many slices it has in total.',
    },
    CounterSet: { name: 'Name of the set.', counters: 'The amounts by name.' },
    Counter: { value: 'The amount.' },
    Device: {
      ...NODES,
      name: 'Name of the device within the pool.',
      attributes: 'Attributes that selectors can match.',
      capacity: 'Capacities of the device, by name.',
      consumesCounters: 'Amounts consumed from sharedCounters.',
      taints: 'Taints that repel claims without a matching toleration.',
      bindsToNode: 'True: once allocated it is tied to the node.',
      bindingConditions: 'Conditions that must be True before a pod is bound.',
      bindingFailureConditions: 'Conditions of which none may be True.',
      allowMultipleAllocations: 'True: several claims can share the device. Default false.',
      nodeAllocatableResourceMappings: 'Node resources that the device consumes.',
    },
    NodeAllocatableResourceMapping: {
      capacityKey: 'Capacity of the device that is counted. Default: the device itself.',
      allocationMultiplier: 'Amount of the node resource consumed per unit.',
    },
    DeviceAttribute: {
      int: 'A number.',
      bool: 'A boolean.',
      string: 'A string.',
      version: 'A semantic version.',
      ints: 'Numbers.',
      bools: 'Booleans.',
      strings: 'Strings.',
      versions: 'Semantic versions.',
    },
    DeviceCapacity: { value: 'Total capacity.', requestPolicy: 'Amounts allowed in one request.' },
    CapacityRequestPolicy: {
      default: 'Amount used if the request specifies none.',
      validValues: 'Amounts that can be requested.',
      validRange: 'Range of allowed amounts, instead of validValues.',
    },
    CapacityRequestPolicyRange: {
      min: 'Minimum amount.',
      max: 'Maximum amount.',
      step: 'Step between allowed amounts.',
    },
    DeviceCounterConsumption: { counterSet: 'The set.', counters: 'Amount consumed from each counter.' },
    DeviceTaint: {
      key: 'Key of the taint.',
      value: 'Its value.',
      effect: '`None`, `NoSchedule` or `NoExecute`.',
      timeAdded: 'When the taint was added.',
    },
  },
};
