/** Shell completion. The scripts ask this program, so they never go out of date. */
import type { Command } from '../shared/command.ts'

/** Each passes the words before the current one. Bash's own list of words splits HOST:PORT. */
const SCRIPTS = new Map([
  [
    'bash',
    `_ottla() {
  local words
  read -ra words <<< "\${COMP_LINE:0:COMP_POINT}_"
  COMPREPLY=($(compgen -W "$(ottla completion --after "\${words[@]:1:\${#words[@]}-2}")" -- "$2"))
}
complete -o default -F _ottla ottla
`,
  ],
  [
    'zsh',
    `_ottla() {
  compadd -- $(ottla completion --after "\${(@Q)words[2,CURRENT-1]}") || _files
}
compdef _ottla ottla
`,
  ],
  ['fish', `complete -c ottla -a '(ottla completion --after (commandline -opc)[2..])'\n`],
])

export const completionCommand: Command = {
  operands: 'bash|zsh|fish',
  summary: 'Prints a script that completes commands, options, topics and groups. Load it when the shell starts:',
  notes: `  bash   eval "$(ottla completion bash)"
  zsh    eval "$(ottla completion zsh)"     (after compinit)
  fish   ottla completion fish | source`,
  run: ({ operands: [shell = ''], error }) => {
    const script = SCRIPTS.get(shell)
    if (script === undefined) throw error('expected bash, zsh or fish')
    return { json: { script }, text: script }
  },
}
