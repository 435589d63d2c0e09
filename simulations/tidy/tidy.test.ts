import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { expectNone } from './expect-none.ts'
import { checkLinks, checkShippedLinks } from './links.ts'
import { checkPastedCommands } from './pasted-commands.ts'
import { asSource, findProjectRoot, readProjectFiles, sourcesOf } from './project-files.ts'
import { checkSources, FILE_LINES_MAX } from './source-rules.ts'
import { checkLeaks, checkLicenses, checkNames, checkReadmes, checkTop } from './tree-rules.ts'
import { checkVocabulary } from './vocabulary.ts'
import { checkWorldAccess, findUnusedAdapters } from './world-access.ts'

const files = readProjectFiles(findProjectRoot())
const sources = sourcesOf(files)

test('finds the project, so that the other checks cannot pass vacuously', t => {
  t.true(files.some(file => file.path === 'package.json'))
  t.true(sources.length > 30)
})

test('sources follow the style rules', t => {
  expectNone(t, 'House rules (docs/CONTRIBUTING.md):', checkSources(sources))
})

test('core code does I/O only through ports', t => {
  expectNone(
    t,
    'Only the adapters in simulations/tidy/world-access.ts meet the world:',
    checkWorldAccess(sources),
  )
})

test('the adapter list has no unused entry', t => {
  expectNone(t, 'These no longer do I/O: remove them from ADAPTERS.', findUnusedAdapters(sources))
})

test('the exceptions to the complexity limit only shrink', t => {
  const { overrides } = JSON.parse(readFileSync(join(findProjectRoot(), '.oxlintrc.json'), 'utf8')) as {
    overrides: { files: string[]; rules: object }[]
  }
  const excepted = overrides.filter(({ rules }) => 'complexity' in rules).flatMap(one => one.files)
  t.is(
    excepted.length,
    20,
    'Split a complex function instead of listing it. Lower this number after a removal.',
  )
  t.deepEqual(
    excepted.filter(path => files.every(file => file.path !== path)),
    [],
  )
})

test('the top level has only the allowed files and folders', t => {
  expectNone(t, 'The top level is fixed (docs/architecture.md):', checkTop(files))
})

test('file names are kebab-case and descriptive', t => {
  expectNone(t, 'Names (docs/CONTRIBUTING.md):', checkNames(files))
})

test('every actor and every folder of runtime has a README', t => {
  expectNone(t, 'Add a README:', [...checkReadmes(files, 'actors'), ...checkReadmes(files, 'runtime')])
})

test('every package carries the license', t => {
  expectNone(t, 'A package ships only the files in its folder:', checkLicenses(files))
})

test('no file contains machine paths or registry URLs', t => {
  expectNone(t, 'Committed files must not contain machine paths or registry URLs:', checkLeaks(files))
})

test('links between documents resolve', t => {
  expectNone(t, 'Fix or remove the link:', checkLinks(files))
})

test('shipped documents link only to shipped files', t => {
  expectNone(t, 'Move the target to docs/, or name its path without a link:', checkShippedLinks(files))
})

test('pages, messages, comments and test titles use no retired word', t => {
  expectNone(t, 'Use the standard term (docs/reference/glossary.md):', checkVocabulary(files))
})

test('the commands in pages can be pasted on a Mac', t => {
  expectNone(t, 'The default shell of macOS is zsh, and its tools are not GNU:', checkPastedCommands(files))
})

test('comments and GNU options are found in commands, but not in quotes or here-documents', t => {
  const count = (path: string, block: string): number =>
    checkPastedCommands([{ path, text: `\`\`\`sh\n${block}\n\`\`\`\n` }]).length
  t.is(count('docs/a.md', "npm test  # quick\n# it's quick\nsed -i s/a/b/ c\ntimeout 5 a"), 4)
  t.is(
    count('docs/a.md', "# quick\na '# b' c#d --timeout 5m\ncat <<'END'\na: 1 # b\nEND\nsed -i.bak s/a/b/ c"),
    0,
  )
  t.is(count('README.md', '# quick'), 1)
})

const found = (path: string, text: string) => checkVocabulary([{ path, text }]).length

test('retired words are found in prose and strings, but not in names or code spans', t => {
  t.is(found('docs/a.md', 'The change goes back. The field `it said` stays.'), 1)
  t.is(found('runtime/a.ts', "log('central is away')"), 1)
  t.is(found('runtime/a.ts', "const said = fields.text('said')"), 0)
})

test('retired words are found in comments, except in code spans', t => {
  t.deepEqual(checkVocabulary([{ path: 'runtime/a.tsx', text: 'run()\nstop() // Whoever.' }]), [
    'runtime/a.tsx:2 Whoever: write a noun, such as "user" or "node"',
  ])
  t.is(found('runtime/a.test.ts', '/**\n * The agent tells central.\n */'), 1)
  t.is(found('actors/stored-text.ts', "// It goes back.\nconst text = 'it goes back'"), 1)
  t.is(found('runtime/a.ts', '/** Sets `said` and `it goes back`. */\nconst said = 1'), 0)
})

test('retired words are found in Javadoc and Java strings, but not in names', t => {
  const path = 'agent/java/core/src/main/java/A.java'
  t.is(found(path, '/** @param listener hears of each turn */ String a = "central is away";'), 2)
  t.is(found(path, '/** @param told see {@link #heard} and {@code said} */ void a(int told) {}'), 0)
})

test('retired words are found in test titles, but not in test data', t => {
  t.is(found('runtime/a.test.ts', "test('a change goes back', t => {})"), 1)
  t.is(found('runtime/a.test.kit.ts', 'withHelm(\n  `${said}: nobody waits`,\n  async (t, helm) => {})'), 1)
  t.is(found('runtime/a.test.ts', "test('sets `said`', t => parse('it goes back', t.title))"), 0)
})

/** Counts the source rule violations in one line. */
function breaches(line: string, path = 'runtime/core/leader/a.ts'): number {
  return checkSources([asSource({ path, text: `${line}\n` })]).length
}

test('each source rule catches its violation', t => {
  t.is(breaches(`// ${'TO'}DO: later`), 1)
  t.is(breaches(`test.${'skip'}('x', t => t.is(1, 1))`), 1)
  t.is(breaches(`  t.${'pass'}()`), 1)
  t.is(breaches('await new Promise(resolve => setTimeout(resolve, 100))', 'runtime/a.test.ts'), 1)
  t.is(breaches('export interface IClock {}'), 1)
  t.is(breaches('class JournalImpl {}'), 1)
  t.is(breaches(`// ${'x '.repeat(60)}`), 1)
  t.is(breaches(`f(${'x, '.repeat(40)})`), 1)
  t.is(breaches('a()\n'.repeat(FILE_LINES_MAX + 1)), 1)
})

test('the source rules accept valid code', t => {
  t.is(breaches("const words = 'class JournalImpl'"), 0)
  t.is(breaches('interface Input {}\ninterface Idle {}\nclass Implement {}'), 0)
  t.is(breaches(`  help: '${'x '.repeat(60)}',`), 0)
})

function touches(line: string, path = 'runtime/core/leader/a.ts'): number {
  return checkWorldAccess([asSource({ path, text: `${line}\n` })]).length
}

test('I/O is reported in core code and allowed in adapters', t => {
  const lines = [
    'const now = Date.now()',
    'const now = new Date()',
    'const now = performance.now()',
    'const id = randomUUID()',
    'const x = Math.random()',
    'setTimeout(fire, 10)',
    'const home = process.env.HOME',
    "import { readFile } from 'node:fs/promises'",
    "const net = await import('node:net')",
  ]
  for (const line of lines) {
    t.is(touches(line), 1, line)
    t.is(touches(line, 'runtime/lib/ports/node/a.ts'), 0, line)
    t.is(touches(line, 'runtime/core/leader/a.test.ts'), 0, line)
  }
})

test('code that only resembles I/O is not reported', t => {
  t.is(touches('const day = new Date(wallMs).toISOString()'), 0)
  t.is(touches('registration.process.env'), 0)
  t.is(touches('for (const process of processes) send(process.pid)'), 0)
  t.is(touches("import { createHash } from 'node:crypto'"), 0)
  t.is(touches("import type { Socket } from 'node:net'"), 0)
  t.is(touches('this.#clock.setTimeout(fire)'), 0)
})

test('an adapter without I/O is reported as unused', t => {
  const idle = asSource({ path: 'agent/run/a.ts', text: 'export const a = 1\n' })
  const busy = asSource({ path: 'agent/run/b.ts', text: 'process.exit()\n' })
  t.deepEqual(findUnusedAdapters([idle]), ['agent/run'])
  t.deepEqual(findUnusedAdapters([idle, busy]), [])
})

test('each file tree rule catches its violation', t => {
  const file = (path: string, text = '') => ({ path, text })
  t.is(checkTop([file('src/a.ts'), file('actors/a.ts'), file('.gitignore'), file('LICENSE')]).length, 1)
  t.is(
    checkNames([file('runtime/engineRoom/a.ts'), file('runtime/utils/b.ts'), file('agent/types.ts')]).length,
    3,
  )
  t.deepEqual(
    checkNames([file('runtime/core/leader/a-b.test.ts'), file('docs/adr/0001-x.md'), file('README.md')]),
    [],
  )
  t.is(checkReadmes([file('actors/job/machine.ts'), file('actors/lock/README.md')], 'actors').length, 1)
  const licensed = [file('LICENSE', 'MIT'), file('a/go.mod'), file('a/LICENSE', 'MIT')]
  t.is(checkLicenses([...licensed, file('b/package.json'), file('c/go.mod'), file('c/LICENSE')]).length, 2)
  t.is(checkLinks([file('docs/a.md', 'see [b](b.md), [c](../actors/c.ts#x), [d](https://d)')]).length, 2)
  t.deepEqual(
    checkLinks([file('docs/a.md', '[b](b/), [self](a.md#to-01)\n# To 0.1'), file('docs/b/c.md')]),
    [],
  )
  t.is(checkLinks([file('docs/a.md', '# Top\n[up](#top), [down](#end), [down](a.md#end)')]).length, 2)
  const links = '[code](../actors/a.ts), [start](../README.md), [page](../docs/b.md)'
  t.is(checkShippedLinks([file('docs/a.md', links), file('agent/README.md', links)]).length, 1)
})

test('catches machine paths and registry URLs, and accepts other paths', t => {
  const leaks = (text: string) => checkLeaks([{ path: 'docs/a.md', text }]).length
  const home = ['', 'home', 'someone', 'code'].join('/')
  const registry = ['https:/', 'registry.example.org', 'package'].join('/')
  t.is(leaks(`cd ${home}`), 1)
  t.is(leaks(`"${registry}"`), 1)
  const path = ['/teams/payments', 'work', 'root', 'stripe'].join('/')
  t.is(leaks(`${path}, ./home/x, https://example.org/home/page, $HOME/tmp/x`), 0)
})
