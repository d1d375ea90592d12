import type { Fault, FaultTarget } from './fault.ts';

function describeTarget(target: FaultTarget): string {
  const [kind, names] =
    'pods' in target ? ['pod', target.pods] : 'nodes' in target ? ['node', target.nodes] : ['zone', target.zones];
  return `${kind}${names.length === 1 ? '' : 's'} ${names.join(', ')}`;
}

function details(fault: Fault): string {
  switch (fault.kind) {
    case 'partition': {
      const { from, direction = 'both' } = fault;
      return `${from === undefined ? '' : ` from ${describeTarget(from)}`}${direction === 'both' ? '' : `, ${direction} only`}`;
    }
    case 'kill':
    case 'pause':
      return fault.container === undefined ? '' : `, container ${fault.container}`;
    case 'disk-slow':
      return `, ${fault.iops} IOPS`;
    case 'packet-loss':
      return `, ${fault.percent}%`;
    case 'delay':
      return `, ${fault.delayMs} ms each way`;
    default:
      return '';
  }
}

/** One line, such as `partition of pod db-0 from zone b, inbound only`. */
export const describeFault = (fault: Fault): string =>
  `${fault.kind} of ${describeTarget(fault.target)}${details(fault)}`;
