// Lets a `LogMethod` run commands in a member's pod, so that it can archive the database's transaction log.
import { PassThrough } from 'node:stream';
import type { LogLeader } from '../databases/log/method.ts';
import { type Member, rowsOf } from '../workload/transfer/member.ts';

export const logSourceOf = (member: Member): LogLeader => ({
  name: member.name,
  text: member.text,
  json: member.json,
  rows: async (command, values) => rowsOf(await member.text(command, values)),
  async *stream(command) {
    const output = new PassThrough();
    const running = member.run(command, {}, { output }).then(
      () => output.end(),
      (error: Error) => output.destroy(error),
    );
    try {
      yield* output;
    } finally {
      await running;
    }
  },
});
