/**
 * The error for mounting a hostPath volume on a node that runs without `--allow-host-path`. The resulting Event has no
 * error code, so `perdure why` recognizes the problem by looking for this text in the Event's message.
 */
export const HOST_PATH_NOT_ALLOWED = 'hostPath volumes are not allowed on this node';
