// Lets a `LogDriver` run commands in a member's pod, so that it can archive the database's transaction log.
import { PassThrough } from 'node:stream';
import type { LogSource } from '../databases/log-driver.ts';
import type { Member } from './transfer/member.ts';

export const logSourceOf = (member: Member): LogSource => ({
  text: (command) => member.text(command),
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
