import { withPodSpec } from '../base/facts/lasting.ts';
import { ordinalIn, setOf } from '../base/facts/owner.ts';
import { type Fix, losesData, risk } from '../base/finding.ts';
import type { Pod } from '../base/observed.ts';
import { listed } from '../base/text.ts';
import type { World } from '../base/world.ts';
import { dataLossOf } from '../databases/data-loss.ts';

/** A kubectl command: its namespace, verb, kind, name and remaining arguments. */
const COMMAND =
  /^kubectl (?:-n (\S+) )?(delete|drain|taint|edit|patch|scale|set \w+|rollout (?:restart|undo)) (?:(\w+)[ /])?(\w[\w.-]*)(.*)$/s;

/** Whether a command on a StatefulSet may delete or replace any of its pods, other than by scaling down. */
function replacesPods(verb: string, rest: string): boolean {
  if (verb === 'scale') return false;
  if (verb === 'delete') return !rest.includes('--cascade=orphan');
  return verb !== 'patch' || /template"|\/template\/|partition|RollingUpdate/.test(rest);
}

/** The pods that a command may delete, directly or through their controller. */
function podsReplacedBy(command: string, world: World): readonly Pod[] {
  const { pods } = world.observed;
  const [, namespace, verb = '', kind, name, rest = ''] = COMMAND.exec(command) ?? [];
  const emptiesNode = verb === 'drain' || (kind === 'node' && (verb === 'delete' || rest.endsWith(':NoExecute')));
  if (emptiesNode) return pods.filter(({ spec }) => spec.nodeName === name);
  const local = pods.filter(({ metadata }) => metadata.namespace === namespace);
  if (kind === 'pod' && verb === 'delete') {
    const names = [name, ...rest.split(' ')];
    return local.filter(({ metadata }) => names.includes(metadata.name));
  }
  const set = kind === 'sts' ? world.statefulSet(namespace ?? '', name ?? '') : undefined;
  if (set === undefined) return [];
  const own = local.filter((pod) => setOf(pod, world) === set);
  if (replacesPods(verb, rest)) return own;
  const end = (set.spec.ordinals?.start ?? 0) + Number(/replicas(?:=|":)(\d+)/.exec(rest)?.[1]);
  return own.filter(({ metadata }) => ordinalIn(set, metadata.name ?? '') >= end);
}

/** A pod that never started has no data to lose. */
const hasRun = ({ status }: Pod): boolean =>
  status.containerStatuses?.some(
    ({ state, lastState }) => (state?.running ?? state?.terminated ?? lastState?.terminated) !== undefined,
  ) ?? false;

/** Corrects the label "keeps data" on fixes that replace a pod whose database is not on a persistent volume. */
export function withRestartEffect(ways: readonly Fix[], world: World): readonly Fix[] {
  return ways.map((way) => {
    if (way.data.kind === 'loses') return way;
    const losses = way.commands
      .flatMap((command) => podsReplacedBy(command, world))
      .filter(hasRun)
      .flatMap((pod) => {
        const set = setOf(pod, world);
        const loss = set && dataLossOf(withPodSpec(set, pod), world);
        return loss && loss.storage !== 'unknown'
          ? { pod: pod.metadata.name ?? '', isCertain: loss.caveat === undefined }
          : [];
      });
    if (losses.length === 0) return way;
    const pods = listed([...new Set(losses.map(({ pod }) => pod))]);
    if (losses.some(({ isCertain }) => isCertain))
      return { ...way, data: losesData(`${pods}, which is not on a persistent volume`) };
    const other = way.data.kind === 'risk' ? `${way.data.what}; ` : '';
    return {
      ...way,
      data: risk(`${other}the data of ${pods} may not be on a persistent volume, and would then be lost`),
    };
  });
}
