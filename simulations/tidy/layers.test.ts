import { dirname, join } from 'node:path'
import { readFileSync } from 'node:fs'
import test from 'ava'
import { checkLayers, findInternalImports, findUnusedImports } from './check-layers.ts'
import { findFolderCycles, findLoads } from './import-graph.ts'
import { expectNone } from './expect-none.ts'
import { asSource, findProjectRoot, readProjectFiles, sourcesOf } from './project-files.ts'

const root = findProjectRoot()
const files = sourcesOf(readProjectFiles(root))
const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
  readonly dependencies: Readonly<Record<string, string>>
  readonly peerDependencies: Readonly<Record<string, string>>
}

/** Returns the layer violations of a single import. */
function violations(path: string, specifier: string): string[] {
  return checkLayers(
    [asSource({ path, text: `import { x } from '${specifier}'` })],
    ['fastify', 'pino', 'yaml'],
  )
}

test('imports follow the layer order: actors and policies, runtime, agent, simulations', t => {
  expectNone(
    t,
    'Imports against the layers (docs/architecture.md, Layers):',
    checkLayers(
      files,
      Object.keys({
        ...manifest.dependencies,
        ...manifest.peerDependencies,
      }),
    ),
  )
})

test('the layers list no unused imports', t => {
  expectNone(t, 'No file imports these: remove them from LAYERS.', findUnusedImports(files))
})

test('sibling folders in runtime and agent have no import cycles at any depth', t => {
  const parents = new Set(
    files.map(({ path }) => dirname(path)).filter(folder => /^(runtime|agent)(\/|$)/.test(folder)),
  )
  expectNone(
    t,
    'Folders that need each other are one folder, or lack a port between them:',
    ['runtime', ...parents].flatMap(parent => findFolderCycles(files, parent)),
  )
})

test("an agent loads none of central's code, even transitively", t => {
  const central = [
    'runtime/server/central',
    'runtime/core/leader',
    'runtime/core/kernel',
    'runtime/journal',
    'runtime/server/api',
  ]
  expectNone(
    t,
    'An agent must start and serve without these:',
    findLoads(files, 'agent', [...central, 'xstate', 'sqlite3', 'fastify']),
  )
})

test("the client loads none of central's code and no package, even transitively", t => {
  const central = [
    'runtime/server/central',
    'runtime/core/leader',
    'runtime/core/kernel',
    'runtime/journal',
    'runtime/server/api',
  ]
  const packages = Object.keys(manifest.dependencies)
  expectNone(
    t,
    'Programs of users load these with it:',
    findLoads(files, 'runtime/client', [...central, ...packages]),
  )
})

test('a layer must not import higher layers', t => {
  const refused: readonly (readonly [path: string, specifier: string])[] = [
    ['actors/domain/a.ts', '../job/machine.ts'],
    ['actors/job/a.ts', '../rollout/machine.ts'],
    ['actors/job/a.ts', '../../runtime/lib/ports/clock.ts'],
    ['actors/job/a.ts', 'xstate'],
    ['policies/strong/a.ts', '../../runtime/core/kernel/fold.ts'],
    ['runtime/lib/ports/a.ts', '../../core/kernel/fold.ts'],
    ['runtime/core/leader/a.ts', '../../../agent/store/store.ts'],
    ['runtime/core/leader/a.ts', '../../../simulations/kit/poll-until.test.kit.ts'],
    ['runtime/core/leader/a.ts', './dispatcher.test.ts'],
    ['runtime/core/leader/a.ts', '../../journal/conformance.test.kit.ts'],
    ['runtime/core/leader/a.ts', 'fastify'],
    ['runtime/core/manifest/a.ts', 'fast-check'],
    ['agent/store/a.ts', '../../runtime/server/central/central.ts'],
    ['agent/store/a.ts', '../../runtime/journal/journal.ts'],
    ['agent/sdk/a.ts', '../store/store.ts'],
    ['agent/sdk/a.ts', 'pino'],
    ['docs/examples/a.ts', '../../runtime/core/leader/engine.ts'],
    ['runtime/journal/a.ts', '../core/kernel/fold.ts'],
    ['runtime/core/leader/a.ts', '../../server/central/module.ts'],
    ['runtime/core/leader/a.ts', '../../platform/kinds.ts'],
    ['runtime/server/central/a.ts', '../../platform/module.ts'],
    ['runtime/server/central/a.ts', '../../modules.ts'],
    ['runtime/new-module/a.ts', '../platform/module.ts'],
    ['elsewhere/a.ts', './b.ts'],
  ]
  for (const [path, specifier] of refused) t.is(violations(path, specifier).length, 1, `${path} ${specifier}`)
})

test('a layer may import lower layers', t => {
  const allowed: readonly (readonly [path: string, specifier: string])[] = [
    ['actors/job/a.ts', '../domain/address.ts'],
    ['actors/job/a.ts', './machine.ts'],
    ['policies/strong/a.ts', '../vocabulary/guards.ts'],
    ['runtime/core/leader/a.ts', '../../../actors/job/machine.ts'],
    ['runtime/core/leader/a.ts', 'node:crypto'],
    ['runtime/server/api/a.ts', 'fastify'],
    ['runtime/cli/a.ts', '../../agent/agent.ts'],
    ['agent/store/a.ts', '../../runtime/network/links/link.ts'],
    ['agent/sdk/a.ts', '../socket/frame.ts'],
    ['runtime/core/leader/a.test.ts', '../../../simulations/kit/poll-until.test.kit.ts'],
    ['runtime/new-module/a.ts', '../server/central/module.ts'],
    ['runtime/modules.ts', './new-module/module.ts'],
    ['simulations/world/a.ts', '../../agent/agent.ts'],
  ]
  for (const [path, specifier] of allowed)
    t.deepEqual(violations(path, specifier), [], `${path} ${specifier}`)
})

test('an allowed import that only tests use counts as unused', t => {
  const text = `import { x } from '../../runtime/lib/ports/clock.ts'`
  const idle = findUnusedImports([asSource({ path: 'agent/store/a.test.ts', text })])
  t.true(idle.includes('agent → runtime/lib/ports'))
  const needed = findUnusedImports([asSource({ path: 'agent/store/a.ts', text })])
  t.deepEqual(
    idle.filter(entry => !needed.includes(entry)),
    ['agent → runtime/lib/ports'],
  )
})

test('finds a folder cycle and lists each import', t => {
  const cyclic = [
    { path: 'runtime/a/one.ts', text: `import { x } from '../b/two.ts'` },
    { path: 'runtime/b/two.ts', text: `import { x } from '../c/three.ts'` },
    { path: 'runtime/c/three.ts', text: `\nimport type { X } from '../a/one.ts'` },
    { path: 'runtime/c/three.test.ts', text: `import { x } from '../b/two.ts'` },
  ].map(asSource)
  const cycles = findFolderCycles(cyclic, 'runtime')
  t.is(cycles.length, 1)
  t.regex(cycles[0] ?? '', /^a → b → c → a\n/)
  t.regex(cycles[0] ?? '', /c → a: runtime\/c\/three\.ts:2 imports runtime\/a\/one\.ts/)
})

test('finds transitive loads and ignores type imports', t => {
  const chain = [
    { path: 'agent/a.ts', text: `import { x } from '../runtime/network/links/b.ts'` },
    {
      path: 'runtime/network/links/b.ts',
      text: `import { x } from '../../core/leader/c.ts'\nimport type { Y } from '../../core/kernel/d.ts'`,
    },
  ].map(asSource)
  t.deepEqual(findLoads(chain, 'agent', ['runtime/core/leader', 'runtime/core/kernel']), [
    'agent/a.ts\n    → runtime/network/links/b.ts\n    → runtime/core/leader/c.ts',
  ])
})

test('the CLI, the inspector and the API reach central only through runtime/core/contract', t => {
  expectNone(
    t,
    'Get it through `Control`, or move the type to runtime/core/contract:',
    findInternalImports(files),
  )
  const text = `import type { Leader } from '../../../core/leader/leader.ts'`
  t.is(findInternalImports([asSource({ path: 'runtime/server/api/routes/a.ts', text })]).length, 1)
})
