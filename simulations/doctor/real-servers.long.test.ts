// Compares the doctor's verdict with what a fatal value does to real servers, in each way to load and to count.

import { delimiter, dirname } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import test, { type ExecutionContext } from 'ava'
import type { GroupView } from '../../runtime/core/contract/group-views.ts'
import type { JobView } from '../../runtime/core/contract/job-views.ts'
import type { DoctorView } from '../../runtime/core/contract/protection-views.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { needSystemProgram } from '../kit/system-program.test.kit.ts'
import { testWithout } from '../kit/test-with.test.kit.ts'
import {
  FIRST_ANSWER,
  type Fleet,
  Instance,
  type Launch,
  NODES,
  PATIENCE,
  startFleet,
} from './real-fleet.test.kit.ts'
import {
  gunicornSite,
  NGINX_WITH_TAKEN_PORT,
  nginxCommand,
  nginxSite,
  PHP_SITE,
  type Place,
  SILENT_SITE,
  type Site,
} from './real-servers.test.kit.ts'

const SECOND_ANSWER = 20

interface Setup extends Launch {
  /** The doctor's evidence. */
  readonly loads: string
}

interface Gap extends Setup {
  /** The doctor's only warning or failure. */
  readonly finding: `${'fail' | 'warn'} ${string}`
  /** Matches its fix and its text, on two lines. The row's `safe` follows this advice. */
  readonly advice: RegExp
  /**
   * `unloaded` commits a value that no server has tried, and `unseen` one that fails every request. With `no traffic`,
   * a bake waits minutes for answers, so the row sends no fatal value before the fix.
   */
  readonly harm: 'unloaded' | 'unseen' | 'no traffic'
}

interface Row {
  readonly group: string
  readonly title: string
  readonly site: Site
  readonly gap?: Gap
  readonly safe: Setup
}

const health = ({ port }: Place): string[] => ['--health', `http://127.0.0.1:${port}/health`]
const LOG_FILE = ['--access-log', 'access.log']

const withCommand = (loads: string, ...flags: readonly string[]): Setup => ({
  loads,
  flags: place => [...health(place), ...flags],
})
const gunicorn = (loads: string, onChange: string): Setup => withCommand(loads, '--on-change', onChange)

const NGINX_WORKERS = 'pgrep -P "$(cat nginx.pid)"'
const NGINX_RELOAD = 'kill -HUP "$(cat nginx.pid)"'
const nginxCheck = (place: Place): string[] => ['--check', [...nginxCommand(place), '-t'].join(' ')]

/** nginx starts new workers only after a successful reload. */
const nginxVerified = (...flags: readonly string[]): Setup => ({
  loads: 'verified',
  hasNoCommand: true,
  flags: place => [
    ...flags,
    ...nginxCheck(place),
    '--reload',
    `${NGINX_WORKERS} > workers; ${NGINX_RELOAD}`,
    '--verify',
    `${NGINX_WORKERS} | grep -qvxFf workers`,
    '--settle',
    '5s',
  ],
})
const NGINX_VERIFIED = nginxVerified(...LOG_FILE)

/** The page shows the revision that PHP has compiled, which must be the one in the file. */
const PHP_VERIFIED: Setup = {
  loads: 'verified',
  hasNoCommand: true,
  flags: ({ port }) => [
    ...LOG_FILE,
    '--reload',
    'kill -USR2 "$(cat php-fpm.pid)"',
    '--verify',
    `grep -qF "'revision' => $(curl -fsS http://127.0.0.1:${port}/health/revision)," settings.php`,
    '--settle',
    '5s',
  ],
}

const UNLOADED = { finding: 'fail unloaded', advice: /^--on-change restart /, harm: 'unloaded' } as const
const UNVERIFIED = { finding: 'warn unverified-load', advice: /^--verify /, harm: 'unloaded' } as const
const UNVERIFIED_COMMAND = { ...UNVERIFIED, advice: /^--on-change restart / } as const
const NGINX_COUNTED = withCommand('restart', ...LOG_FILE)

/** The slowest come first. */
const ROWS: readonly Row[] = [
  {
    group: 'php-cached',
    title: 'php-fpm with opcache.validate_timestamps=0',
    site: PHP_SITE,
    gap: { ...withCommand('unverified', ...LOG_FILE, '--on-change', 'none'), ...UNVERIFIED_COMMAND },
    safe: withCommand('restart', ...LOG_FILE, '--on-change', 'restart'),
  },
  {
    group: 'no-log',
    title: 'nginx without --access-log',
    site: nginxSite(),
    gap: { ...nginxVerified(), finding: 'fail uncounted', advice: /^--access-log /, harm: 'unseen' },
    safe: NGINX_VERIFIED,
  },
  {
    group: 'silent',
    title: 'gunicorn without a request log',
    site: SILENT_SITE,
    gap: { loads: 'restart', flags: () => [], finding: 'fail uncounted', advice: /^--port /, harm: 'unseen' },
    safe: { loads: 'restart', flags: ({ port }) => ['--port', `127.0.0.1:${port}`] },
  },
  {
    group: 'unreadable-log',
    title: 'nginx with a log format that cannot be read',
    site: nginxSite('$time_iso8601;$status;$request_method;$uri;$body_bytes_sent'),
    gap: { ...NGINX_COUNTED, finding: 'fail uncounted', advice: /^--access-log-format /, harm: 'unseen' },
    safe: withCommand('restart', ...LOG_FILE, '--access-log-format', '{*};{status};{method};{path};'),
  },
  {
    group: 'one-request',
    title: 'nginx with a single request in its log',
    site: nginxSite(),
    gap: { ...NGINX_COUNTED, finding: 'fail uncounted', advice: /traffic/, harm: 'no traffic' },
    safe: NGINX_COUNTED,
  },
  {
    group: 'nginx-reload',
    title: 'nginx with --check and --reload, but no --verify',
    site: NGINX_WITH_TAKEN_PORT,
    gap: {
      loads: 'unverified',
      hasNoCommand: true,
      flags: place => [...LOG_FILE, ...nginxCheck(place), '--reload', NGINX_RELOAD],
      ...UNVERIFIED,
    },
    safe: NGINX_VERIFIED,
  },
  {
    group: 'nginx-file',
    title: 'nginx with --file, but no command or reload',
    site: NGINX_WITH_TAKEN_PORT,
    gap: { loads: 'unverified', hasNoCommand: true, flags: () => LOG_FILE, ...UNVERIFIED },
    // nginx does not watch its files, so it needs the reload too.
    safe: NGINX_VERIFIED,
  },
  {
    group: 'status-first',
    title: 'nginx with the status before the request',
    site: nginxSite(
      '$remote_addr - $remote_user [$time_local] $status "$request" $body_bytes_sent "$http_referer" "$http_user_agent"',
    ),
    safe: NGINX_COUNTED,
  },
  {
    group: 'gunicorn-hup',
    title: 'gunicorn with variables and signal:HUP',
    site: gunicornSite('variable'),
    gap: { ...gunicorn('never', 'signal:HUP'), ...UNLOADED },
    safe: gunicorn('restart', 'restart'),
  },
  {
    group: 'gunicorn-none',
    title: 'gunicorn with --on-change none',
    site: gunicornSite('variable'),
    gap: { ...gunicorn('never', 'none'), ...UNLOADED },
    safe: gunicorn('restart', 'restart'),
  },
  {
    group: 'gunicorn-preload',
    title: 'gunicorn with a file, signal:HUP and --preload',
    site: gunicornSite('file', '--preload'),
    gap: { ...gunicorn('unverified', 'signal:HUP'), ...UNVERIFIED_COMMAND },
    // No signal loads a preloaded application again, so --verify would reject every change.
    safe: gunicorn('restart', 'restart'),
  },
  {
    group: 'nginx-verify',
    title: 'nginx with --reload and --verify',
    site: NGINX_WITH_TAKEN_PORT,
    safe: NGINX_VERIFIED,
  },
  { group: 'php-verify', title: 'php-fpm with --reload and --verify', site: PHP_SITE, safe: PHP_VERIFIED },
  {
    group: 'gunicorn-restart',
    title: 'gunicorn with restarts',
    site: gunicornSite('variable'),
    safe: withCommand('restart'),
  },
]

const programs = (['nginx', 'gunicorn', 'php-fpm', 'curl', 'pgrep'] as const).map(needSystemProgram)
const missing = programs.find(one => one.missing !== undefined)?.missing
const testWithServers = missing === undefined ? test : testWithout(missing)

const teardowns: (() => void | Promise<void>)[] = []
let started: Promise<Fleet> | undefined

function sharedFleet(): Promise<Fleet> {
  const path = [process.env['PATH'], ...programs.map(one => dirname(one.path ?? ''))].join(delimiter)
  const sites = new Map(ROWS.map(({ group, site }) => [group, site]))
  return (started ??= startFleet({ teardown: one => void teardowns.unshift(one) }, sites, path))
}

test.after.always(async () => {
  for (const teardown of teardowns) await teardown()
})

for (const row of ROWS) {
  const result = row.gap
    ? `the doctor reports "${row.gap.finding}", and after its fix`
    : 'the doctor passes, and'
  testWithServers(`${row.title}: ${result} a fatal value stops at one node`, async (t: ExecutionContext) => {
    const fleet = await sharedFleet()
    const install = (node: string): Promise<Instance> => Instance.install(t, fleet, node, row.group, row.site)
    const stage = { ...row, t, fleet, install, nodes: await Promise.all(NODES.map(install)) }
    await launch(stage, row.gap ?? row.safe)
    if (row.gap?.harm === 'no traffic') await showQuietGap(stage, row.gap)
    for (const node of stage.nodes) node.startTraffic()
    if (row.gap && row.gap.harm !== 'no traffic') {
      await showGap(stage, row.gap)
      await launch(stage, row.safe)
    }
    await showSafety(stage)
  })
}

interface Stage extends Row {
  readonly t: ExecutionContext
  readonly fleet: Fleet
  readonly nodes: readonly Instance[]
  install(node: string): Promise<Instance>
}

async function launch(stage: Stage, setup: Setup): Promise<void> {
  await Promise.all(stage.nodes.map(node => node.launch(setup)))
  await untilGroup(
    stage,
    'every node runs the service',
    group => group.counts.applied === NODES.length && nodesWith(group) === NODES.length,
  )
}

async function showQuietGap(stage: Stage, gap: Gap): Promise<void> {
  await stage.nodes[0]?.countOneRequest()
  await untilGroup(stage, 'the request is counted', group => nodesWith(group, 'counted') === 1)
  await expectFinding(stage, gap)
}

/** Shows that the finding is true, because the fatal value commits. Then undoes that change. */
async function showGap(stage: Stage, gap: Gap): Promise<void> {
  const { t, fleet, nodes, group } = stage
  await expectFinding(stage, gap)
  const job = await setFatalValue(stage)
  t.is(job.state, 'succeeded', JSON.stringify(job))
  if (gap.harm === 'unloaded') {
    t.regex(job.note ?? '', new RegExp(`untested: shop in ${group}`))
    for (const node of nodes) await node.serves(FIRST_ANSWER)
    await (await stage.install(NODES[0])).failToStart()
  } else {
    for (const node of nodes) t.regex(await node.request(), /^502 /)
  }
  await fleet.succeed('job', 'undo', job.id, '--wait', '--timeout', '3m')
  for (const node of nodes) await node.serves(FIRST_ANSWER)
}

async function showSafety(stage: Stage): Promise<void> {
  const { t, fleet, nodes, group, site } = stage
  for (const node of nodes) await node.serves(FIRST_ANSWER)
  await untilDoctor(stage, stage.safe, [])
  await fleet.succeed('doctor', group, '--strict')
  // A set-up that rejects every change would stop the fatal one too.
  const good = await setValue(stage, site.valueFor(SECOND_ANSWER))
  t.is(good.state, 'succeeded', JSON.stringify(good))
  t.notRegex(good.note ?? '', /untested/)
  for (const node of nodes) await node.serves(SECOND_ANSWER)

  for (const node of nodes) node.forgetErrors()
  const fatal = await setFatalValue(stage)
  t.like(fatal, { state: 'failed', groups: [{ outcome: 'rolled-back' }] })
  for (const node of nodes) await node.serves(SECOND_ANSWER)
  t.is(nodes.filter(node => node.hasMetFatalValue).length, 1, describe(stage))
}

async function expectFinding(stage: Stage, gap: Gap): Promise<void> {
  await untilDoctor(stage, gap, [gap.finding], gap.advice)
  stage.t.is((await stage.fleet.konor(['doctor', stage.group, '--strict'])).code, 1)
}

/** Agents report their counts with a delay, so the doctor needs some time to reach its verdict. */
async function untilDoctor(
  stage: Stage,
  { loads }: Setup,
  findings: readonly string[],
  advice = /^/,
): Promise<void> {
  let diagnosis: DoctorView['groups'][number] | undefined
  await pollUntil(
    `the doctor finds [${findings.join()}] with the advice ${advice}, and the load is "${loads}"`,
    async () => {
      diagnosis = (await stage.fleet.get<DoctorView>(`doctor?groups=${stage.group}`)).groups[0]
      const found = diagnosis?.protection.filter(({ level }) => level !== 'note') ?? []
      return (
        isDeepStrictEqual(
          found.map(({ level, code }) => `${level} ${code}`),
          findings,
        ) &&
        found.every(({ fix, text }) => advice.test(`${fix}\n${text}`)) &&
        diagnosis?.evidence?.[0]?.loads === loads
      )
    },
    { ...PATIENCE, onTimeout: () => `${JSON.stringify(diagnosis)}\n${describe(stage)}` },
  )
}

async function untilGroup(
  stage: Stage,
  description: string,
  check: (group: GroupView) => boolean,
): Promise<void> {
  let group: GroupView | undefined
  await pollUntil(
    description,
    async () => check((group = await stage.fleet.get<GroupView>(`groups/${stage.group}`))),
    { ...PATIENCE, onTimeout: () => `${JSON.stringify(group)}\n${describe(stage)}` },
  )
}

/** Returns the number of nodes on which the service runs, or on which its counting has this state. */
function nodesWith({ requests = [] }: GroupView, state?: string): number {
  return requests.filter(one => one.state === (state ?? one.state)).reduce((sum, one) => sum + one.nodes, 0)
}

function setFatalValue(stage: Stage): Promise<JobView> {
  return setValue(stage, stage.site.fatalValue(Number(new URL(stage.fleet.url).port)))
}

/** Returns the ended job. */
async function setValue(stage: Stage, value: string): Promise<JobView> {
  const { fleet, group, site } = stage
  const response = await fleet.call(`/api/v1/config/${group}/${site.key}`, {
    method: 'PUT',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ value }),
  })
  if (!response.ok) throw new Error(await response.text())
  let job = (await response.json()) as JobView
  await pollUntil('the job ends', async () => (job = await fleet.get<JobView>(`jobs/${job.id}`)).finishedAt, {
    ...PATIENCE,
    onTimeout: () => `${JSON.stringify(job)}\n${describe(stage)}`,
  })
  return job
}

function describe({ nodes }: Stage): string {
  return nodes.map(node => node.describe()).join('\n')
}
