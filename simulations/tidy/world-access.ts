import { isTestOnly } from './layers.ts'
import { lineAt } from './imports.ts'
import { isInside, type SourceFile } from './project-files.ts'

/** A global that core code must not use, and its replacement. */
interface ForbiddenGlobal {
  readonly pattern: RegExp
  readonly instead: string
}

const FORBIDDEN_GLOBALS: readonly ForbiddenGlobal[] = [
  {
    pattern: /\bDate\.now\b|\bnew Date\(\s*\)|(?<!new )\bDate\(\s*\)/g,
    instead: 'the clock port (`wallMs`)',
  },
  {
    pattern: /\bperformance\.(now|timeOrigin)\b|\bprocess\.hrtime\b/g,
    instead: 'the clock port (`monotonicMs`)',
  },
  {
    pattern: /(?<![.\w#])set(Timeout|Interval|Immediate)\b(?!\s*[:(].*\{$)/gm,
    instead: 'the clock port (`startTimer`)',
  },
  { pattern: /\bMath\.random\b/g, instead: 'the random port (`fraction`)' },
  {
    pattern: /\b(randomUUID|randomBytes|randomInt|getRandomValues)\b/g,
    instead: 'the random port (`bytes`)',
  },
  {
    pattern:
      /(?<![.\w#])process\.(env|argv|on|once|off|exit|exitCode|kill|cwd|platform|std(in|out|err)|execPath|getuid|uptime|memoryUsage|umask|title|versions?)\b/g,
    instead: 'an argument that the host passes in',
  },
]

const WORLD_MODULES =
  /^node:(fs|net|tls|dgram|dns|http|https|http2|os|child_process|cluster|worker_threads|timers|perf_hooks|process|readline|tty|repl)(\/.*)?$/

/**
 * The adapters that may access the operating system. All other code is core code, which the simulator runs with its
 * own clock, disk and network. The simulator cannot run the entries listed here.
 */
export const ADAPTERS: Readonly<Record<string, string>> = {
  'agent/agent-host.ts': "reads the host's name, platform, data directory and load",
  'agent/engines': 'runs infrastructure tools in their own folders',
  'agent/metrics/serve-metrics.ts': 'the HTTP server for agent metrics',
  'agent/kube-sync/kube-api.ts': 'calls the Kubernetes API',
  'agent/run': 'starts and signals the command of `konor run`',
  'agent/sdk': 'runs in user processes: connects to the socket and reads KONOR_SOCKET',
  'agent/socket': 'the Unix socket of a node',
  'docs/examples': 'example applications',
  'runtime/monitoring/health/sqlite': 'stores health history on disk',
  'runtime/server/api': 'the HTTP server',
  'runtime/server/central': 'composes a central: its directory, its keys, its listeners',
  'runtime/monitoring/checks/probes/run-program.ts': 'starts the programs that the operator allows as checks',
  'runtime/cli': 'command-line programs',
  'runtime/core/drawing/lay-out-in-process.ts': 'loads the statechart layout program',
  'runtime/core/manifest/time-limit.ts': 'measures the CPU time of rules and schemas',
  'runtime/lib/git': 'copies of Git repositories on a disk',
  'runtime/network/gossip/udp/gossip-address.ts': 'parses IP addresses',
  'runtime/network/gossip/udp/node-sockets.ts': 'the sockets and the event loop of a gossip member',
  'runtime/network/gossip/udp/own-addresses.ts': "the machine's interfaces and routes",
  'runtime/inspector': 'runs in browsers',
  'runtime/journal/backup.ts': 'copies of the journal on a disk',
  'runtime/journal/compact.ts': 'archived segments on a disk',
  'runtime/journal/jetstream/nats-files.ts': 'reads NATS credentials and CA files',
  'runtime/journal/jetstream/nats-transport.ts': 'adapts the TLS connections of the NATS client',
  'runtime/journal/restore.ts': 'copies of the journal on a disk',
  'runtime/journal/segment-file.ts': 'archived segments on a disk',
  'runtime/journal/sqlite': 'the journal on a disk',
  'runtime/journal/sync-directory.ts': 'the journal on a disk',
  'runtime/konta': 'uses Git, Docker and its data directory on a server',
  'runtime/network/links/guarded-socket.ts': 'TCP sockets',
  'runtime/network/links/noise-link.ts': 'a secret stream over a TCP socket',
  'runtime/network/links/swarm': 'an encrypted stream over a TCP socket',
  'runtime/network/links/tcp-link.ts': 'TCP sockets',
  'runtime/lib/ports/node': 'Node.js implementations of the ports',
  'runtime/lib/module-files': 'reads the Terraform files of a module, for the packer and for runners',
  'runtime/platform/sources/disk': 'reads manifests and their modules from disk',
  'simulations/commands': 'command-line programs',
  'simulations/world/drain-microtasks.ts': 'lets the event loop turn between two events of a simulation',
}

/** Returns every direct I/O access in core code, as `FILE:LINE uses GLOBAL: use INSTEAD`. */
export function checkWorldAccess(files: readonly SourceFile[]): string[] {
  return files
    .filter(file => !isTestOnly(file.path) && adapterOf(file.path) === undefined)
    .flatMap(directAccessesIn)
}

/** Returns the adapter entries that no file needs. The list should only shrink. */
export function findUnusedAdapters(files: readonly SourceFile[]): string[] {
  const needed = new Set(
    files.filter(file => directAccessesIn(file).length > 0).map(file => adapterOf(file.path)),
  )
  return Object.keys(ADAPTERS).filter(
    adapter => files.some(file => isInside(file.path, adapter)) && !needed.has(adapter),
  )
}

function adapterOf(path: string): string | undefined {
  return Object.keys(ADAPTERS).find(adapter => isInside(path, adapter))
}

function directAccessesIn(file: SourceFile): string[] {
  const globals = FORBIDDEN_GLOBALS.flatMap(({ pattern, instead }) =>
    [...file.code.matchAll(pattern)].map(
      match => `${file.path}:${lineAt(file.text, match.index)} uses ${match[0]}: use ${instead}`,
    ),
  )
  const modules = file.imports
    .filter(found => !found.typeOnly && WORLD_MODULES.test(found.target))
    .map(
      found =>
        `${file.path}:${found.line} imports ${found.target}: define or use a port in runtime/lib/ports`,
    )
  return [...globals, ...modules]
}
