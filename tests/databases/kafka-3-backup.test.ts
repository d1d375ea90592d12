// Kafka 3, with its controller and its broker in separate StatefulSets.
import { expect } from 'vitest';
import { kafkaBackupTrial } from '../rig/databases/kafka-backup.ts';
import { describeBackup } from '../rig/trials/backup-trial.ts';
import { restoresAllSets } from '../rig/trials/joint-backup.ts';

const VERSION = '3.9.1';
const trial = kafkaBackupTrial(VERSION, 1);

function manifests() {
  const objects = trial.manifests();
  const [config, broker] = ['ConfigMap', 'StatefulSet'].map((kind) => objects.find((each) => each.kind === kind));
  const controller = JSON.parse(JSON.stringify(broker).replaceAll('"combined"', '"controller"'));
  const configure = ({ spec }, values: object) => {
    for (const variable of spec.template.spec.containers[0].env)
      variable.value = values[variable.name] ?? variable.value;
  };
  config.data.KAFKA_CONTROLLER_QUORUM_VOTERS = '9@kafka-controller-0.kafka.source.svc:9093';
  configure(broker, { KAFKA_PROCESS_ROLES: 'broker', KAFKA_LISTENERS: 'PLAINTEXT://:9092' });
  configure(controller, {
    KAFKA_NODE_ID: '9',
    KAFKA_PROCESS_ROLES: 'controller',
    KAFKA_LISTENERS: 'CONTROLLER://:9093',
  });
  controller.metadata.name = 'kafka-controller';
  const [container] = controller.spec.template.spec.containers;
  container.env = container.env.filter(({ name }) => name !== 'KAFKA_ADVERTISED_LISTENERS');
  container.readinessProbe.tcpSocket.port = 'controller';
  return [...objects, controller];
}

const policy = (...sets: string[]) => ({
  ...{ apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy' },
  ...{ metadata: { name: 'kafka' }, spec: { sets } },
});

describeBackup({
  ...{ ...trial, manifests, variant: 'backup-3', isBrief: true },
  troubles: {
    async 'is refused if the DataPolicy leaves out the controllers'(source) {
      await source.kube.apply(policy('kafka', 'kafka-broker'));
      await source.refuses(/no controller of the cluster/);
    },
    async 'has members whose facts are right'(source) {
      await source.kube.apply(policy('kafka-controller', 'kafka', 'kafka-broker'));
      const common = { version: VERSION, format: '3.9-IV0', healthy: { value: true } };
      const no = (reason: string) => ({ value: false, why: { reason } });
      expect((await source.why()).data.members).toMatchObject([
        { ...common, id: '0', role: null, mayStop: no('KafkaNoSpareReplica'), mayLeave: no('KafkaHoldsReplicas') },
        { ...common, id: '9', role: 'leader', mayStop: no('KafkaSmallQuorum'), mayLeave: no('KafkaStaticVoter') },
      ]);
    },
    async 'is restored beside its source with every StatefulSet of the DataPolicy'(source) {
      const { path } = await source.backUp();
      await source.kube.ok(['delete', 'datapolicy', 'kafka']);
      await restoresAllSets(source, path);
    },
  },
});
