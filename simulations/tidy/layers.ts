/** Who may import whom. The first layer whose folder holds a file is the one that counts for it. */
export interface Layer {
  readonly folder: string
  /** Folders, besides its own, that files of the layer may import. */
  readonly mayImport: readonly string[]
  /** Packages it may import; left out: any that package.json lists as a dependency. */
  readonly packages?: readonly string[]
  /** Sub-folders are strangers to one another: each may import only itself and `mayImport`. */
  readonly separate?: boolean
  readonly why: string
}

/** Pure code: it runs in the fold and in the browser, and is tested without any host. */
const PURE: readonly string[] = []

export const LAYERS: readonly Layer[] = [
  {
    folder: 'actors/vocabulary',
    mayImport: [],
    packages: PURE,
    why: 'All layers share the vocabulary, so it depends on nothing.',
  },
  {
    folder: 'actors',
    mayImport: ['actors/vocabulary'],
    packages: PURE,
    separate: true,
    why: 'An actor is a pure state machine. It refers to other actors by address and event, never by import.',
  },
  {
    folder: 'policies',
    mayImport: ['actors/vocabulary'],
    packages: PURE,
    why: 'A policy is data. It refers to guards and actions by name and imports no runtime code.',
  },
  {
    folder: 'runtime/ports',
    mayImport: [],
    why: 'A port is an interface to the outside world. It depends on neither its callers nor the code that composes them.',
  },
  {
    folder: 'runtime/cli/main.ts',
    mayImport: ['runtime/cli', 'simulations/verbs'],
    why: 'This is the only low-level file that starts a higher layer, because external programs run `konor` by this path.',
  },
  {
    folder: 'runtime/cli',
    mayImport: ['actors', 'policies', 'runtime', 'agent'],
    why: 'The CLI composes central and the agent. The simulator declares its own commands.',
  },
  {
    folder: 'runtime/client',
    mayImport: ['actors/vocabulary', 'runtime/control', 'runtime/ports'],
    packages: PURE,
    why: 'The client runs in user processes. It imports only the API types and no third-party package.',
  },
  {
    folder: 'runtime',
    mayImport: ['actors', 'policies'],
    why: 'Central talks to agents over links and does not import their code.',
  },
  {
    folder: 'agent/sdk',
    mayImport: ['actors/vocabulary', 'agent/socket', 'runtime/ports'],
    packages: PURE,
    why: 'The SDK runs in user processes. It imports no third-party package and no server code.',
  },
  {
    folder: 'agent/openfeature',
    mayImport: ['agent/sdk'],
    packages: ['@openfeature/server-sdk'],
    why: 'The provider is a thin SDK wrapper for applications that use OpenFeature.',
  },
  {
    folder: 'agent',
    mayImport: [
      'actors/vocabulary',
      'runtime/analytics/statistics-codec.ts',
      'runtime/git',
      'runtime/gossip',
      'runtime/links',
      'runtime/module-files',
      'runtime/ports',
      'runtime/sealing',
    ],
    why: 'An agent needs links, gossip, sealing and ports, and a runner also needs git and module-files. It must work without central.',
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

/** What stands behind `runtime/control`. */
export const ENGINE_ROOM = {
  folders: ['runtime/central', 'runtime/engine', 'runtime/kernel'],
  closedTo: ['runtime/api', 'runtime/cli', 'runtime/control', 'runtime/inspector'],
  /** These start a central, or work on its folder. */
  openTo: [
    'runtime/cli/settings',
    'runtime/cli/verbs/up.ts',
    'runtime/cli/verbs/backup.ts',
    'runtime/cli/verbs/cluster-key.ts',
  ],
} as const

/** Packages that one folder alone may know, so that replacing one is a change in one place. */
export const DOORS: Readonly<Record<string, string>> = {
  '@openfeature/server-sdk': 'agent/openfeature',
  '@cdktn/hcl2json': 'runtime/cli/offer-init',
  '@fastify/swagger': 'runtime/api',
  '@hyperswarm/secret-stream': 'runtime/links',
  '@marcbachmann/cel-js': 'runtime/manifest',
  '@nats-io/jetstream': 'runtime/journal/jetstream',
  '@nats-io/transport-node': 'runtime/journal/jetstream',
  commander: 'runtime/cli',
  fastify: 'runtime/api',
  hyperdht: 'runtime/links/swarm',
  hyperswarm: 'runtime/links/swarm',
  jose: 'runtime/identity',
  nodemailer: 'runtime/webhooks/people',
  'openid-client': 'runtime/identity',
  pino: 'runtime/ports/node',
  sqlite3: 'runtime/journal',
  undici: 'runtime/ports/node',
  xstate: 'runtime/kernel',
}

/** The folders of `simulations` that ship: `konor simulate` is a verb like any other. */
const SHIPPED_SIMULATIONS = [
  'world',
  'cluster',
  'faults',
  'workload',
  'checkers',
  'run',
  'story',
  'scenarios',
  'fork',
  'rehearsal',
  'verbs',
].map(name => `simulations/${name}/`)

/** What runs only to test: it may import anything, and nothing that ships may import it. */
export function isTestOnly(path: string): boolean {
  return (
    /\.(test|test\.kit|bench)\.ts$/.test(path) ||
    /(^|\/|-)conformance[^/]*\.ts$/.test(path) ||
    (path.startsWith('simulations/') && !SHIPPED_SIMULATIONS.some(folder => path.startsWith(folder)))
  )
}
