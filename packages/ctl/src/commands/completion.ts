/**
 * completion: prints a shell's completion script. The scripts of bash, zsh and fish only pass the line to
 * `completion/complete.ts`, which describes its answer. None of them evaluates a candidate.
 */

import { globalFlags } from '../args/globals.ts';
import { type Command, type CommandGroup, isGroup, PROGRAM, type Run } from '../command.ts';
import { badArgs } from '../exit.ts';

/** The bash 3 of macOS has neither `mapfile` nor `compopt`. */
const BASH = `_${PROGRAM}() {
  local line options="+o default"
  COMPREPLY=()
  while IFS= read -r line; do
    case $line in
    f) options="-o default" ;;
    p*) COMPREPLY+=("\${line#?}"); options="+o default -o nospace" ;;
    *) COMPREPLY+=("\${line#?}") ;;
    esac
  done < <("\${1/#\\~/$HOME}" __complete bash "\${COMP_LINE:0:COMP_POINT}" "$2" 2>/dev/null </dev/null)
  compopt $options 2>/dev/null
}
complete -o default -F _${PROGRAM} ${PROGRAM} ctl
`;

const ZSH = `#compdef ${PROGRAM} ctl
_${PROGRAM}() {
  local line="\${(j: :)words[1,CURRENT-1]} $QIPREFIX$PREFIX" program=\${(Q)words[1]}
  local -a answer whole folders
  answer=(\${(f)"$("\${program/#\\~/$HOME}" __complete zsh "$line" 2>/dev/null </dev/null)"})
  if [[ $answer[1] == f ]]; then
    compset -P '--*='
    _files
    return
  fi
  whole=(\${\${(M)answer:#w*}#?})
  folders=(\${\${(M)answer:#p*}#?})
  compadd -a whole
  compadd -S '' -a folders
  (( $#answer ))
}
if [[ $funcstack[1] == _* ]]; then _${PROGRAM}; else compdef _${PROGRAM} ${PROGRAM} ctl; fi
`;

const FISH = `function __${PROGRAM}_complete
  set -l program (commandline -opc | string match -rv '^\\w+=' | string replace -r '^~' $HOME)[1]
  type -q -- $program; or return
  set -l answer ($program __complete fish (commandline -cp | string collect) 2>/dev/null </dev/null)
  if test "$answer" = f
    __fish_complete_path (commandline -ct | string replace -r '^--[^=]*=' '')
  else if set -q answer[1]
    string sub -s 2 -- $answer
  end
end
complete -c ${PROGRAM} -c ctl -f -a '(__${PROGRAM}_complete)'
`;

type Entries = readonly (Command | CommandGroup)[];

export const completion =
  (entries: Entries): Run =>
  async (context, { args }) => {
    const scripts = new Map(
      Object.entries({ bash: BASH, zsh: ZSH, fish: FISH, powershell: powershell(entries) }),
    );
    const script = args.length === 1 ? scripts.get(args[0]!) : undefined;
    if (script === undefined)
      throw badArgs(`completion takes the name of a shell: ${[...scripts.keys()].join(', ')}`);
    context.io.stdout(script);
  };

/** The completions for each command path. */
function table(entries: Entries): [path: string, words: string[]][] {
  const flagsOf = (command: Command): string[] => Object.keys(command.flags).map((name) => `--${name}`);
  const rows: [string, string[]][] = [['', entries.map(({ name }) => name)]];
  for (const entry of entries) {
    if (!isGroup(entry)) rows.push([entry.name, flagsOf(entry)]);
    else {
      rows.push([entry.name, entry.commands.map(({ name }) => name)]);
      for (const command of entry.commands) rows.push([`${entry.name} ${command.name}`, flagsOf(command)]);
    }
  }
  return rows;
}

/** It knows commands and flags, but no keys. */
function powershell(entries: Entries): string {
  const globals = Object.keys(globalFlags).map((name) => `--${name}`);
  const rows = table(entries).map(([path, words]) => {
    const list = [...words, ...globals].map((word) => `'${word}'`).join(', ');
    return `    '${path}' = @(${list})`;
  });
  return `Register-ArgumentCompleter -Native -CommandName ${PROGRAM}, ctl -ScriptBlock {
  param($wordToComplete, $commandAst, $cursorPosition)
  $table = @{
${rows.join('\n')}
  }
  $path = @($commandAst.CommandElements | Select-Object -Skip 1 | ForEach-Object { "$_" } |
    Where-Object { $_ -notlike '-*' -and $_ -ne $wordToComplete } | Select-Object -First 2) -join ' '
  if (-not $table.ContainsKey($path)) { $path = ($path -split ' ')[0] }
  $table[$path] | Where-Object { $_ -like "$wordToComplete*" }
}
`;
}
