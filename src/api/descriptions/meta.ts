import { CONDITION, type Texts } from './texts.ts';

const DRY_RUN = '`All` runs every stage (admission, validation, defaulting) without persisting anything.';
const FIELD_MANAGER =
  'Name of the client, as recorded in metadata.managedFields; at most 128 characters. Default: from the User-Agent. Server-side apply needs it.';
const FIELD_VALIDATION =
  'What happens to unknown and duplicate fields: `Strict` rejects the request, `Warn` (default) returns a warning, `Ignore` drops them silently.';

export const META: Texts = {
  prefix: 'io.k8s.apimachinery.pkg.apis.meta.v1',
  texts: {
    ObjectMeta: {
      name: 'Name of the object, unique among the objects of its kind in the namespace. Required on creation, unless generateName is given; cannot be changed. Usually lower-case letters, digits, `-` and `.`, up to 253 characters; some kinds allow less (a StatefulSet 63, of which 52 are usable).',
      generateName:
        'Name prefix that the server completes with five random characters; used when name is empty. On a name collision the server retries up to 8 times.',
      namespace:
        'Namespace of the object; defaults to the namespace in the request URL. Empty for cluster-scoped kinds. Cannot be changed.',
      selfLink: 'Always empty.',
      uid: 'Identifies this object among all that ever have the same name. Assigned by the server; cannot be changed.',
      resourceVersion:
        'The revision of the last write, assigned by the server: one counter for the whole cluster. Sent with an update, it makes the update fail (409) if the object has changed since. Watches resume from it.',
      generation:
        'Counts changes of the desired state (the spec), starting at 1; changes of status and labels do not count. Controllers report it in status.observedGeneration.',
      creationTimestamp:
        'CreationTimestamp is a timestamp: when the object was created, by the clock of the server. Cannot be set.',
      deletionTimestamp:
        'Set by the server when deletion was requested but finalizers or the grace period of a pod delay it. For pods it is the end of the grace period. Deletion cannot be cancelled.',
      deletionGracePeriodSeconds:
        'Grace period in seconds of the pod deletion in progress. A later deletion can only shorten it.',
      labels:
        'Key-value pairs used to select objects. Keys may have a domain (`example.com/role`); values have up to 63 characters. Can be changed at any time; controllers and Services react immediately.',
      annotations:
        'Key-value pairs for tools and users; they cannot be used in selectors. At most 256 KiB in total. Perdure extensions are enabled here, with keys under perdure.dev/...',
      ownerReferences:
        'Owners of this object, in the same namespace or cluster-scoped. When all of them are deleted, it is garbage collected. At most one may be its controller.',
      finalizers:
        'Cleanup steps that must finish before the object is removed. A deleted object remains until the list is empty; each controller removes its entry when done. Removing an entry manually skips that cleanup. None can be added once deletion has begun.',
      managedFields:
        'Field ownership for server-side apply. Maintained by the server; `kubectl get --show-managed-fields` shows it.',
    },
    OwnerReference: {
      '': 'Points to an owner. It is only valid with the uid: an object of the same name created later is not the owner.',
      apiVersion: 'Group and version of the owner.',
      kind: 'Kind of the owner.',
      name: 'Name of the owner.',
      uid: 'metadata.uid of the owner. If there is no such object, the dependent is deleted.',
      controller: 'True on the one owner that manages the object. Other controllers do not adopt it.',
      blockOwnerDeletion:
        'True: when the owner is deleted with propagation Foreground, it waits until this object is gone.',
    },
    ListMeta: {
      selfLink: 'Always empty.',
      resourceVersion: 'Revision of the store that the list shows. A watch that starts from it misses nothing.',
      continue:
        'Set when more results are available: send it back as the parameter `continue` for the next page of the same snapshot. It expires after some minutes (410).',
      remainingItemCount: 'How many objects are left after this page, when that is known (not with selectors).',
      shardInfo: 'The shard that the list covers, if one was requested.',
    },
    ShardInfo: { selector: 'The requested shard selector.' },
    LabelSelector: {
      '': 'Selects objects by labels. All requirements of both fields must match. Empty (`{}`) selects everything; an omitted selector selects nothing.',
      matchLabels: 'Labels the object must have, with exactly these values.',
      matchExpressions: 'Further requirements, with operators.',
    },
    LabelSelectorRequirement: {
      key: 'Key of the label.',
      operator:
        '`In`, `NotIn`: the value is (not) one of values. `Exists`, `DoesNotExist`: the label is present or absent. NotIn also matches if the label is missing.',
      values: 'Values for In and NotIn, at least one. Must be omitted for the others.',
    },
    FieldSelectorRequirement: {
      key: 'The field.',
      operator: '`In`, `NotIn`, `Exists` or `DoesNotExist`.',
      values: 'Values for In and NotIn, at least one.',
    },
    Condition: {
      ...CONDITION,
      observedGeneration:
        'metadata.generation that the condition is based on. While it is lower than that of the object, the condition is about an earlier spec.',
    },
    ManagedFieldsEntry: {
      '': 'Fields that one field manager owns.',
      manager: 'Name of the field manager.',
      operation: '`Apply` for server-side apply, `Update` for every other write.',
      apiVersion: 'Version of the API in which the fields were written.',
      time: 'When the set of fields last changed.',
      fieldsType: 'Always `FieldsV1`.',
      fieldsV1:
        'The fields, as a tree: `f:NAME` is a field, `k:{...}` an element of a list by its keys, `v:...` an element of a set.',
      subresource: 'Through which subresource it was written (`status`, `scale`); empty for the object itself.',
    },
    DeleteOptions: {
      '': 'Options for a delete request.',
      gracePeriodSeconds:
        'Seconds a pod has to terminate; default its terminationGracePeriodSeconds. 0 removes the pod from the API at once, whether or not its processes have exited: in a StatefulSet this can leave two pods with the same identity running. Other kinds ignore it.',
      preconditions: 'The deletion is refused (409) when these are not met.',
      orphanDependents:
        'Deprecated form of propagationPolicy: true is Orphan, false is Background. The two fields are mutually exclusive.',
      propagationPolicy:
        'How dependents are garbage collected. `Background` (default of most kinds): the object is deleted immediately, dependents after it. `Foreground`: dependents first. `Orphan`: dependents stay.',
      dryRun: DRY_RUN,
      ignoreStoreReadErrorWithClusterBreakingPotential:
        'Deletes an object even though it cannot be read from the store, skipping everything that depends on its content. Off by default.',
    },
    Preconditions: {
      uid: 'metadata.uid the object must have, so that a later object of the same name is not deleted.',
      resourceVersion: 'metadata.resourceVersion the object must have, so that it is deleted only if unchanged.',
    },
    CreateOptions: { dryRun: DRY_RUN, fieldManager: FIELD_MANAGER, fieldValidation: FIELD_VALIDATION },
    UpdateOptions: { dryRun: DRY_RUN, fieldManager: FIELD_MANAGER, fieldValidation: FIELD_VALIDATION },
    PatchOptions: {
      dryRun: DRY_RUN,
      force: 'Server-side apply only: take fields that others own instead of failing with a conflict.',
      fieldManager: FIELD_MANAGER,
      fieldValidation: FIELD_VALIDATION,
    },
    GetOptions: { resourceVersion: 'Empty: the newest state. A number: a state at least as new.' },
    Status: {
      '': 'Response to a request that does not return an object: an error or a successful deletion.',
      status: '`Success` or `Failure`.',
      message: 'Human-readable description of the result.',
      reason:
        'Machine-readable reason for the failure: NotFound, AlreadyExists, Conflict, Invalid, Forbidden and so on.',
      details: 'The affected object and the individual causes.',
      code: 'HTTP status code.',
    },
    StatusDetails: {
      name: 'Name of the object.',
      group: 'Group of the referenced object.',
      kind: 'Its resource (`pods`), or its kind (`Pod`) when it was invalid.',
      uid: 'Its uid, where one is known.',
      causes: 'The individual causes, one per invalid field.',
      retryAfterSeconds: 'Seconds to wait before retrying; 0 if a retry alone will not help.',
    },
    StatusCause: {
      reason: 'Type of the error: FieldValueRequired, FieldValueInvalid and so on.',
      message: 'Description of the error.',
      field: 'Path of the field, such as `spec.containers[0].image`.',
    },
    Time: { '': 'A timestamp in RFC 3339 with whole seconds, such as `2026-11-21T12:00:00Z`.' },
    MicroTime: { '': 'A timestamp in RFC 3339 with microseconds, such as `2026-11-21T12:00:00.000000Z`.' },
    FieldsV1: { '': 'A set of fields as a tree of `f:`, `k:` and `v:` keys.' },
  },
};
