// Runs the request's commands in order, and stops at the first failure. See `Command` in client.ts.
for (const { host = LOCAL, command, thenWaitMs = 0 } of EJSON.parse(env.PERDURE_REQUEST)) {
  open(host).admin.runCommand(command);
  sleep(thenWaitMs);
}
