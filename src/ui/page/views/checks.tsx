import type { Checks, SetName } from '../../../operations/index.ts';
import { Badge } from '../../../report/parts.tsx';
import { currentParameters, hrefWith } from '../address.ts';
import { Card, Choices, counted, Dim, Empty, Notice, SetLink } from '../parts.tsx';
import { Fixes, SEVERITY } from './why.tsx';

type CheckFinding = Checks['findings'][number];

const GROUPS = { warning: 'Warnings', risk: 'Risks', note: 'Notes' } as const;

function Item({ finding, named }: { readonly finding: CheckFinding; readonly named: boolean }) {
  const { check, severity, set, says, reason, rule, ways } = finding;
  return (
    <div class="check">
      <Badge {...SEVERITY[severity]} />
      <div>
        <p data-reason={reason}>
          {named && (
            <>
              <SetLink set={set} tab="checks" />:{' '}
            </>
          )}
          {says} <span class="name dim">{check}</span>
        </p>
        <details>
          <summary>{ways.length > 0 ? 'Background and fix' : 'Background'}</summary>
          {rule && (
            <p>
              {rule.text} <Dim>[{rule.source}]</Dim>
            </p>
          )}
          {ways.length > 0 && <Fixes fixes={ways} />}
        </details>
      </div>
    </div>
  );
}

export function ChecksView({ data, set }: { readonly data: Checks; readonly set: SetName | undefined }) {
  const { findings, checked, unchecked, ignored, unreadable } = data;
  const isBySet = set === undefined && currentParameters().by === 'set';
  const groupOf = (each: CheckFinding): string =>
    isBySet ? `${each.set.namespace}/${each.set.name}` : GROUPS[each.severity];
  const choices = [
    { text: 'By severity', href: hrefWith({ by: undefined }), isCurrent: !isBySet },
    { text: 'By StatefulSet', href: hrefWith({ by: 'set' }), isCurrent: isBySet },
  ];
  return (
    <>
      {unchecked > 0 && (
        <Notice tone="unknown">
          {counted(unchecked, 'more StatefulSet')} {unchecked === 1 ? 'was' : 'were'} not checked. Select a namespace,
          or run perdure check.
        </Notice>
      )}
      {unreadable.length > 0 && <Notice tone="unknown">Not checked: {unreadable.join('; ')}.</Notice>}
      <div class="heading headline">
        {counted(findings.length, 'finding')} in {counted(checked, 'StatefulSet')}
        {ignored > 0 && `, and ${ignored} ignored by annotation`}
        <span class="controls">{set === undefined && <Choices label="Grouping" choices={choices} />}</span>
      </div>
      {findings.length === 0 && (
        <Empty title={checked === 0 ? 'There is nothing to check' : 'No check found a problem'} />
      )}
      {[...new Set(findings.map(groupOf))].map((group) => (
        <Card title={group}>
          {findings
            .filter((each) => groupOf(each) === group)
            .map((each) => (
              <Item finding={each} named={set === undefined && !isBySet} />
            ))}
        </Card>
      ))}
    </>
  );
}
