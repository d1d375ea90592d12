// Decides whether a failed test may run again. A busy host fails a test now and then, but it does not lose data.

/** These test the control plane, the nodes and the output. Every other file is taken to judge data. */
const NOT_ABOUT_DATA = [
  /^src\/(api|apiserver|base|cli|client|cluster|controllers|dns|host|node|proxy|report|scheduler|schema|testing|ui)\//,
  /^tests\/(api|controllers|docs|node|packaging|source|tooling)\//,
  /^tests\/e2e\/(egress|envtest|images|install|isolation|kubectl|manifests|manual|monitoring|network-policies)\./,
  /^tests\/e2e\/(pods|recorded|services|tutorials|ui)\./,
  /^examples\//,
];
const ABOUT_DATA = /volume|snapshot|backup|restore/;

/** A wait of the rig that ran out, which is how a witness fails, or a command's own finding about data. */
const VERDICT =
  /^waited [\d.]+ s until|acknowledged|checksum|corrupt|damaged|differ|\b(contents|keys|rows|lacks?|los[st]|missing)\b/i;

const isVerdict = ({ name, message = '', cause }) =>
  name === 'AssertionError' || VERDICT.test(message) || (Boolean(cause) && isVerdict(cause));

/** In a file that judges data, only a failure to get as far as a verdict is tried again: a timeout, or a failed command. */
export function mayRetry(file, errors) {
  const judgesData = ABOUT_DATA.test(file) || !NOT_ABOUT_DATA.some((each) => each.test(file));
  return !(judgesData && errors.some(isVerdict));
}
