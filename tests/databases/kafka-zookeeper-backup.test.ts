// Kafka 3 with ZooKeeper. The broker names ZooKeeper with its namespace, which a restore has to replace.

import { cpSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect } from 'vitest';
import { readManifests } from '../rig/database.ts';
import { backUp, restore } from '../rig/databases/commands.ts';
import { kafkaBackupTrial } from '../rig/databases/kafka-backup.ts';
import { zookeeperImage } from '../rig/databases/zookeeper.ts';
import { signalServer } from '../rig/host/signal.ts';
import { START_WITH_ZOOKEEPER } from '../rig/images/kafka/release.ts';
import { root } from '../rig/paths.ts';
import { describeBackup } from '../rig/trials/backup-trial.ts';
import { restoresAllSets } from '../rig/trials/joint-backup.ts';

const trial = kafkaBackupTrial('3.9.1', 1);

function manifests() {
  const [zooConfig, service, , zookeeper] = readManifests(join(root, 'examples/zookeeper/zookeeper.yaml'));
  zooConfig.data['zoo.cfg'] = zooConfig.data['zoo.cfg'].replace(/^server\..*\n/gm, '');
  zookeeper.spec.replicas = 1;
  const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...zookeeper.spec.volumeClaimTemplates.pop() };
  zookeeper.spec.template.spec.volumes.push({ name: 'data', persistentVolumeClaim: { claimName: 'data' } });
  const objects = trial.manifests().filter(({ metadata }) => metadata.name === 'kafka');
  const [config, kafka] = ['ConfigMap', 'StatefulSet'].map((kind) => objects.find((each) => each.kind === kind));
  Object.assign(config.data, {
    DOMAIN: 'source.svc',
    STAGE: 'source',
    KAFKA_ZOOKEEPER_SESSION_TIMEOUT_MS: '40000',
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'PLAINTEXT:SASL_PLAINTEXT',
    KAFKA_AUTHORIZER_CLASS_NAME: 'kafka.security.authorizer.AclAuthorizer',
  });
  const [container] = kafka.spec.template.spec.containers;
  container.command = START_WITH_ZOOKEEPER;
  container.env = container.env.filter(({ name }) => name !== 'KAFKA_PROCESS_ROLES');
  container.env.find(({ name }) => name === 'KAFKA_LISTENERS').value = 'PLAINTEXT://:9092';
  container.env.push({ name: 'KAFKA_ZOOKEEPER_CONNECT', value: 'zookeeper-0.zookeeper.$(DOMAIN):2181/kafka' });
  container.envFrom.push({ secretRef: { name: 'settings', optional: true } });
  kafka.metadata.labels = { app: 'shop' };
  return [claim, zooConfig, service, zookeeper, ...objects];
}

const ALLOW_ALL = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name: 'allow-all' },
  spec: { podSelector: {}, ingress: [{}], egress: [{}] },
};

let path = '';

describeBackup({
  ...{ ...trial, manifests, variant: 'backup-zookeeper', isBrief: true, otherImages: [zookeeperImage('3.8.4')] },
  troubles: {
    async 'is restored beside its source, with its own ZooKeeper'(source) {
      ({ path } = await source.backUp());
      await restoresAllSets(source, path);
    },
    async 'is not restored onto an existing ZooKeeper claim, or with a Secret that names the source'({ kube }) {
      const used = kube.in('used');
      await kube.ok(['create', 'namespace', 'used']);
      await used.apply(manifests()[0]);
      await expect(restore(used, path)).rejects.toThrow(/already has pvc data,.* with -n\./);
      await used.ok(['delete', 'pvc', 'data']);
      await used.ok([
        'create',
        'secret',
        'generic',
        'settings',
        '--from-literal=KAFKA_ZOOKEEPER_CONNECT=zookeeper.source.svc',
      ]);
      await expect(restore(used, path)).rejects.toThrow(/could join.*Secret settings/);
      expect(await used.ok(['get', 'sts', '-o', 'name'])).toBe('');
    },
    async "is refused while the source's ZooKeeper hangs"(source) {
      await signalServer(source, 'zookeeper-0', 'java', 'SIGSTOP');
      await source.refuses(/no ZooKeeper server of sts\/zookeeper reports/);
      await signalServer(source, 'zookeeper-0', 'java', 'SIGCONT');
    },
    async 'leaves nothing in a namespace that is reserved for tests'({ kube }) {
      await kube.ok(['create', 'namespace', 'tests']);
      await kube.ok(['label', 'namespace', 'tests', 'perdure.dev/restore-test=true']);
      expect(await restore(kube, path, '--test-in', 'tests')).toMatchObject({ verified: true });
      expect(await kube.in('tests').ok(['get', 'sts,pvc,service', '-o', 'name'])).toBe('');
    },
    async 'is not restored with an address in the source, and is stopped if it joins the source anyway'({ kube }) {
      const edited = join(`${kube.kubeconfig}.edited`, basename(path));
      cpSync(path, edited, { recursive: true });
      const objects = readManifests(join(edited, 'manifests.yaml'));
      const { spec } = objects.find(({ kind, metadata }) => kind === 'StatefulSet' && metadata.name === 'kafka');
      const values = { KAFKA_NODE_ID: '7', KAFKA_ZOOKEEPER_CONNECT: 'zookeeper.$(STAGE):2181/kafka' };
      const [container] = spec.template.spec.containers;
      container.env = container.env.map((each) =>
        each.name in values ? { name: each.name, value: values[each.name] } : each,
      );
      writeFileSync(join(edited, 'manifests.yaml'), objects.map((each) => JSON.stringify(each)).join('\n---\n'));
      const copy = kube.in('stray');
      await kube.ok(['create', 'namespace', 'stray']);
      // Otherwise the NetworkPolicies of the source and of the backup would keep the two apart.
      for (const each of [kube, copy]) await each.apply(ALLOW_ALL);
      await expect(restore(copy, edited)).rejects.toThrow('would still connect to zookeeper.source');
      await expect(restore(copy, edited, '--source-is-gone')).rejects.toThrow('brokers of another cluster');
      expect(await copy.ok(['get', 'sts/kafka', '-o', 'jsonpath={.spec.replicas}'])).toBe('0');
      await kube.ok(['delete', 'namespace', 'stray']);
      await kube.ok(['delete', 'networkpolicy', ALLOW_ALL.metadata.name]);
    },
    async 'is refused as part of an application'({ kube }) {
      await expect(backUp(kube, 'app/shop', `${kube.kubeconfig}.store`, '-l', 'app=shop')).rejects.toThrow(
        /Back up sts\/kafka by itself/,
      );
    },
  },
});
