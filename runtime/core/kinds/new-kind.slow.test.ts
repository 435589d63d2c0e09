import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import test, { type ExecutionContext } from 'ava'
import { startTestCentral } from '../../../simulations/kit/central.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { createKonor } from '../../../simulations/commands/konor.ts'
import { array, closed, time, text, integer } from '../manifest/json-schema.ts'
import { nameSchema } from '../manifest/schemas.ts'
import { plainKind } from './plain-kind.ts'
import { REGISTRY } from '../../modules.ts'
import { createRegistry } from '../leader/registry.ts'
import { updateSpec } from '../leader/commands/update-spec.ts'
import { operatorsOnly } from '../leader/commands/role-checks.ts'

// Three kinds that exist only in this file.

const crew = plainKind<{ readonly members: readonly string[] }>({
  kind: 'Crew',
  plural: 'crews',
  namedBy: 'name',
  spec: closed({ members: array(nameSchema) }, { motto: text(), since: time }),
  columns: [{ title: 'MEMBERS', cell: ({ members }) => members.join(',') }],
})

const berth = plainKind<{ readonly crew: string }>({
  kind: 'Berth',
  plural: 'berths',
  namedBy: 'path',
  spec: closed({ crew: nameSchema }),
  columns: [{ title: 'CREW', cell: ({ crew }) => crew }],
  references: [{ at: 'crew', kind: 'crew', needs: 'viewer' }],
})

const counter = plainKind<{ readonly value: number }>({
  kind: 'Counter',
  plural: 'counters',
  namedBy: 'name',
  spec: closed({ value: integer }),
  columns: [{ title: 'VALUE', cell: ({ value }) => value }],
  actions: [{ name: 'increment', summary: 'Add one to a counter', command: 'increment-counter' }],
})

const increment = updateSpec<{ value: number }>('counter', 'increment', ({ value }) => ({ value: value + 1 }))

const registry = createRegistry([
  ...REGISTRY.modules,
  {
    kinds: [crew, berth, counter],
    commands: () => ({ 'increment-counter': { scope: 'admin', authorize: operatorsOnly, apply: increment } }),
  },
])

const MANIFEST = `apiVersion: konorkestra/v1
kind: Berth
metadata: { path: /harbour/north }
spec: { crew: night }
---
apiVersion: konorkestra/v1
kind: Crew
metadata: { name: night, labels: { shift: late } }
spec: { members: [ana, bo], since: '2026-01-02T03:04:05Z' }
`

async function central(t: ExecutionContext, dataDir: string) {
  const running = await startTestCentral(t, { dataDir, registry })
  const api = (method: string, path: string, headers: Readonly<Record<string, string>> = {}) =>
    running.root(method, path, undefined, headers)
  const konor = (...args: readonly string[]): Promise<string> =>
    captureOutput(args, ['--url', running.url, '--api-key-file', running.adminKeyFile])
  return { ...running, api, konor }
}

/** Runs `konor` with these kinds and returns its standard output. */
async function captureOutput(args: readonly string[], connection: readonly string[]): Promise<string> {
  const { write } = process.stdout
  let output = ''
  process.stdout.write = (chunk: string | Uint8Array): boolean => {
    output += String(chunk)
    return true
  }
  try {
    await createKonor(registry.kinds).parseAsync(['node', 'konor', ...connection, ...args])
  } finally {
    process.stdout.write = write
  }
  return output
}

test.serial(
  'a kind defined in one file works in manifests, the API and the CLI, and survives a restart',
  async t => {
    const home = tempDir(t)
    const file = join(home, 'crews.yaml')
    writeFileSync(file, MANIFEST)
    const first = await central(t, join(home, 'data'))
    const plan = JSON.parse(await first.konor('plan', '-f', file, '-o', 'json'))
    t.deepEqual(
      plan.plan.documents.map(({ address }: { address: string }) => address),
      ['berth/harbour/north', 'crew/night'],
    )
    t.regex(await first.konor('apply', '-f', file, '--plan', plan.digest, '--wait'), /succeeded/)
    t.is(await first.konor('diff', '-f', file), 'no changes\n')
    writeFileSync(file, MANIFEST.replace('[ana, bo]', '[ana]'))
    await first.konor('apply', '-f', file, '--wait')
    await first.close()

    const { api, konor } = await central(t, join(home, 'data'))
    const night = { name: 'night', members: ['ana'], labels: { shift: 'late' }, version: 2, by: 'key/admin' }
    t.like((await api('GET', 'crews/night')).body, night)
    t.like((await api('GET', 'crews')).body, { items: [night], next: null })
    t.like((await api('GET', 'berths/harbour/north')).body, { path: '/harbour/north', crew: 'night' })
    const { paths, components } = (await api('GET', 'openapi.json')).body
    t.deepEqual(Object.keys(paths['/api/v1/crews/{name}']), ['get', 'delete'])
    t.like(components.schemas.Crew.properties, { members: { type: 'array' }, version: { type: 'integer' } })

    t.regex(await konor('get', 'crews'), /^NAME +MEMBERS +VERSION +UPDATED\nnight +ana +2 /)
    t.is(await konor('get', 'berths', '-o', 'name'), 'berth/harbour/north\n')
    for (const [index, args] of [['crews'], ['berths'], ['berth', '/harbour/north']].entries()) {
      const printed = join(home, `printed-${index}.yaml`)
      writeFileSync(printed, await konor('get', ...args, '-o', 'yaml'))
      t.is(await konor('diff', '-f', printed), 'no changes\n', 'what is printed can be declared')
    }
    t.regex(await konor('describe', 'crew', 'night'), /\nSpec\nsince: 2026.*\nmembers:\n {2}- ana\n/)
    t.regex(await konor('get', 'actors', '-o', 'name'), /^actor\/crew\/night$/m)
    t.regex(await konor('completion', 'bash'), /'get'\) offered='configsets .*crews berths/)
    const { items } = (await api('GET', 'audit?resource=berth/harbour/north')).body
    t.like(items[0], { action: 'apply', detail: { documents: [{ before: 0, after: 1 }, { before: 0 }] } })
  },
)

test.serial('deletion uses compare-and-swap and protects referenced resources', async t => {
  const home = tempDir(t)
  const file = join(home, 'crews.yaml')
  writeFileSync(file, MANIFEST)
  const { api, konor } = await central(t, join(home, 'data'))
  const berthOnly = MANIFEST.slice(0, MANIFEST.indexOf('---'))
  writeFileSync(join(home, 'alone.yaml'), berthOnly)
  await t.throwsAsync(konor('apply', '-f', join(home, 'alone.yaml')), {
    message: /crew\/night.*does not exist/s,
  })
  await konor('apply', '-f', file, '--wait')
  t.like(await api('DELETE', 'crews/night'), { status: 409, body: { code: 'KONOR_ENGINE_IN_USE' } })
  await konor('delete', 'berth', '/harbour/north', '--wait')
  t.is((await api('DELETE', 'crews/night', { 'if-match': '"7"' })).status, 412)
  t.is((await api('DELETE', 'crews/night', { 'if-match': '"1"', prefer: 'wait=20' })).status, 200)
  t.is((await api('GET', 'crews/night')).status, 404)
  t.deepEqual((await api('GET', 'crews')).body.items, [])
  await konor('apply', '-f', file, '--wait')
  t.is((await api('GET', 'crews/night')).body.version, 3)
})

test.serial(
  "a kind's action runs once per idempotency key, is authorized and audited, and replays",
  async t => {
    const home = tempDir(t)
    const file = join(home, 'counter.yaml')
    const declare = (value: number) =>
      writeFileSync(
        file,
        `{ apiVersion: konorkestra/v1, kind: Counter, metadata: { name: a }, spec: { value: ${value} } }`,
      )
    declare(0)
    const first = await central(t, join(home, 'data'))
    await first.konor('apply', '-f', file, '--wait')
    t.is(await first.konor('counter', 'increment', 'a'), 'counter/a: increment succeeded\n')
    const once = { 'idempotency-key': 'k' }
    t.like(await first.api('POST', 'counters/a/increment', once), { status: 200, body: { value: 2 } })
    t.like(await first.api('POST', 'counters/a/increment', once), { status: 200, body: { value: 2 } })
    t.is((await first.api('POST', 'counters/b/increment')).status, 404)
    const { key } = JSON.parse(await first.konor('key', 'create', 'viewer', '--read-only', '-o', 'json'))
    t.is((await first.api('POST', 'counters/a/increment', { 'x-api-key': key })).status, 403)
    await first.close()

    const { api, konor } = await central(t, join(home, 'data'))
    t.like((await api('GET', 'counters/a')).body, { value: 2, version: 3 })
    t.is((await api('GET', 'audit?action=counter.increment&resource=counter/a')).body.items.length, 2)
    declare(2)
    t.is(await konor('diff', '-f', file), 'no changes\n')
  },
)
