import { readdirSync, readFileSync } from 'node:fs'
import type { Command } from 'commander'
import test from 'ava'
import { createKonor } from '../../../simulations/commands/konor.ts'

const ROOT = new URL('../../../../', import.meta.url)
const UNITS = 'docs/install/'
/**
 * The manual. Excludes the generated CLI reference, which has synopses, and records of past decisions, which may name
 * old flags.
 */
const DOCUMENTS = [
  'README.md',
  ...readdirSync(new URL('docs/', ROOT), { recursive: true, encoding: 'utf8' })
    .filter(path => /\.(md|yaml)$/.test(path) && !/^(adr\/|CHANGELOG|reference\/cli\.md)/.test(path))
    .map(path => `docs/${path}`),
]

const program = createKonor()

/** Returns the problem with a command line, if any. */
function problemOf(line: string): string | undefined {
  const words = (line.match(/(?:'[^']*'|"[^"]*"|\S)+/g) ?? []).slice(1)
  let command: Command = program
  let values = 0
  for (const word of words) {
    if (word === '--' || /^[|>#&]/.test(word)) break
    const flag = /^--?[a-zA-Z][\w-]*/.exec(word)?.[0]
    if (flag !== undefined) {
      const option = [...command.options, ...program.options].find(
        ({ long, short }) => long === flag || short === flag,
      )
      if (option === undefined && flag !== '--help') return `${flag} is no flag of it`
      if (option?.required === true && !word.includes('=')) values++
    } else if (values > 0) values--
    else {
      const subcommand = command.commands.find(candidate => candidate.name() === word)
      if (subcommand !== undefined) command = subcommand
      else if (command.commands.length > 0) return `${word} is no verb of it`
    }
  }
  return undefined
}

test('the checker detects invalid command lines', t => {
  t.is(problemOf('konor rollout undo payments --to 12 -o json'), undefined)
  t.is(problemOf("konor run --group web --check 'nginx -t'"), undefined)
  t.is(problemOf('konor rollout und payments'), 'und is no verb of it')
  t.is(problemOf('konor apply --fast'), '--fast is no flag of it')
})

test('the systemd units start valid commands and support reload', t => {
  const units = readdirSync(new URL(UNITS, ROOT)).filter(name => name.endsWith('.service'))
  t.true(units.length > 1)
  for (const unit of units) {
    const text = readFileSync(new URL(UNITS + unit, ROOT), 'utf8')
    const [, line = ''] = /^ExecStart=(.*)$/m.exec(text) ?? []
    t.regex(text, /^ExecReload=kill -HUP \$MAINPID$/m, unit)
    t.regex(line, /^konor [a-z]/, unit)
    t.is(problemOf(line), undefined, unit)
  }
})

test("the socket's folder outlives the agent, for containers that mount it", t => {
  t.regex(
    readFileSync(new URL(`${UNITS}konor-agent.service`, ROOT), 'utf8'),
    /^RuntimeDirectoryPreserve=yes$/m,
  )
})

test('every command line in the guides is valid', t => {
  let seen = 0
  for (const document of DOCUMENTS) {
    const text = readFileSync(new URL(document, ROOT), 'utf8')
    const blocks = [...text.matchAll(/^```(?:sh|bash|console)?\n(.*?)^```/gms)].flatMap(
      ([, block]) => block?.split('\n') ?? [],
    )
    const inline = [...text.matchAll(/`(konor [a-z][^`\n]*)`/g)].map(([, line]) => line ?? '')
    const lines = [...blocks.map(line => line.replace(/^\$ /, '')), ...inline].filter(line =>
      /^konor [a-z]/.test(line),
    )
    seen += lines.length
    for (const line of lines) t.is(problemOf(line), undefined, `${document}: ${line}`)
  }
  t.true(seen > 30)
})
