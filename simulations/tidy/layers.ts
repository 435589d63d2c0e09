/** The import rules of one layer. A file belongs to the first layer whose folder contains it. */
export interface Layer {
  readonly folder: string
  /** Other folders that the layer may import. */
  readonly mayImport: readonly string[]
  /** Packages that the layer may import. Defaults to all dependencies in package.json. */
  readonly packages?: readonly string[]
  /** Isolates the subfolders: each may import only itself and `mayImport`. */
  readonly separate?: boolean
  readonly why: string
}

/** Pure code imports no packages. It runs in the fold and in the browser, and its tests need no runtime. */
const PURE: readonly string[] = []

/** The layers of `runtime/`, lowest first, each with the layers that it imports. */
const RUNTIME_LAYERS: Readonly<Record<string, readonly string[]>> = {
  lib: [],
  journal: ['lib'],
  network: ['lib'],
  core: ['lib', 'journal', 'network'],
  monitoring: ['lib', 'journal', 'network', 'core'],
  server: ['lib', 'journal', 'network', 'core', 'monitoring'],
  konta: ['lib', 'network', 'monitoring'],
  inspector: ['lib', 'core'],
  authoring: ['core'],
}

const MODULE_API = ['lib', 'journal', 'network', 'core', 'monitoring', 'server'].map(
  name => `runtime/${name}`,
)

/** A folder of `runtime/` that has no layer of its own is a module. Only these two files and the CLI may import it. */
const MODULE_LISTS = ['runtime/kinds.ts', 'runtime/modules.ts']

export const LAYERS: readonly Layer[] = [
  {
    folder: 'actors/domain',
    mayImport: [],
    packages: PURE,
    why: 'All layers share the domain types, so they depend on nothing.',
  },
  {
    folder: 'actors',
    mayImport: ['actors/domain'],
    packages: PURE,
    separate: true,
    why: 'An actor is a pure state machine. It refers to other actors by address and event, never by import.',
  },
  {
    folder: 'policies',
    mayImport: ['actors/domain'],
    packages: PURE,
    why: 'A policy is data. It refers to guards and actions by name and imports no runtime code.',
  },
  {
    folder: 'runtime/lib/ports',
    mayImport: ['runtime/lib/collections', 'runtime/lib/io', 'runtime/lib/text'],
    why: 'A port is an interface to the outside world. It depends on neither its callers nor the code that composes them.',
  },
  {
    folder: 'runtime/cli/main.ts',
    mayImport: ['runtime/cli', 'simulations/commands'],
    why: 'This is the only low-level file that starts a higher layer, because external programs run `konor` by this path.',
  },
  {
    folder: 'runtime/cli',
    mayImport: ['actors', 'policies', 'runtime', 'agent'],
    why: 'The CLI composes central and the agent. The simulator declares its own commands.',
  },
  {
    folder: 'runtime/client',
    mayImport: ['actors/domain', 'runtime/core/contract', 'runtime/lib/ports'],
    packages: PURE,
    why: 'The client runs in user processes. It imports only the API types and no third-party package.',
  },
  ...Object.entries(RUNTIME_LAYERS).map(([name, below]) => ({
    folder: `runtime/${name}`,
    mayImport: ['actors', 'policies', ...below.map(other => `runtime/${other}`)],
    why: `It may import only lower layers: ${below.join(', ') || 'actors and policies'}. See runtime/README.md.`,
  })),
  ...MODULE_LISTS.map(folder => ({ folder, mayImport: ['runtime'], why: 'It only lists modules.' })),
  {
    folder: 'runtime',
    mayImport: ['actors', 'policies', ...MODULE_API],
    separate: true,
    why: 'A module may import the core and the server, but no other module.',
  },
  {
    folder: 'agent/sdk',
    mayImport: [
      'actors/domain',
      'agent/socket',
      'runtime/lib/ports',
      'runtime/lib/io',
      'runtime/lib/masking',
    ],
    packages: PURE,
    why: 'The SDK runs in user processes. It imports no third-party package and no server code.',
  },
  {
    folder: 'agent/openfeature',
    mayImport: ['agent/sdk', 'actors/domain', 'runtime/lib/ports'],
    packages: ['@openfeature/server-sdk', '@openfeature/core', '@openfeature/flagd-core'],
    why: 'The provider is a thin SDK wrapper for applications that use OpenFeature.',
  },
  {
    folder: 'agent/kube-sync/canary-requests.ts',
    mayImport: ['actors/domain', 'agent', 'runtime/monitoring/checks/requests/judge-requests.ts'],
    why: 'A canary pod and a wave must get the same verdict. The judge is a pure function, and needs no central.',
  },
  {
    folder: 'agent',
    mayImport: [
      'actors/domain',
      'runtime/network/links/statistics-codec.ts',
      'runtime/lib/collections',
      'runtime/lib/git',
      'runtime/lib/io',
      'runtime/lib/text',
      'runtime/network/gossip',
      'runtime/network/links',
      'runtime/lib/module-files',
      'runtime/lib/ports',
      'runtime/lib/sealing',
      'runtime/lib/masking',
    ],
    why: 'An agent needs links, gossip, sealing, masking and ports, and a runner also needs git and module-files. It must work without central.',
  },
  {
    folder: 'simulations',
    mayImport: ['actors', 'policies', 'runtime', 'agent'],
    why: 'Simulations may import everything.',
  },
  {
    folder: 'docs/examples',
    mayImport: ['agent/sdk', 'runtime/authoring', 'runtime/client'],
    why: 'Examples import only the public API: the SDK, the client and the policy kit.',
  },
]

/** Central's internals, which clients of `runtime/core/contract` must not import. */
export const CENTRAL_INTERNALS = {
  folders: ['runtime/server/central', 'runtime/core/leader', 'runtime/core/kernel'],
  closedTo: ['runtime/server/api', 'runtime/cli', 'runtime/core/contract', 'runtime/inspector'],
  /** These start a central or operate on its data directory. */
  openTo: [
    'runtime/cli/settings',
    'runtime/cli/commands/up.ts',
    'runtime/cli/commands/backup.ts',
    'runtime/cli/commands/journal.ts',
    'runtime/cli/commands/journal-checks.ts',
    'runtime/cli/commands/cluster-key.ts',
  ],
} as const

/** Packages that only one folder may import, so that replacing one is a local change. */
export const PACKAGE_OWNERS: Readonly<Record<string, string>> = {
  '@openfeature/server-sdk': 'agent/openfeature',
  '@cdktn/hcl2json': 'runtime/cli/offer-init',
  '@fastify/swagger': 'runtime/server/api',
  '@hyperswarm/secret-stream': 'runtime/network/links',
  '@marcbachmann/cel-js': 'runtime/core/manifest',
  '@nats-io/jetstream': 'runtime/journal/jetstream',
  '@nats-io/transport-node': 'runtime/journal/jetstream',
  commander: 'runtime/cli',
  fastify: 'runtime/server/api',
  hyperdht: 'runtime/network/links/swarm',
  hyperswarm: 'runtime/network/links/swarm',
  jose: 'runtime/core/identity',
  liquidjs: 'agent/run/templates',
  nodemailer: 'runtime/monitoring/notifications/alerts',
  'openid-client': 'runtime/core/identity',
  '@prometheus-io/lezer-promql': 'runtime/monitoring/checks',
  pino: 'runtime/lib/ports/node',
  sqlite3: 'runtime/journal',
  undici: 'runtime/lib/ports/node',
  xstate: 'runtime/core/kernel',
}

/** The folders of `simulations` that ship, because `konor simulate` is a regular command. */
const SHIPPED_SIMULATIONS = [
  'world',
  'cluster',
  'faults',
  'workload',
  'drills',
  'company',
  'checkers',
  'run',
  'trace',
  'scenarios',
  'fork',
  'rehearsal',
  'commands',
].map(name => `simulations/${name}/`)

/** Returns whether a file is test-only. It may import anything, and shipped code must not import it. */
export function isTestOnly(path: string): boolean {
  return (
    /\.(test|test\.kit|bench)\.ts$/.test(path) ||
    (path.startsWith('simulations/') && !SHIPPED_SIMULATIONS.some(folder => path.startsWith(folder)))
  )
}
