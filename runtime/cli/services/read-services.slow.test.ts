import { symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { Option } from 'commander'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { declareRun } from '../commands/run.ts'
import { runKonor } from '../../../simulations/kit/spawn-konor.test.kit.ts'
import { readServices } from './read-services.ts'
import { CliCommand } from '../cli-command.ts'

const program = new CliCommand()
declareRun(program)
const OPTIONS = [...(program.commands[0]?.options ?? []), new Option('--later <text>')]
const service = (fields: string): string => `services:\n  a:\n    group: g\n    ${fields}\n`

test('any flag is a field of a service, and values keep their text in any encoding', t => {
  const file = join(tempDir(t), 's.yaml')
  const text = service('later: 0640\n    file: [a.json, b.env]\n    once: true\n    command: [sleep, 1.0]')
  for (const encoding of ['utf8', 'utf16le'] as const) {
    writeFileSync(file, `\ufeff${text.replaceAll('\n', '\r\n')}`, encoding)
    const [read] = readServices(file, OPTIONS)
    t.like(read?.flags.opts(), { group: 'g', later: '0640', file: ['a.json', 'b.env'], once: true })
    t.deepEqual(read?.line, ['sleep', '1.0'])
  }
})

test('a flag with an optional value takes a boolean or that value', t => {
  const file = join(tempDir(t), 's.yaml')
  const read = ['true', 'false', 'A,B'].map(value => {
    writeFileSync(file, service(`interpolate: ${value}`))
    return readServices(file, OPTIONS)[0]?.flags.opts()['interpolate']
  })
  t.deepEqual(read, [true, undefined, 'A,B'])
})

test('a malformed services file is rejected with its line', t => {
  const file = join(tempDir(t), 's.yaml')
  const many = Array.from({ length: 33 }, (_, at) => `  s${at}: { group: g }\n`).join('')
  for (const [text, message] of [
    ['', /s.yaml:1: expected `services:`/],
    ['service: {}', /:1: unknown field "service" \(did you mean "services"/],
    [service('relaod: x'), /:4: service a: unknown field "relaod" \(did you mean "reload"/],
    [service('group: h'), /:4: invalid YAML/],
    [service('command: sleep 1'), /:4: service a: command must be a list/],
    [service('once: yes'), /:4: service a: once must be true or false/],
    [service('check: [a, b]'), /:4: service a: check takes one value/],
    [service('check: { a: b }'), /:4: service a: check must be text/],
    [service('check:'), /:4: service a: check is empty/],
    ['services:\n  a b: {}', /:2: expected a service name/],
    [`services:\n${many}`, /:34: expected at most 32 services/],
    ['#'.repeat(256 * 1024 + 1), /at most 256 KiB/],
  ] as const) {
    writeFileSync(file, text)
    t.throws(() => readServices(file, OPTIONS), { message })
  }
})

test('konor run --services rejects conflicts and unusable flags with their line', async t => {
  const home = tempDir(t)
  symlinkSync('a.json', join(home, 'link.json'))
  const cases = [
    ['file: link.json', /:5: service b: service a already writes .*a.json/],
    ['process: a\n    reload: x', /:5: service b: service a is already the process a in group g/],
    ['grace: soon\n    command: [x]', /:5: service b: --grace soon: expected a duration/],
    ['resolve: valut\n    reload: x', /:5: service b: --resolve accepts/],
    ['template: missing=out', /:5: service b: --template missing: cannot read/],
    ['scrape-metric: a_total\n    reload: x', /:5: service b: --scrape-metric needs --scrape/],
    ['access-log: "-"\n    reload: x', /:5: service b: --access-log - needs a command/],
    ['access-log: a\n    scrape: http://localhost/m\n    reload: x', /:5: .* combined with --scrape/],
    ['access-log-format: "{status}"\n    reload: x', /:5: .* needs --access-log/],
    ['access-log-format: "{code}"\n    access-log: a\n    reload: x', /:5: .* unknown field \{code\}/],
    ['once: false', /:3: service b: expected a command/],
  ] as const
  for (const [fields, message] of cases) {
    const text = `services:\n  a: { group: g, file: a.json }\n  b:\n    group: g\n    ${fields}\n`
    writeFileSync(join(home, 's.yaml'), text)
    const { code, err } = await runKonor(home, ['run', '--services', 's.yaml'])
    t.is(code, 2)
    t.regex(err, message)
  }
  t.regex((await runKonor(home, ['run', '--services', 's.yaml', '--once'])).err, /--once cannot be combined/)
})
