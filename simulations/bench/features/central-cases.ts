import { join } from 'node:path'
import type { FeatureCase } from './feature-case.ts'
import { type Action, manifest, medianMs, type Workbench } from './workbench.ts'

export const JOBS = [20, 'jobs'] as const
const KEYS = [20, 'keys'] as const
const FILES = [10, 'new files'] as const
/** Each of the past jobs has changed one key of this ConfigSet. */
export const BUSY_PATH = '/busy'
const ON_TERMINAL = { NODE_OPTIONS: '--import=data:text/javascript,process.stdout.isTTY=true' }

type Prepare = (bench: Workbench, count: number) => Action | Promise<Action>

function timed(
  input: FeatureCase['input'],
  isConstant: boolean,
  cases: Record<string, Prepare>,
): FeatureCase[] {
  return Object.entries(cases).map(([name, prepare]) => ({
    name,
    input,
    isConstant,
    measure: (bench, count) => medianMs(() => prepare(bench, count)),
  }))
}

const cli =
  (bench: Workbench, args: readonly string[], code?: number, variables?: object): Action =>
  () =>
    bench.konor(args, code, variables)
const api =
  (bench: Workbench, method: string, route: string, body?: unknown): Action =>
  () =>
    bench.api(method, route, body)

/** These cases read the cluster's past, so they run before the others add to it. */
export const historyCases: readonly FeatureCase[] = [
  ...timed(JOBS, true, {
    'konor get jobs, on a terminal': b => cli(b, ['get', 'jobs'], 0, ON_TERMINAL),
    'API: a page of jobs': b => api(b, 'GET', 'jobs?limit=20'),
    'API: the jobs of a quiet path': b => api(b, 'GET', 'jobs?limit=20&path=/quiet'),
    'konor get audit': b => cli(b, ['get', 'audit']),
    'API: a page of the audit log': b => api(b, 'GET', 'audit?limit=20'),
    'API: a page of a history': b => api(b, 'GET', `history${BUSY_PATH}?limit=20`),
    'konor doctor': b => cli(b, ['doctor'], 1),
    'API: doctor': b => api(b, 'GET', 'doctor'),
  }),
  ...timed(JOBS, false, {
    'konor get jobs, into a pipe': b => cli(b, ['get', 'jobs']),
    'konor config history': b => cli(b, ['config', 'history', BUSY_PATH]),
    'konor backup': b => cli(b, ['backup', b.newFile(), '--data', b.dataDir]),
    'konor journal verify': b => cli(b, ['journal', 'verify', '--data', b.dataDir]),
  }),
]

export const valueCases: readonly FeatureCase[] = [
  ...timed(KEYS, true, {
    'konor config get, one key': async (b, n) => cli(b, ['config', 'get', await withOneKey(b, n), 'one']),
    'API: get one key': async (b, n) => api(b, 'GET', `config${await withOneKey(b, n)}/one`),
    'konor config set, one key': async (b, n) =>
      cli(b, ['config', 'set', await b.createSet(n), 'one=1', '--wait']),
    'API: set one key': async (b, n) => api(b, 'PUT', `config${await b.createSet(n)}/one`, { value: 1 }),
    'API: set one key under a Schema': async (b, n) =>
      api(b, 'PUT', `config${await withSchema(b, n)}/one`, { value: 1 }),
    'konor request create, one key': async (b, n) =>
      cli(b, ['request', 'create', await withReviews(b, n), 'one=1', '--submit']),
    'API: request one key': async (b, n) =>
      api(b, 'POST', 'requests', { changes: [{ path: await withReviews(b, n), set: { one: 1 } }] }),
  }),
  ...timed(KEYS, false, {
    'konor config import': (b, n) => {
      const file = join(b.write({ 'values.yaml': b.drawEntries(n) }), 'values.yaml')
      return cli(b, ['config', 'import', `/${b.newName()}`, file, '--wait'])
    },
    'API: import': (b, n) =>
      api(b, 'POST', 'import', { changes: [{ path: `/${b.newName()}`, set: b.drawEntries(n) }] }),
    'konor config export': async (b, n) => cli(b, ['config', 'export', await b.createSet(n), '--as', 'yaml']),
  }),
  ...timed([10, 'values'], false, {
    'konor seal value': (b, n) =>
      cli(b, ['seal', 'value', '/sealed', ...Array.from({ length: n }, (_, at) => `k${at}=${b.drawText()}`)]),
    'API: seal': (b, n) => api(b, 'POST', 'seal/values', { path: '/sealed', entries: b.drawEntries(n) }),
  }),
]

/** The applies come last, because they leave thousands of ConfigSets. */
export const manifestCases: readonly FeatureCase[] = timed(FILES, false, {
  'konor validate': (b, n) => cli(b, ['validate', '-f', drawFiles(b, n)]),
  'konor diff': (b, n) => cli(b, ['diff', '-f', drawFiles(b, n)], 1),
  'API: diff': (b, n) => api(b, 'POST', 'diff', drawManifests(b, n)),
  'konor plan': (b, n) => cli(b, ['plan', '-f', drawFiles(b, n)]),
  'API: plan': (b, n) => api(b, 'POST', 'plan', drawManifests(b, n)),
  'konor apply': (b, n) => cli(b, ['apply', '-f', drawFiles(b, n), '--wait']),
  'API: apply': (b, n) => api(b, 'POST', 'apply', drawManifests(b, n)),
})

/** New services, each with four ConfigSets of 20 keys and a group. */
function drawManifests(bench: Workbench, count: number): object[] {
  return Array.from({ length: count / 5 }, () => {
    const name = bench.newName()
    const sets = ['base', 'region', 'stage', 'tuning'].map(layer => `/${name}/${layer}`)
    return [
      ...sets.map(path => manifest('ConfigSet', { path }, { entries: bench.drawEntries(20) })),
      manifest('Group', { name }, { sets, policy: 'eventual' }),
    ]
  }).flat()
}

function drawFiles(bench: Workbench, count: number): string {
  return bench.write(Object.fromEntries(drawManifests(bench, count).map((one, at) => [`${at}.yaml`, one])))
}

async function withOneKey(bench: Workbench, keys: number): Promise<string> {
  const path = `/${bench.newName()}`
  await bench.api('PATCH', `config${path}/`, { set: { ...bench.drawEntries(keys - 1), one: 1 } })
  return path
}

async function withSchema(bench: Workbench, keys: number): Promise<string> {
  const [path, entries] = [`/${bench.newName()}`, bench.drawEntries(keys)]
  const properties = Object.fromEntries(
    Object.entries(entries).map(([key, value]) => [
      key,
      { type: Array.isArray(value) ? 'array' : typeof value },
    ]),
  )
  await bench.api('POST', 'apply', [
    manifest('Schema', { path: `${path}/schema` }, { schema: { type: 'object', properties } }),
    manifest('Namespace', { path }, { schema: `${path}/schema`, approvals: 0 }),
    manifest('ConfigSet', { path: `${path}/values` }, { entries }),
  ])
  return `${path}/values`
}

async function withReviews(bench: Workbench, keys: number): Promise<string> {
  const path = await bench.createSet(keys)
  await bench.api('POST', 'apply', manifest('Namespace', { path }, { approvals: 1 }))
  return path
}
