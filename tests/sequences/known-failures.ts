// Faults of Perdure that the search finds, and that are not fixed yet. The search counts them apart, and prints them.
// Each has an example that must still fail, so an entry goes when its fault does.

const postgresql = (...steps) => ({ seed: 1, setup: { engine: 'postgresql', replicas: 1 }, steps });

/** With `leavesData`, a sequence goes on after the failure, so that it hides no other. */
export const KNOWN_FAILURES = [
  {
    title: 'a restart that cuts a follower off is not undone',
    rules: ['follower-broken'],
    commands: ['recreate'],
    troubles: ['new-service-name'],
    leavesData: true,
    example: { ...postgresql({ command: 'recreate', pick: 1 }), setup: { engine: 'postgresql', replicas: 2 } },
  },
];

/** The known failure that a violation is a case of, if any. */
export const knownFailureOf = ({ rule, command, troubles = [] }) =>
  KNOWN_FAILURES.find(
    (known) =>
      known.rules.includes(rule) &&
      (known.commands?.includes(command) ?? true) &&
      (known.troubles?.some((each) => troubles.includes(each)) ?? true),
  );
