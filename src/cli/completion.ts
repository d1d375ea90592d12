import { Argument, type Command } from 'commander';

/** Completion scripts by shell. Each gets its candidates from `perdure`, and falls back to file names. */
const SCRIPTS = {
  bash: `_perdure() {
  local IFS=$'\\n'
  COMPREPLY=($(perdure completion candidates -- "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null))
}
complete -o default -F _perdure perdure`,
  zsh: `#compdef perdure
_perdure() {
  local -a found
  found=(\${(f)"$(perdure completion candidates -- "\${(@)words[2,CURRENT]}" 2>/dev/null)"})
  if (( $#found )); then compadd -a found; else _files; fi
}
if [ "$funcstack[1]" = _perdure ]; then _perdure; else compdef _perdure perdure; fi`,
  fish: `function __perdure_candidates
  set -l current (commandline -ct)
  perdure completion candidates -- (commandline -opc)[2..-1] "$current" 2>/dev/null
  or __fish_complete_path "$current"
end
complete -c perdure -f -a '(__perdure_candidates)'`,
} as const;

/**
 * Returns the completions for the word being typed. `words` holds the arguments after `perdure`, ending with that word.
 */
export function candidatesFor(program: Command, words: readonly string[]): readonly string[] {
  const before = words.slice(0, -1);
  const current = words.at(-1) ?? '';
  const command = before.reduce(
    (parent, word) => parent.commands.find((each) => each.name() === word) ?? parent,
    program,
  );
  const help = command.createHelp();
  const options = help.visibleOptions(command);
  const pending = options.find(({ long, short, required }) => required && [long, short].includes(before.at(-1) ?? ''));
  const operands = command.registeredArguments.flatMap(({ argChoices }) => argChoices ?? []);
  const all =
    pending !== undefined
      ? (pending.argChoices ?? [])
      : current.startsWith('-')
        ? options.flatMap(({ long }) => long ?? [])
        : [...help.visibleCommands(command).map((each) => each.name()), ...operands];
  return all.filter((candidate) => candidate.startsWith(current));
}

export function registerCompletion(program: Command): void {
  program
    .command('completion')
    .description('print a shell completion script')
    .addArgument(new Argument('<shell>').choices(Object.keys(SCRIPTS)))
    .action((shell: keyof typeof SCRIPTS) => void process.stdout.write(`${SCRIPTS[shell]}\n`))
    .command('candidates', { hidden: true })
    .argument('[words...]')
    .action((words: readonly string[]) => {
      const found = candidatesFor(program, words);
      process.stdout.write(found.map((candidate) => `${candidate}\n`).join(''));
      if (found.length === 0) process.exitCode = 1;
    });
}
