import { type Groups, PARENT_EXITS, type Task } from './page.ts';

const NOT_RUNNING = 'no cluster is running in the data directory, or another error';

const START_FLAGS: Groups = {
  Nodes: '--nodes --zones --runtime --simulate-nodes --eviction-hard --shutdown-grace-period',
  'Node failures': '--self-fencing --node-monitor-grace-period --node-lease-duration',
  'Control plane': '--host --port --ephemeral --feature-gates --prometheus',
  Network: '--network --egress --resolv-conf --load-balancers',
  Images: '--images --pull --no-pull',
  Storage: '--volume-snapshots --volume-layout --loop-volumes --alias-provisioner --allow-host-path',
};

export const LOCAL_CLUSTER: Task = {
  heading: 'Run a local cluster',
  pages: {
    up: {
      summary: 'start the local cluster and apply manifests',
      flags: { Starting: '--filename --wait --timeout --detach --merge-kubeconfig', ...START_FLAGS },
      examples: {
        'Start three nodes in the background': 'perdure up --nodes 3 --zones a,b,c --detach',
        'Apply manifests, and wait until they are Ready': 'perdure up -f manifests/ --wait --detach',
        'Simulate the pods, and keep the objects in memory': 'perdure up --runtime simulated --ephemeral',
      },
      exits: {
        0: 'the cluster stopped cleanly; or it runs, with --detach or if it was already running',
        1: 'an error, such as workloads that did not become Ready with --wait',
        130: 'a second Ctrl-C left the pods running',
      },
    },
    down: {
      summary: 'stop the local cluster, and keep its data',
      examples: { 'Stop the cluster': 'perdure down', 'Stop another one': 'perdure down --data-dir ./cluster' },
      exits: { 0: 'the cluster has stopped', 1: 'no cluster is running, it did not stop in 120 s, or another error' },
    },
    status: {
      summary: 'show the status of the local cluster',
      examples: { 'Show its address and paths': 'perdure status', 'Read them in a script': 'perdure status -o json' },
      exits: { 0: 'the cluster is running', 1: NOT_RUNNING },
    },
    env: {
      summary: 'point kubectl at the local cluster',
      examples: { 'In sh, bash or zsh': 'eval "$(perdure env)"', 'In fish': 'perdure env --shell fish | source' },
      exits: { 0: 'the command was printed', 1: NOT_RUNNING },
    },
    logs: {
      summary: "print the local cluster's log",
      examples: { 'Print the last 20 lines, and follow the log': 'perdure logs -n 20 -f' },
      exits: { 0: 'the log was printed', 1: 'the data directory has no log, or another error' },
    },
    image: {
      summary: 'load, list and remove images',
      examples: { 'Load an image from Docker': 'docker save my/app:1 | perdure image load -' },
      exits: PARENT_EXITS,
    },
    'image load': {
      examples: {
        'Load an image from Docker': 'docker save my/app:1 | perdure image load -',
        'Load an OCI layout that has no name': 'perdure image load ./layout --name my/app:1',
      },
      exits: { 0: 'the images were loaded', 1: 'the archive cannot be loaded, or another error' },
    },
    'image import': {
      examples: {
        'Make an image of one binary': `tar -c server | perdure image import - example/server:1 -c 'ENTRYPOINT ["/server"]' -c 'USER 1000'`,
      },
      exits: { 0: 'the image was created', 1: 'the archive or an instruction is invalid, or another error' },
    },
    'image list': {
      examples: { 'List the images in the store': 'perdure image list' },
      exits: { 0: 'the images were listed', 1: 'an error' },
    },
    'image rm': {
      examples: { 'Remove two images': 'perdure image rm my/app:1 my/app:2' },
      exits: { 0: 'the images were removed', 1: 'an image was not found, or another error' },
    },
    'image prune': {
      examples: { 'Free the space of unused images': 'perdure image prune' },
      exits: { 0: 'no unused image is left', 1: 'an error' },
    },
    service: {
      summary: 'run the local cluster as a systemd service',
      examples: { 'Start the cluster now and at boot': 'perdure service install' },
      exits: { ...PARENT_EXITS, 2: 'service status: the service is not running' },
    },
    'service install': {
      flags: { Unit: '--name --print', ...START_FLAGS },
      examples: {
        'Install a cluster with outbound traffic': 'perdure service install --egress --pull',
        'Read the unit first': 'perdure service install --print',
      },
      exits: { 0: 'the service is running, or the unit was printed', 1: 'the service is not running, or an error' },
    },
    'service uninstall': {
      examples: { 'Remove the unit, and keep the data': 'perdure service uninstall' },
      exits: { 0: 'the unit was removed', 1: 'an error' },
    },
    'service status': {
      examples: { 'Show the state of the unit named staging': 'perdure service status --name staging' },
      exits: { 0: 'the service is running', 1: 'an error', 2: 'the service is installed, but not running' },
    },
    doctor: {
      summary: 'check whether this host can run real pods',
      examples: { 'List what the host lacks, with fixes': 'perdure doctor' },
      exits: { 0: 'real pods can run', 1: 'an error', 2: 'real pods cannot run' },
    },
    reset: {
      summary: 'delete the local cluster and all its data',
      examples: { 'Delete the cluster with its volumes': 'perdure reset --yes' },
      exits: {
        0: 'the cluster was deleted',
        1: '--yes is missing, the directory is not a data directory, or another error',
      },
    },
  },
};
