// Sets up docs/examples/production by its README. Only times, addresses and the paths of the servers differ.
import { once } from 'node:events'
import { cpSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { ExecutionContext } from 'ava'
import { manifests } from '../kit/central.test.kit.ts'
import { freePort } from '../kit/free-port.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { selfSigned } from '../kit/self-signed.test.kit.ts'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import {
  blockOfPage,
  PRODUCTION_EXAMPLE,
  readExample,
  TutorialShell,
} from '../kit/tutorial-shell.test.kit.ts'
import { findProjectRoot } from '../tidy/project-files.ts'

export const PASSWORD = 'correct horse battery staple'
/** The names of the README's join tokens. */
export const NODES = ['staging-a', 'prod-a', 'prod-b'] as const
export const POLLING = { timeoutMs: 180_000, intervalMs: 500 }
const REQUEST_INTERVAL_MS = 100

export type Caller = 'ana' | 'bo' | 'cy' | 'ci-diff' | 'ci-apply'

export interface Production {
  /** Runs a script in the repository with the caller's key. Returns both outputs, and throws on another exit code. */
  readonly as: (caller: Caller, script: string, exitCode?: number) => Promise<string>
  /** Returns each node's current answer, as `STATUS BODY`. */
  readonly answers: () => Promise<string[]>
  /** The nodes that have failed a user's request. */
  readonly failedNodes: ReadonlySet<string>
  /** The messages that the alert receiver got. */
  readonly notifications: readonly string[]
}

export const blockOfReadme = (part: string): string => blockOfPage(`${PRODUCTION_EXAMPLE}/README.md`, part)

/** Starts central, the agents, the shops and their users. Then deletes the keys of both operators. */
export async function startProduction(t: ExecutionContext, openssl: string): Promise<Production> {
  const home = tempDir(t)
  const [api, link] = [await freePort(), await freePort()]
  const notifications = await startReceiver(t, join(home, 'receivers.yaml'))
  const { certFile, keyFile } = selfSigned(openssl, home)
  renameSync(certFile, join(home, 'cert.pem'))
  renameSync(keyFile, join(home, 'key.pem'))
  copyExample(home, api, link)
  const shell = new TutorialShell(t, home, {
    HOME: home,
    KONOR_URL: `https://127.0.0.1:${api}`,
    KONOR_GOSSIP: '127.0.0.1:0',
    NODE_EXTRA_CA_CERTS: join(home, 'cert.pem'),
    GIT_AUTHOR_NAME: 'Ana',
    GIT_COMMITTER_NAME: 'Ana',
    EMAIL: 'ana@example.com',
  })
  await shell.run(`konor up --config shop/servers/central.yaml --data central >&2 &
    export KONOR_API_KEY_FILE=~/central/admin.key
    until konor centrals; do kill -0 $!; sleep 1; done
    cd shop
    ${blockOfReadme('konor key create')}
    printf '${PASSWORD}' | tee ~/shop-secrets/{staging,prod}.password
    ${blockOfReadme('konor seal value')}
    ${blockOfReadme('konor token create')}
    git clone -q . ~/runner`)
  const ports = new Map<string, number>()
  for (const node of NODES) {
    ports.set(node, await freePort())
    await shell.run(`konor agent --config servers/agent.yaml --token-file ~/shop-secrets/${node}.token \
        --name ${node} --data ~/${node} --socket ~/${node}.sock --metrics 127.0.0.1:${await freePort()} >&2 &
      konor wait node/${node} --for=operating --timeout 3m
      export GROUP=shop-${node.split('-')[0]} PORT=${ports.get(node)} KONOR_SOCKET=~/${node}.sock
      (cd; until '${process.execPath}' shop/shop.mjs; do sleep 1; done) >&2 &`)
  }
  const users = await startUsers(t, ports)
  // The doctor judges the example's own bakes and soak, which the rest of the test shortens.
  const declarations = ['policies', 'staging', 'prod'].map(
    name => readExample(`config/${name}.yaml`).split('---')[0],
  )
  writeFileSync(join(home, 'unchanged.yaml'), declarations.join('---\n'))
  await shell.run(`konor apply -f ~/unchanged.yaml --wait
    (cd; ${blockOfReadme('konor backup').replace('/var/lib/konor', 'central')})
    until konor doctor --strict; do sleep 1; done`)
  t.regex(await shell.run(blockOfReadme('konor doctor')), /^\s*(note .*\n){1,3}2 groups checked: 2 ok\n$/)
  await shell.run('konor apply -f config/ --wait; rm ~/central/admin.key ~/shop-secrets/olga.key')

  const as: Production['as'] = async (caller, script, exitCode = 0) => {
    const printed = await shell.run(`code=0
      KONOR_API_KEY_FILE=~/shop-secrets/${caller}.key bash -ec '${script.replaceAll("'", `'\\''`)}' 2>&1 || code=$?
      echo "exit $code"`)
    const [, output = '', code] = /^(.*)exit (\d+)\n$/s.exec(printed) ?? []
    if (Number(code) !== exitCode) throw new Error(`${caller} ran:\n${script}\nIt printed:${printed}`)
    return output.trim()
  }
  return { as, notifications, ...users }
}

function copyExample(home: string, api: number, link: number): void {
  cpSync(join(findProjectRoot(), PRODUCTION_EXAMPLE), join(home, 'shop'), { recursive: true })
  const replace = (file: string, replacements: Readonly<Record<string, string>>): void => {
    const path = join(home, 'shop', file)
    let content = readFileSync(path, 'utf8')
    for (const [from, to] of Object.entries(replacements)) {
      if (!content.includes(from)) throw new Error(`${file} does not contain ${from}`)
      content = content.replaceAll(from, to)
    }
    writeFileSync(path, content)
  }
  replace('config/policies.yaml', { 'bake: 10m': 'bake: 2s' })
  replace('config/staging.yaml', { 'policy: guarded-strict': 'policy: quick' })
  writeFileSync(
    join(home, 'shop/config/quick.yaml'),
    manifests('Policy quick@/shop { uses: guarded-strict, with: { bake: 6s } }'),
  )
  replace('config/prod.yaml', { 'soak: 30m': 'soak: 2s' })
  replace('servers/central.yaml', {
    '0.0.0.0': '127.0.0.1',
    'konor.example': '127.0.0.1',
    ':7600': `:${api}`,
    ':7601': `:${link}`,
    '/etc/konor': home,
    '/var/lib/konor': home,
  })
  const sdk = join(home, 'node_modules/konorkestra-sdk')
  mkdirSync(sdk, { recursive: true })
  writeFileSync(join(sdk, 'package.json'), JSON.stringify({ type: 'module', exports: './index.js' }))
  const built = new URL('../../agent/sdk/index.js', import.meta.url)
  writeFileSync(join(sdk, 'index.js'), `export * from ${JSON.stringify(built)}`)
}

/** Starts a mock of Slack, and writes the example's receivers with its address. Returns its messages. */
async function startReceiver(t: ExecutionContext, file: string): Promise<readonly string[]> {
  const messages: string[] = []
  const server = createServer((request, response) => {
    text(request).then(
      message => response.end(() => messages.push(message)),
      () => response.destroy(),
    )
  }).listen(0, '127.0.0.1')
  t.teardown(() => server.close().closeAllConnections())
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const example = new URL('../../../docs/examples/production/servers/receivers.yaml', import.meta.url)
  const receivers = readFileSync(example, 'utf8').replaceAll(
    /^ {2}url: .*|^( {2}routingKey: .*)/gm,
    `$1\n  url: http://127.0.0.1:${port}/`,
  )
  writeFileSync(file, receivers, { mode: 0o600 })
  return messages
}

/** Waits for the shops, and then sends them steady traffic. */
async function startUsers(
  t: ExecutionContext,
  ports: ReadonlyMap<string, number>,
): Promise<Pick<Production, 'answers' | 'failedNodes'>> {
  const failedNodes = new Set<string>()
  const ask = async (node: string): Promise<string> => {
    // On a stalled machine, the shop could close an idle connection just as a request reuses it.
    const response = await fetch(`http://127.0.0.1:${ports.get(node)}/`, { headers: { connection: 'close' } })
    if (!response.ok) failedNodes.add(node)
    return `${response.status} ${(await response.text()).trim()}`
  }
  const answers = () => Promise.all(NODES.map(ask))
  await pollUntil('the shops answer', answers, POLLING)
  const timer = setInterval(() => {
    for (const node of NODES) ask(node).catch(() => failedNodes.add(node))
  }, REQUEST_INTERVAL_MS)
  t.teardown(() => clearInterval(timer))
  return { answers, failedNodes }
}
