import { PARENT_EXITS, type Task } from './page.ts';

const NOT_RUNNING = 'no cluster is running in the data directory, or another error';

export const TESTING: Task = {
  heading: 'Test failures and operators',
  pages: {
    simulate: {
      summary: 'simulate a rollout, drain or failure in virtual time',
      flags: {
        'Starting state': '--filename --context --from-kubeconfig --namespace --all-namespaces --nodes --zones',
        Scenario: '--scenario --without-policies --seed --start-delay --ready-after --limit',
      },
      examples: {
        'Try a bad rollout and its undo':
          'perdure simulate -f manifests/ --scenario "roll web:2 never-ready=2 then undo"',
        'Try a drain on a copy of a cluster': 'perdure simulate --context prod -n shop --scenario "drain node-3"',
      },
      exits: {
        0: 'the desired state was reached',
        1: 'an error',
        2: 'something is stuck or accepts no writes, a step was denied, or writes were or may have been lost',
      },
    },
    drill: {
      summary: 'inject real faults into a throwaway database',
      flags: {
        Scenario: '--filename --scenario --repeat --set --start-timeout',
        Clients: '--service --workload --client-labels --rate --warm-up',
        'Limits for passing': '--max-lost --max-pause --max-two-leaders --max-recovery',
        'Throwaway cluster': '--images --pull --volume-layout --self-fencing --node-monitor-grace-period --data-dir',
      },
      examples: {
        'Run the default scenario, and write a report': 'perdure drill -f manifests/ --html report.html',
        'Fail if a failover takes too long': 'perdure drill -f manifests/ --scenario "kill leader" --max-pause 30s',
      },
      exits: { 0: 'the database passed', 1: 'an error', 2: 'the database failed', 3: 'the drill was inconclusive' },
    },
    fault: {
      summary: 'inject and heal faults in the local cluster',
      examples: { 'Power a node off': 'perdure fault inject power-off node/node-1', Undo: 'perdure fault heal --all' },
      exits: { ...PARENT_EXITS, 3: 'fault inject: the fault was not injected' },
    },
    'fault inject': {
      examples: {
        'Separate two pods': 'perdure fault inject partition pod/db-0 --from pod/db-1',
        'Delay the packets of a pod': 'perdure fault inject delay pod/db-0 --delay 50ms',
      },
      exits: {
        0: 'the fault was injected, and its effect was observed',
        1: NOT_RUNNING,
        3: 'the fault cannot be injected here, or was undone because no effect was observed',
      },
    },
    'fault heal': {
      examples: { 'Heal one fault': 'perdure fault heal 1', 'Heal all faults': 'perdure fault heal --all' },
      exits: { 0: 'the faults were healed', 1: NOT_RUNNING },
    },
    'fault list': {
      examples: { 'List the active faults with their IDs': 'perdure fault list' },
      exits: { 0: 'the faults were listed, or none is active', 1: NOT_RUNNING },
    },
    'fault kinds': {
      examples: { 'See which faults this host allows': 'perdure fault kinds' },
      exits: { 0: 'the kinds were listed', 1: NOT_RUNNING },
    },
    'fault sweep': {
      examples: { 'Clean up after a killed drill': 'perdure fault sweep' },
      exits: { 0: 'no abandoned cluster is left', 1: 'a cluster could not be removed, or another error' },
    },
    envtest: {
      summary: 'print the directory of the envtest binaries',
      examples: { "Run an operator's tests against Perdure": 'KUBEBUILDER_ASSETS="$(perdure envtest)" go test ./...' },
      exits: { 0: 'the directory was printed', 1: 'invalid arguments' },
    },
  },
};
