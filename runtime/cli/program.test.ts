import test from 'ava'
import { createKonor } from '../../simulations/commands/konor.ts'
import { reportError } from './run-program.ts'
import { COMMANDS_OF_OTHER_TOOLS } from './unknown-commands.ts'

async function refusalOf(...args: string[]): Promise<{ readonly exitCode: number; readonly text: string }> {
  let text = ''
  const program = createKonor().configureOutput({ writeErr: written => void (text += written) })
  const thrown = await program.parseAsync(args, { from: 'user' }).catch((error: unknown) => error)
  return { exitCode: reportError(thrown, false).exitCode, text }
}

test('help lists every command in a group', t => {
  const program = createKonor()
  for (const command of program.commands) t.not(command.helpGroup(), '', command.name())
  t.notRegex(program.helpInformation(), /^Commands:/m)
})

test('an unknown command that exists elsewhere fails with suggestions', async t => {
  const set = await refusalOf('set', '/shop', 'a=1', '--wait')
  t.is(set.exitCode, 2)
  t.regex(set.text, /^error: unknown command 'set'\nDid you mean:\n {2}konor config set PATH KEY=VALUE\n/)
  t.is(set.text.match(/konor config set/g)?.length, 1)
  t.regex((await refusalOf('drain', '--help')).text, /konor node drain NAME/)
  t.regex((await refusalOf('aply')).text, /Did you mean apply\?/)
})

test("every suggestion for another tool's command exists", t => {
  const program = createKonor()
  for (const [word, suggestions] of COMMANDS_OF_OTHER_TOOLS) {
    t.false(
      program.commands.some(command => command.name() === word),
      word,
    )
    for (const suggestion of suggestions) {
      const [, name, second] = suggestion.split(' ')
      const command = program.commands.find(one => one.name() === name)
      const isAlone = command?.commands.length === 0 || second?.startsWith('--') === true
      const isWhole = isAlone || command?.commands.some(one => one.name() === second)
      t.true(isWhole, suggestion)
      for (const flag of suggestion.match(/(?<= )-[a-z-]+/g) ?? [])
        t.true(
          command?.options.some(({ short, long }) => flag === short || flag === long),
          suggestion,
        )
    }
  }
})

test("a command's help shows its own options and examples, and only refers to the global options", async t => {
  const helpOf = async (...words: string[]): Promise<string> => {
    let text = ''
    const program = createKonor()
    const command = words.reduce((at, word) => at.commands.find(one => one.name() === word) ?? at, program)
    command.configureOutput({ writeOut: written => void (text += written) })
    await program.parseAsync([...words, '--help'], { from: 'user' }).catch(() => undefined)
    return text
  }
  const help = await helpOf('config', 'set')
  t.regex(
    help,
    /^Usage: konor config set .*\n\nSet keys in one job\.\n[^]*\nOptions:\n[^]*--seal[^]*\nExamples:\n/,
  )
  t.regex(help, /\nRun "konor --help" for the global options.*\n$/)
  t.notRegex(help, /--api-key-file/)
  t.regex(
    await helpOf(),
    /^Konorkestra rolls out .*\n.*\n\nUsage: konor .*\n\nGet started:\n[^]*\nOptions:\n[^]*--api-key-file/,
  )
})
