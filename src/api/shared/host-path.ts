/** The mount error of a node without `--allow-host-path`. An event has only this text, so `why` recognises it by this constant. */
export const HOST_PATH_NOT_ALLOWED = 'hostPath volumes are not allowed on this node';
