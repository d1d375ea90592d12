import type { Evidence, Explanation, Finding, Fix, Subject } from '../../../operations/index.ts';
import type { Toned } from '../../../report/model.ts';
import { Badge, Code } from '../../../report/parts.tsx';
import { whyPath } from '../address.ts';
import { Card, Dim, FixItem, HealthBadge, Notice } from '../parts.tsx';

export const SEVERITY: Readonly<Record<Finding['severity'], Toned>> = {
  blocks: { text: 'blocks', tone: 'bad' },
  waits: { text: 'waits', tone: 'warn' },
  warning: { text: 'warning', tone: 'warn' },
  risk: { text: 'risk', tone: 'neutral' },
  note: { text: 'note', tone: 'neutral' },
};

const LINKED: readonly Subject['kind'][] = [
  'StatefulSet',
  'Pod',
  'PersistentVolumeClaim',
  'Node',
  'PodDisruptionBudget',
  'Service',
];

export const isProblem = ({ severity }: Finding): boolean => severity !== 'risk' && severity !== 'note';

function SubjectName({ subject }: { readonly subject: Subject }) {
  const text = `${subject.kind} ${subject.name}`;
  return LINKED.includes(subject.kind) ? <a href={whyPath(subject)}>{text}</a> : <span>{text}</span>;
}

const Rule = ({ rule }: Pick<Finding, 'rule'>) =>
  rule ? (
    <details class="rule">
      <summary>Background</summary>
      <p>
        {rule.text} <Dim>[{rule.source}]</Dim>
      </p>
    </details>
  ) : null;

function Link({ finding, above }: { readonly finding: Finding; readonly above: Subject }) {
  const { subject, says, reason, because } = finding;
  const isAboutOther = subject.kind !== above.kind || subject.name !== above.name;
  return (
    <li>
      <p data-reason={reason}>
        {isAboutOther && (
          <>
            <SubjectName subject={subject} />:{' '}
          </>
        )}
        {says}
      </p>
      <Rule {...finding} />
      {because.length > 0 && (
        <ul class="because" aria-label="because">
          {because.map((deeper) => (
            <Link finding={deeper} above={subject} />
          ))}
        </ul>
      )}
    </li>
  );
}

/** Collects the fixes for a finding. Fixes for the root cause come first, because the user should start there. */
function fixesOf(finding: Finding): readonly Fix[] {
  const all = [...finding.because.flatMap(fixesOf), ...finding.ways];
  return [...new Map(all.map((fix) => [fix.commands.join('\n') || fix.does, fix])).values()].sort(
    (a, b) => Number(a.data.kind === 'loses') - Number(b.data.kind === 'loses'),
  );
}

export function Fixes({ fixes }: { readonly fixes: readonly Fix[] }) {
  return (
    <ol class="fixes" aria-label="Fixes">
      {fixes.map((fix) => (
        <FixItem fix={fix} />
      ))}
    </ol>
  );
}

interface ProblemsProps {
  readonly findings: readonly Finding[];
  readonly subject: Subject;
  readonly title?: string;
}

export const Problems = ({ findings, subject, title = 'Causes and fixes' }: ProblemsProps) => (
  <Card title={title}>
    {findings.map((finding) => (
      <div class="finding">
        <Badge {...SEVERITY[finding.severity]} />
        <ul class="chain">
          <Link finding={finding} above={subject} />
        </ul>
        {fixesOf(finding).length > 0 && <Fixes fixes={fixesOf(finding)} />}
      </div>
    ))}
  </Card>
);

function evidenceText(item: Evidence): readonly [label: string, text: string] {
  switch (item.kind) {
    case 'log':
      return [
        `${item.previous ? 'previous log' : 'log'} of ${item.container}`,
        [...item.earlierErrors, ...(item.earlierErrors.length > 0 ? ['…'] : []), ...item.lines].join('\n'),
      ];
    case 'termination':
      return [`${item.container} exited with code ${item.exitCode} (${item.reason})`, item.message];
    case 'event':
      return [
        `event ${item.reason}${item.count > 1 ? ` ×${item.count}` : ''}${item.deletedPod ? ', of a deleted pod' : ''}`,
        item.message,
      ];
    case 'status':
      return [`${item.field}: ${item.reason}`, item.message];
    case 'unavailable':
      return [`${item.what} not available: ${item.message}`, ''];
  }
}

export function WhyView({ data }: { readonly data: Explanation }) {
  const { subject, health, headline, findings, evidence, unseen } = data;
  const [problems, risks] = [findings.filter(isProblem), findings.filter((finding) => !isProblem(finding))];
  return (
    <>
      <p class="headline">
        {subject.kind !== 'StatefulSet' && <HealthBadge health={health} />} {headline}
      </p>
      {unseen.length > 0 && (
        <Notice tone="unknown">This explanation may be incomplete. It could not use {unseen.join('; ')}.</Notice>
      )}
      {problems.length > 0 && <Problems findings={problems} subject={subject} />}
      {evidence.length > 0 && (
        <Card title="Evidence">
          {evidence.map((item) => {
            const [label, text] = evidenceText(item);
            return (
              <>
                <p>
                  <SubjectName subject={item.subject} /> <Dim>{label}</Dim>
                </p>
                {text !== '' && <Code text={text} />}
              </>
            );
          })}
          <p class="hint">Secrets are not read, so only well-known patterns are masked.</p>
        </Card>
      )}
      {risks.length > 0 && <Problems findings={risks} subject={subject} title="Risks and notes" />}
    </>
  );
}
