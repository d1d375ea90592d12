import { allOf } from '../../../base/promises.ts';
import { tryDirectly, whyNotWanted } from '../../backup/direct/choose.ts';
import { Helpers } from '../../backup/direct/helpers.ts';
import { connect, type Invocation } from '../../backup/direct/piped.ts';
import { EMPTY_PART } from '../../backup/direct/save.ts';
import { requestTo } from '../../backup/direct/served.ts';
import { type Context, failedTo, OperationError } from '../../base/context.ts';

/**
 * Pipes the output of a command in one mover into a command in another, over TLS. `address` returns the receiver's IP
 * address. Returns false, before either command has run, if the movers cannot connect.
 */
export async function sendDirectly(
  context: Context,
  from: Invocation,
  to: Invocation,
  address: () => Promise<string>,
  totalBytes: number,
): Promise<boolean> {
  const isSent = await tryDirectly(context, from.member.name, whyNotWanted(context.transfer), async (defer) => {
    const open = async (invocation: Invocation, direction: 'in' | 'out') => {
      const beside = await new Helpers(context).beside(invocation.member);
      defer(() => beside.agent.stop());
      const piped = await connect(context, beside, direction, invocation);
      defer(piped.close);
      return { agent: beside.agent, piped };
    };
    const [sender, receiver] = await allOf([open(from, 'out'), open(to, 'in')]);
    const server = { ...(await receiver.agent.call('receive', null)), address: await address() };
    await sender.agent
      .call('probe', { ...requestTo(server, EMPTY_PART), method: 'PUT' })
      .catch(failedTo(context, `the movers cannot connect on TCP port ${server.port}`));
    sender.agent.handlers.signPart = async (part) => requestTo(server, part);
    sender.agent.showProgress(context, totalBytes);
    return () =>
      receiver.piped.run(async () => {
        const sent = await sender.piped.run(() => sender.agent.call('forward', null));
        const received = await receiver.agent.call('end', null);
        if (sent !== received) throw new OperationError(`${sent} bytes were sent, but ${received} arrived`);
        return true;
      });
  });
  return isSent !== null;
}
