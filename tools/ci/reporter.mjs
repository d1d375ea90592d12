// A Vitest reporter for .ci/run and `npm run verify`. It fails a run with an unexpected skip, and names the files that
// may get a second try.
import { EXPECTED_SKIPS } from '../../tests/expected-skips.mjs';
import { mayRetry } from './second-try.mjs';

function errorsIn(module) {
  const ofSuites = [module, ...module.children.allSuites()].flatMap((each) => each.errors());
  return [...ofSuites, ...[...module.children.allTests('failed')].flatMap((test) => test.result().errors)];
}

function unexpectedSkipsIn(module, selected) {
  const file = module.relativeModuleId;
  return [...module.children.allTests('skipped')].flatMap((test) => {
    const [name, { note }] = [test.fullName, test.result()];
    const isExpected = EXPECTED_SKIPS.some(
      (each) =>
        each.file === file && (each.when ?? true) && (each.test?.test(name) ?? true) && (each.note?.test(note) ?? true),
    );
    const isSelected = selected?.test(name.replaceAll(' > ', ' ')) ?? true;
    return isExpected || !isSelected ? [] : `${file} > ${name.replaceAll('\n', ' ')}${note ? ` (${note})` : ''}`;
  });
}

export default class CiReporter {
  onInit(vitest) {
    this.selected = vitest.config.testNamePattern;
  }

  onTestRunEnd(modules, unhandledErrors, reason) {
    const failed = modules.filter((each) => each.state() === 'failed');
    // After a failure, the tests that build on it skip themselves.
    const skips = modules.flatMap((each) => (failed.includes(each) ? [] : unexpectedSkipsIn(each, this.selected)));
    for (const each of skips) console.log(`unexpected skip: ${each}`);
    if (skips.length > 0) process.exitCode = 1;
    for (const each of modules) if (each.state() === 'passed') console.log(`passed file: ${each.relativeModuleId}`);
    const final = failed.filter((each) => !mayRetry(each.relativeModuleId, errorsIn(each)));
    for (const each of final) console.log(`not retried: ${each.relativeModuleId} failed an assertion about data`);
    if (final.length + skips.length + unhandledErrors.length > 0 || reason === 'interrupted') return;
    for (const each of failed) console.log(`second try: ${each.relativeModuleId}`);
  }
}
