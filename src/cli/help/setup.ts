import { type Groups, PARENT_EXITS, type Task } from './page.ts';

const IMAGE_FLAGS: Groups = { Image: '--base-image --push --image --restic-image --plain-http' };

export const SETUP: Task = {
  heading: 'Set up',
  pages: {
    operator: {
      summary: 'install or run the controllers on any cluster',
      examples: {
        'Install the operator': 'perdure operator install --context prod --base-image node:22-slim',
        'Run the controllers in this terminal instead': 'perdure operator --context prod',
      },
      exits: {
        0: 'the controllers were stopped by a signal, or --release or the subcommand succeeded',
        1: 'an error',
        2: 'operator status: the operator is not ready',
      },
    },
    'operator install': {
      flags: { ...IMAGE_FLAGS, Installation: '--namespace --values --set --take-over --timeout' },
      examples: {
        'Install without a registry': 'perdure operator install --base-image node:22-slim',
        'Assemble an image, and push it':
          'perdure operator install --base-image node:22-slim --push registry.example.com/perdure',
        'Use your own image, for two namespaces':
          "perdure operator install --image registry.example.com/perdure:TAG --set 'namespaces=[shop,orders]'",
      },
      exits: { 0: 'the operator is ready', 1: 'the installation was refused, failed or timed out' },
    },
    'operator upgrade': {
      flags: { ...IMAGE_FLAGS, Installation: '--namespace --values --set --allow-downgrade --timeout' },
      examples: {
        'Upgrade to the version of this command': 'perdure operator upgrade',
        'Change one value': 'perdure operator upgrade --set metrics=true',
      },
      exits: { 0: 'the operator is ready', 1: 'the upgrade was refused, failed or timed out' },
    },
    'operator status': {
      examples: { 'Check the operator of a cluster': 'perdure operator status --context prod' },
      exits: {
        0: 'the operator is ready',
        1: 'an error',
        2: 'the operator is not installed, or not known to be ready',
      },
    },
    'operator uninstall': {
      examples: {
        'See what would be removed, and what stays': 'perdure operator uninstall --dry-run',
        'Remove it without a prompt': 'perdure operator uninstall --yes',
      },
      exits: {
        0: 'no operator is installed now; or the plan was only printed',
        1: 'the command was refused, declined, failed or was interrupted',
      },
    },
    crds: {
      summary: "print Perdure's CustomResourceDefinitions",
      examples: {
        'Install all of them': 'perdure crds | kubectl apply -f -',
        'Print one': 'perdure crds datapolicies',
      },
      exits: { 0: 'the CRDs were printed', 1: 'invalid arguments' },
    },
    profile: {
      summary: 'try a profile that describes a database',
      examples: { 'See what Perdure reads from a database': 'perdure profile try sts/db' },
      exits: PARENT_EXITS,
    },
    'profile try': {
      examples: {
        'Use the profile that matches': 'perdure profile try sts/db -n shop',
        'Try your own profile before you install it': 'perdure profile try sts/db -f profile.yaml',
      },
      exits: { 0: 'every member responded', 1: 'a member did not respond, or an error' },
    },
    completion: {
      summary: 'print a shell completion script',
      examples: { 'In bash': 'source <(perdure completion bash)', 'In fish': 'perdure completion fish | source' },
      exits: { 0: 'the script was printed', 1: 'invalid arguments' },
    },
  },
};
