import { rolloutAddress } from '../../../actors/domain/addresses.ts'
import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import type { GroupView, JobView } from '../../core/contract/views.ts'
import { deploymentDocument } from '../../core/manifest/documents-in.ts'
import type { CliIo } from '../cli-io.ts'
import { sleep } from '../sleep.ts'
import { jsonBody } from '../client/client.ts'
import { jobRoute } from '../client/routes.ts'
import { signInLink } from '../open-inspector.ts'
import {
  DEMO_GROUP,
  DEMO_RUNNER,
  type DemoCluster,
  type ProcessSample,
  startDemoCluster,
} from './demo-cluster.ts'
import { DEMO_ADDRESS, DEMO_DEPLOYMENT, DEMO_OFFER } from './demo-offer.ts'
import { shellWord } from '../../lib/text/shell-word.ts'

const SETTLE_TRIES_MAX = 200
const SETTLE_POLL_MS = 50
const JOB_TRIES_MAX = 600
const JOB_POLL_MS = 200
const WAIT_SECONDS = 30

export interface DemoOptions {
  readonly io: CliIo
  /** Exits after the scenario instead of running until interrupted. */
  readonly once: boolean
  /** Resolves when the user interrupts the demo. */
  readonly interrupted: Promise<void>
}

/** What the closing text refers to. */
interface Ending {
  readonly goodJob: string
  readonly typoJob: string
  readonly typoRevision: number
}

/**
 * Runs the introductory demo: a change that rolls out to one node and then all three, a deployment whose address
 * reaches every process, a change that the first node rejects, and one that fails requests on the first node. Throws
 * `KONOR_CLI_DEMO_FAILED` if a step has another outcome.
 */
export async function runDemo({ io, once, interrupted }: DemoOptions): Promise<void> {
  let changed = false
  printLine(io, 'Starting one central, three agents and two sample processes per agent, all on loopback …')
  const cluster = await startDemoCluster(() => {
    changed = true
  })
  try {
    if (!once)
      printLine(io, `\nWatch it in the web UI: ${await linkTo(cluster, io, `/groups/${DEMO_GROUP}`)}`)
    const scenario = runScenario(cluster, io)
    const ending = await (once ? scenario : Promise.race([scenario, interrupted]))
    if (once || ending === undefined) return
    await explain(cluster, io, ending)
    // The scenario has printed these readings.
    changed = false
    await watch(cluster, io, takeChanged, interrupted)
  } finally {
    io.note('Stopping the demo and removing its data …')
    await cluster.stop()
  }

  function takeChanged(): boolean {
    const was = changed
    changed = false
    return was
  }
}

/** Each link signs in once, so the user can open the links in any order. */
async function linkTo({ client }: DemoCluster, io: CliIo, page: string): Promise<string> {
  return io.paint('cyan', (await signInLink(client, page)).url)
}

async function runScenario(cluster: DemoCluster, io: CliIo): Promise<Ending> {
  printLine(
    io,
    `\n${io.paint('bold', '1. The cluster is up.')} Each process reads its configuration from the agent on its node:`,
  )
  show(cluster, io)

  printLine(
    io,
    `\n${io.paint('bold', '2. Roll out a change.')}  konor config set /teams/payments rate-limit=250`,
  )
  const good = await put(cluster, 'rate-limit', 250)
  await settled(cluster, values => values['rate-limit'] === 250)
  printLine(
    io,
    `   job ${good.id} ${good.state}: the change reached one node at a time, and baked on each. Every process acknowledged it.`,
  )
  show(cluster, io)
  expect(good.state === 'succeeded', 'the good change should have succeeded')

  await deployDatabase(cluster, io)
  await rejectChange(cluster, io)
  return { goodJob: good.id, ...(await failRequests(cluster, io)) }
}

async function deployDatabase(cluster: DemoCluster, io: CliIo): Promise<void> {
  const line = `konor deploy ${DEMO_OFFER} ${DEMO_DEPLOYMENT} size=small --for ${DEMO_GROUP}`
  printLine(io, `\n${io.paint('bold', '3. Deploy a database.')}  ${line}`)
  const wanted = { path: DEMO_DEPLOYMENT, uses: DEMO_OFFER, with: { size: 'small' }, for: [DEMO_GROUP] }
  const job = await cluster.client.write<JobView>('POST', '/api/v1/apply', {
    body: jsonBody(deploymentDocument(wanted)),
    headers: { prefer: `wait=${WAIT_SECONDS}` },
  })
  expect(job.state === 'succeeded', 'the deployment should have succeeded')
  printLine(
    io,
    `   job ${job.id} ${job.state}: a script on ${DEMO_RUNNER} created a mock database. Its address rolls out like any other change.`,
  )
  await settled(cluster, values => DEMO_ADDRESS in values)
  show(cluster, io)
}

async function rejectChange(cluster: DemoCluster, io: CliIo): Promise<void> {
  printLine(
    io,
    `\n${io.paint('bold', '4. Roll out a value that a process rejects.')}  konor config set /teams/payments payment-provider=broken`,
  )
  const bad = await put(cluster, 'payment-provider', 'broken')
  await settled(cluster, values => values['payment-provider'] === 'acme')
  printLine(io, `   job ${bad.id} ${bad.state}: ${bad.reason ?? ''}`)
  const group = await cluster.client.get<GroupView>(`/api/v1/groups/${DEMO_GROUP}`)
  const refusals = cluster.history.filter(({ event }) => event === 'refused')
  for (const { node, process, revision, reason } of refusals)
    printLine(
      io,
      `   ${io.paint('red', 'x')} ${node}/${process} rejected revision ${revision}: ${reason ?? ''}`,
    )
  const refusing = new Set(refusals.map(({ node }) => node))
  printLine(io, `   Only ${[...refusing].join(' and ')} received the bad change.`)
  printLine(
    io,
    `   Central rolled it back automatically. Revision ${group.committed?.revision} restores the previous values:`,
  )
  show(cluster, io)
  expect(bad.state === 'failed', 'the bad change should have failed')
  printLine(io, `   The ConfigSet declares the value until you replace or undo it.  konor job undo ${bad.id}`)
  const undo = await untilEnded(cluster, await cluster.client.post<JobView>(`${jobRoute(bad.id)}/undo`))
  expect(undo.state === 'succeeded', 'the undo should have succeeded')
}

async function failRequests(cluster: DemoCluster, io: CliIo): Promise<Omit<Ending, 'goodJob'>> {
  const title = io.paint('bold', '5. Roll out a typo that crashes nothing.')
  printLine(io, `\n${title}  konor config set /teams/payments payment-provider=acne`)
  printLine(
    io,
    '   The processes accept it, but their HTTP requests fail. The policy `guarded-strict` has no health check or threshold.',
  )
  printLine(
    io,
    '   It compares the nodes for 30 seconds, to rule out a short burst. The web UI plots the failure rates …',
  )
  const job = await put(cluster, 'payment-provider', 'acne')
  printLine(io, `   job ${job.id} ${job.state}: ${job.reason ?? ''}`)
  const reached = new Set(
    cluster.history.filter(({ values }) => values['payment-provider'] === 'acne').map(({ node }) => node),
  )
  expect(job.state === 'failed' && reached.size === 1, 'the typo should have stopped at one node')
  await settled(cluster, values => values['payment-provider'] === 'acme')
  printLine(io, `   Only ${[...reached].join()} ran the typo. Central rolled it back automatically:`)
  show(cluster, io)
  const { rolledBack } = await cluster.client.get<GroupView>(`/api/v1/groups/${DEMO_GROUP}`)
  expect(rolledBack?.revision !== undefined, 'the group should have rolled back the typo')
  return { typoJob: job.id, typoRevision: rolledBack.revision }
}

async function put(cluster: DemoCluster, key: string, value: string | number): Promise<JobView> {
  const path = `/api/v1/config/teams/payments/${key}`
  return untilEnded(cluster, await cluster.client.write<JobView>('PUT', path, { body: jsonBody({ value }) }))
}

async function untilEnded(cluster: DemoCluster, { id }: JobView): Promise<JobView> {
  for (let tries = 0; tries < JOB_TRIES_MAX; tries++) {
    cluster.check()
    const job = await cluster.client.get<JobView>(jobRoute(id))
    if (job.finishedAt !== undefined) return job
    await sleep(JOB_POLL_MS)
  }
  throw new KonorError('KONOR_CLI_DEMO_FAILED', `timed out waiting for job ${id}`)
}

/** Waits until the values of every process satisfy `holds`. */
async function settled(
  cluster: DemoCluster,
  holds: (values: Readonly<Record<string, unknown>>) => boolean,
): Promise<void> {
  for (let tries = 0; tries < SETTLE_TRIES_MAX; tries++) {
    cluster.check()
    if ([...cluster.readings.values()].every(({ values }) => holds(values))) return
    await sleep(SETTLE_POLL_MS)
  }
  throw new KonorError(
    'KONOR_CLI_DEMO_FAILED',
    'timed out waiting for every process to apply the committed revision',
  )
}

async function explain(cluster: DemoCluster, io: CliIo, ending: Ending): Promise<void> {
  const { goodJob, typoJob, typoRevision } = ending
  const job = await linkTo(cluster, io, `/jobs/${typoJob}`)
  const statechart = await linkTo(cluster, io, `/actors/${rolloutAddress(DEMO_GROUP, typoRevision)}`)
  printLine(
    io,
    `
${io.paint('bold', 'See why the typo stopped:')} ${job}

${io.paint('bold', 'The demo goes on running.')} Point another terminal (bash or zsh) at it, and try three things:

     source ${shellWord(cluster.shellFile)}

  1. Roll out a bad value of your own. Every provider but acme fails requests:
     konor config set /teams/payments payment-provider=oops --wait

  2. Undo the change of step 2. Every node returns to limit 100 at once:
     konor job undo ${goodJob} --wait

  3. Step through the typo's rollout on its statechart, in the actor inspector:
     ${statechart}

A link signs you in once, within ten minutes. \`konor ui\` prints a new one. The API is at ${cluster.url}/api/v1.
Programs that you start in that terminal can read the same values with an SDK. See docs/guides/develop/.
Press Ctrl-C to stop the demo and remove its data.`,
  )
}

/** Redraws the table whenever a process reports a change, until the user interrupts. */
async function watch(
  cluster: DemoCluster,
  io: CliIo,
  takeChanged: () => boolean,
  interrupted: Promise<void>,
): Promise<void> {
  let ended = false
  const end = interrupted.then(() => {
    ended = true
  })
  while (!ended) {
    await Promise.race([sleep(SETTLE_POLL_MS * 4), end])
    if (ended) return
    cluster.check()
    if (takeChanged()) {
      printLine(io, '')
      show(cluster, io)
    }
  }
}

function show(cluster: DemoCluster, io: CliIo): void {
  io.out(drawProcessTable(cluster.readings.values(), io))
}

function printLine(io: CliIo, line: string): void {
  io.out(`${line}\n`)
}

function expect(holds: boolean, message: string): asserts holds {
  if (!holds) throw new KonorError('KONOR_CLI_DEMO_FAILED', message)
}

/** Renders one frame: every process with the revision and values that it actually runs. */
function drawProcessTable(readings: Iterable<ProcessSample>, io: CliIo): string {
  const rows = [...readings].sort((a, b) => key(a).localeCompare(key(b)))
  const lines = rows.map(({ node, process, revision, event, stale, values }) => {
    const provider = String(values['payment-provider'] ?? '-')
    const limit = String(values['rate-limit'] ?? '-')
    const state = stale ? io.paint('yellow', '~ stale') : mark(event, io)
    const who = `${node.padEnd(8)} ${process.padEnd(9)}`
    const what = `rev ${String(revision).padEnd(3)} ${provider.padEnd(8)} limit ${limit.padEnd(5)}`
    const address = DEMO_ADDRESS in values ? ` ${String(values[DEMO_ADDRESS])}  ` : ''
    return `  ${who} ${what}${address} ${state}`
  })
  return `${lines.join('\n')}\n`
}

/** Symbol, label and color each identify the state independently. */
function mark(event: string, io: CliIo): string {
  if (event === 'refused') return io.paint('red', 'x rejected')
  if (event === 'applied') return io.paint('green', '* applied')
  return io.paint('dim', '- started')
}

function key({ node, process }: ProcessSample): string {
  return `${node}/${process}`
}
