// Reaches an external server: one that something else manages, and that a Service leads to.

import type { Container, Pod } from '../../../api/generated/types/core.ts';
import { isTerminating } from '../../../api/shared/pod-state.ts';
import { SERVICES } from '../../../client/resources.ts';
import { type Context, OperationError } from '../../base/context.ts';
import { selects } from '../../base/facts/selects.ts';
import type { Service } from '../../base/observed.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { listed } from '../../base/text.ts';
import { migrationOf } from '../../databases/day-two.ts';
import type { DumpDriver } from '../../databases/migration-driver.ts';
import { nameOf } from '../../workload/objects.ts';
import { podsIn } from '../../workload/pods/claims.ts';
import { containerAt, type Member } from '../../workload/transfer/member.ts';
import type { Migration } from '../volume-sets/set.ts';
import type { Backend } from './aliases.ts';

export interface ExternalServer {
  readonly pod: Pod;
  readonly container: Container;
  readonly member: Member;
  readonly backend: Backend;
  readonly driver: DumpDriver;
}

/** @throws OperationError unless the Service selects one running pod */
export async function externalServer(
  context: Context,
  namespace: string,
  { service: name, profile }: NonNullable<Migration['external']>,
): Promise<ExternalServer> {
  const driver = migrationOf(profile)?.dump;
  if (driver === undefined)
    throw new OperationError(`a database with the profile ${profile} cannot be loaded into a running server`);
  const service = await context.client.get<Service>({ ...SERVICES, namespace }, name).catch(nullIfMissing);
  if (service === null) throw new OperationError(`namespace ${namespace} has no Service ${name}`);
  const { selector = {}, ports = [] } = service.spec;
  if (Object.keys(selector).length === 0) throw new OperationError(`Service ${name} has no selector`);
  const pods = (await podsIn(context, namespace)).filter(
    (each) =>
      each.status.phase === 'Running' &&
      !isTerminating(each) &&
      selects({ matchLabels: selector }, each.metadata.labels),
  );
  const [pod] = pods;
  if (pod === undefined || pods.length > 1)
    throw new OperationError(
      `Service ${name} must select only the primary, but selects ${listed(pods.map(nameOf)) || 'no running pod'}`,
    );
  const port = ports[0]?.targetPort;
  const { containers } = pod.spec;
  const container =
    containers.find((each) => each.ports?.some((own) => [own.name, own.containerPort].includes(port))) ??
    containers[0]!;
  const place = { namespace, pod: nameOf(pod), container: container.name };
  const member = containerAt(context, place, async (command) => ({ command, secrets: {} }));
  return { pod, container, member, backend: { selector, port, isAlone: false }, driver };
}
