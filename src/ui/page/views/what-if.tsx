import { useEffect, useState } from 'preact/hooks';
import type { SetName } from '../../../operations/index.ts';
import { Sections } from '../../../report/blocks.tsx';
import type { HtmlReport, Section } from '../../../report/model.ts';
import { Badge } from '../../../report/parts.tsx';
import type { WhatIfResult } from '../../protocol.ts';
import { currentParameters, href, hrefWith, navigate } from '../address.ts';
import { Command, counted, Empty, Notice } from '../parts.tsx';
import { request } from '../session.ts';

const EXAMPLES = [
  'drain NODE',
  'lose-zone ZONE',
  'delete-pod POD',
  'roll set=NAME IMAGE never-ready=1 then undo set=NAME',
];

/** Renders a simulation report. If `set` is given, the timelines of all other StatefulSets are collapsed. */
function ReportSections({ report, set }: { readonly report: HtmlReport; readonly set: SetName | undefined }) {
  const { sections, summary = [] } = report;
  const isOther = ({ heading, blocks }: Section): boolean =>
    set !== undefined && blocks[0]?.kind === 'timeline' && heading !== `${set.namespace}/${set.name}`;
  const others = sections.filter(isOther);
  return (
    <>
      <Sections
        sections={[...sections.filter((each) => !isOther(each)), { heading: 'Assumptions', blocks: summary }]}
        level={3}
      />
      {others.length > 0 && (
        <details>
          <summary>{counted(others.length, 'other StatefulSet')} in the namespace</summary>
          <Sections sections={others} level={3} />
        </details>
      )}
    </>
  );
}

function Simulation(props: { readonly address: string; readonly scenario: string; readonly set: SetName | undefined }) {
  const { address, scenario, set } = props;
  const [result, setResult] = useState<WhatIfResult | Error>();
  useEffect(() => {
    const stop = new AbortController();
    request(address, stop.signal)
      .then((response) => response.json())
      .then(setResult, setResult);
    return () => stop.abort();
  }, [address]);
  if (result === undefined)
    return (
      <p class="loading" role="status">
        Simulating…
      </p>
    );
  if (result instanceof Error) return <Notice tone="bad">{result.message}</Notice>;
  const { reports, command } = result;
  const titles = reports.length === 1 ? ['Result'] : ['With DataPolicies', 'Without DataPolicies'];
  return (
    <>
      <Notice tone="neutral">
        <strong>Simulated: {scenario}.</strong> It ran on a copy of the namespace, in virtual time. The cluster was not
        changed.
      </Notice>
      <div class="side-by-side">
        {reports.map((report, index) => (
          <section>
            <div class="heading">
              <h2>{titles[index]}</h2>
              {report.verdict && <Badge {...report.verdict} />}
            </div>
            <ReportSections report={report} set={set} />
          </section>
        ))}
      </div>
      <p class="hint">The same in a terminal:</p>
      <Command text={command} />
    </>
  );
}

export function WhatIfView({
  set,
  namespaces,
}: {
  readonly set: SetName | undefined;
  readonly namespaces: readonly string[];
}) {
  const { scenario, draft, namespace: chosen } = currentParameters();
  const namespace = set?.namespace ?? chosen ?? (namespaces.length === 1 ? namespaces[0] : undefined);
  const [runs, setRuns] = useState(0);
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const words = String(new FormData(event.currentTarget as HTMLFormElement).get('scenario')).trim();
    navigate(hrefWith({ scenario: words || undefined, draft: undefined }));
    setRuns(runs + 1);
  };
  if (namespace === undefined)
    return (
      <Empty title="Select a namespace">
        <p>A simulation runs on a copy of one namespace.</p>
      </Empty>
    );
  const address = href('/api/what-if', { namespace, scenario });
  return (
    <>
      <form class="card scenario" onSubmit={submit}>
        <label for="scenario">What if…</label>
        <input
          key={scenario ?? draft}
          id="scenario"
          name="scenario"
          defaultValue={scenario ?? draft ?? ''}
          spellcheck={false}
          autocomplete="off"
        />
        <button type="submit">Simulate</button>
        <p class="hint">
          For example:{' '}
          {EXAMPLES.map((example) => (
            <code class="spaced">{example}</code>
          ))}
        </p>
      </form>
      {scenario !== undefined && (
        <Simulation key={`${address} ${runs}`} address={address} scenario={scenario} set={set} />
      )}
    </>
  );
}
