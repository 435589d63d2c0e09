import type { Command } from 'commander'
import { offeredWords, teach } from '../verb.ts'
import { openSession } from '../session.ts'
import { KonorError } from '../../../actors/vocabulary/errors/konor-error.ts'

export function declareCompletion(program: Command): void {
  const verb = program
    .command('completion')
    .summary('print a shell completion script')
    .description('Print a script that completes commands and flags in your shell.')
    .argument('<shell>', SHELLS.join(' | '))
    .action(async (shell: string, _options: object, command: Command) => {
      const { io } = await openSession(command)
      const known = SHELLS.find(name => name === shell)
      if (known === undefined)
        throw new KonorError('KONOR_CLI_USAGE', `unsupported shell ${shell}; expected ${SHELLS.join(', ')}`)
      io.out(renderCompletion(rootOf(command), known))
    })
  teach(verb, {
    examples: [
      ['source <(konor completion bash)', 'Enable completion in bash. Add this line to ~/.bashrc'],
      ['konor completion zsh > "${fpath[1]}/_konor"', 'Install completion for zsh'],
      ['konor completion fish > ~/.config/fish/completions/konor.fish', 'Install completion for fish'],
    ],
    next: 'konor <TAB>.',
  })
}

const SHELLS = ['bash', 'zsh', 'fish'] as const
export type Shell = (typeof SHELLS)[number]

/** One command of the tree: the words that lead to it, and what may follow them. */
interface Place {
  readonly words: readonly string[]
  readonly verbs: readonly { readonly name: string; readonly summary: string }[]
  /** What its first argument may be, where that is known. */
  readonly operands: readonly string[]
  readonly flags: readonly { readonly flag: string; readonly help: string; readonly takesValue: boolean }[]
}

/** A script for the shell that completes every verb and flag of the command tree. */
function renderCompletion(program: Command, shell: Shell): string {
  const places = placesOf(program, [])
  return RENDERERS[shell](program.name(), places)
}

function placesOf(command: Command, words: readonly string[]): Place[] {
  const verbs = command.commands.map(verb => ({ name: verb.name(), summary: verb.summary() }))
  const inherited = command.parent === null ? [] : rootOptions(command)
  const flags = [...command.options, ...inherited].flatMap(option =>
    [option.long, option.short].flatMap(flag =>
      flag ? [{ flag, help: option.description, takesValue: option.required || option.optional }] : [],
    ),
  )
  return [
    { words, verbs, operands: offeredWords(command), flags },
    ...command.commands.flatMap(verb => placesOf(verb, [...words, verb.name()])),
  ]
}

function rootOptions(command: Command): Command['options'] {
  let root = command
  while (root.parent !== null) root = root.parent
  return root.options
}

const RENDERERS: Readonly<Record<Shell, (name: string, places: readonly Place[]) => string>> = {
  bash: renderBash,
  zsh: renderZsh,
  fish: renderFish,
}

/** Finds the place by the words that are no flags, then offers what may follow it. */
function renderBash(name: string, places: readonly Place[]): string {
  const cases = places
    .map(({ words, verbs, operands, flags }) => {
      const names = [...verbs.map(verb => verb.name), ...operands, ...flags.map(({ flag }) => flag)]
      const offered = names.join(' ')
      return `    ${quote(words.join(' '))}) offered=${quote(offered)} ;;`
    })
    .join('\n')
  const known = places.map(({ words }) => words.join(' ')).filter(words => words !== '')
  return `# bash completion of ${name}
_${name}() {
  local current="\${COMP_WORDS[COMP_CWORD]}" place="" offered="" word tried
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    tried="\${place:+$place }$word"
    case "$tried" in
      ${known.map(quote).join('|')}) place="$tried" ;;
    esac
  done
  case "$place" in
${cases}
  esac
  COMPREPLY=($(compgen -W "$offered" -- "$current"))
  if [ \${#COMPREPLY[@]} -eq 0 ]; then COMPREPLY=($(compgen -f -- "$current")); fi
}
complete -F _${name} ${name}
`
}

/** Zsh runs bash completions; its own format would say the same again. */
function renderZsh(name: string, places: readonly Place[]): string {
  return `#compdef ${name}
autoload -U +X bashcompinit && bashcompinit
${renderBash(name, places)}`
}

function renderFish(name: string, places: readonly Place[]): string {
  const lines = places.flatMap(({ words, verbs, operands, flags }) => {
    const condition =
      words.length === 0
        ? verbs.length > 0
          ? `not __fish_seen_subcommand_from ${verbs.map(verb => verb.name).join(' ')}`
          : 'true'
        : words.map(word => `__fish_seen_subcommand_from ${word}`).join('; and ')
    const start = `complete -c ${name} -n ${quote(condition)}`
    return [
      ...verbs.map(verb => `${start} -f -a ${quote(verb.name)} -d ${quote(verb.summary)}`),
      ...operands.map(operand => `${start} -f -a ${quote(operand)}`),
      ...flags
        .filter(({ flag }) => flag.startsWith('--'))
        .map(
          ({ flag, help, takesValue }) =>
            `${start} -l ${flag.slice(2)}${takesValue ? ' -r' : ''} -d ${quote(help)}`,
        ),
    ]
  })
  return `# fish completion of ${name}\n${lines.join('\n')}\n`
}

function quote(text: string): string {
  return `'${text.replaceAll("'", String.raw`'\''`)}'`
}

/** The program that a command belongs to. */
function rootOf(command: Command): Command {
  let root = command
  while (root.parent !== null) root = root.parent
  return root
}
