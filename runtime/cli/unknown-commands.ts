import type { Command } from 'commander'

const LISTS = ['konor get KIND']
const REMOVALS = ['konor delete KIND NAME', 'konor config rm PATH KEY', 'konor node remove NAME']
const UNDOS = ['konor job undo ID', 'konor rollout undo GROUP', 'konor config undo PATH']
const EDITS = ['konor config set PATH KEY=VALUE', 'konor apply -f FILE']
const LOGS = ['konor watch', 'konor get audit', 'konor config history PATH', 'konor job log ID']
const JOINS = ['konor token create GROUP', 'konor agent --token TOKEN']

/** Maps the commands of other tools to their equivalents here. Names of our own subcommands need no entry. */
export const COMMANDS_OF_OTHER_TOOLS: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    add: EDITS,
    create: ['konor apply -f FILE'],
    destroy: ['konor delete deployment PATH'],
    edit: EDITS,
    events: ['konor watch'],
    inspect: ['konor describe KIND NAME', 'konor ui'],
    join: JOINS,
    list: LISTS,
    log: LOGS,
    logs: LOGS,
    ls: LISTS,
    patch: EDITS,
    put: EDITS,
    remove: REMOVALS,
    revert: UNDOS,
    rm: REMOVALS,
    rollback: UNDOS,
    serve: ['konor up'],
    set: EDITS,
    show: ['konor describe KIND NAME'],
    start: ['konor up', 'konor agent --token TOKEN'],
    status: ['konor get groups'],
    unfreeze: ['konor thaw'],
    update: EDITS,
  }),
)

/**
 * Suggests likely commands for an unknown command. This replaces Commander's typo guess, which would be `get` for
 * `konor set`.
 */
export function suggestCommands(program: Command): void {
  program.configureOutput({
    outputError(text, write) {
      const [error, word = ''] = /^error: unknown command '(.*)'/.exec(text) ?? []
      const lines = commandsFor(program, word).map(command => `  ${command}\n`)
      write(lines.length === 0 ? text : `${error}\nDid you mean:\n${lines.join('')}`)
    },
  })
}

function commandsFor(program: Command, word: string): readonly string[] {
  const listed = COMMANDS_OF_OTHER_TOOLS.get(word) ?? []
  const below = program.commands
    .flatMap(subcommand => subcommand.commands)
    .filter(command => command.name() === word)
    .map(usageOf)
  return [...listed, ...below.filter(usage => !listed.some(one => isSameCommand(one, usage)))]
}

/** Returns a usage line such as `konor job cancel ID`. */
function usageOf(command: Command): string {
  const needed = command.registeredArguments.filter(({ required }) => required)
  const names = needed.map(argument => argument.name().toUpperCase())
  return ['konor', command.parent?.name(), command.name(), ...names].join(' ')
}

function isSameCommand(one: string, other: string): boolean {
  return one.split(' ', 3).join(' ') === other.split(' ', 3).join(' ')
}

/** By default, Commander answers `konor INVALID_BUNDLE_CODES --help` with the help of `konor` and no error. */
export function refuseHelpOfUnknownCommands(command: Command): void {
  const known = new Set(['help', ...command.commands.map(subcommand => subcommand.name())])
  command.on('beforeHelp', ({ error }: { readonly error: boolean }) => {
    const [named] = command.args
    if (error || named === undefined || named.startsWith('-') || known.has(named)) return
    command.error(`error: unknown command '${named}'`, { code: 'commander.unknownCommand' })
  })
  for (const subcommand of command.commands)
    if (subcommand.commands.length > 0) refuseHelpOfUnknownCommands(subcommand)
}
