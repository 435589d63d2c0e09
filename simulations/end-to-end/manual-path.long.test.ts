// Follows the pages of "Start here" in one shell, with their own commands and the default policy. Only ports and the
// data directory differ.
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import type { JobView } from '../../runtime/core/contract/job-views.ts'
import type { DoctorView } from '../../runtime/core/contract/protection-views.ts'
import { freePort } from '../kit/free-port.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import { blockOfPage, exampleWorkflow, stepsOfPage, TutorialShell } from '../kit/tutorial-shell.test.kit.ts'
import { MANUAL_PATH } from '../tidy/manual-path.ts'
import { findProjectRoot } from '../tidy/project-files.ts'

/** The README's commands install Konorkestra. The shell has this build on its path instead. */
const STEPS = MANUAL_PATH.slice(1).flatMap(stepsOfPage)
const CLEAN_UP = blockOfPage('docs/tutorials/first-service.md', 'kill $(jobs -p)')
const FIND_THE_CHANGE = blockOfPage('docs/guides/operate/stop-a-change.md', 'konor get jobs')
/** The shop has one route, so the rule for a broken route can decide before the rule for the total. */
const FAILED_REQUESTS = /shop failed [\d.]+% of \d+ requests|GET \S+ has failed \d+ times/

interface Reader {
  readonly t: ExecutionContext
  readonly shell: TutorialShell
  /** Runs commands on the test's ports, and returns their standard output. */
  readonly run: (commands: string) => Promise<string>
  /** Runs the pages' next blocks as they are printed, through the one with this text. Returns that block's output. */
  readonly follow: (last: string) => Promise<string>
  /** Returns the pages' next block, which must have this text and needs more than a paste. */
  readonly take: (text: string) => string
  readonly readFile: (name: string) => string
}

test('five pages take an unchanged service to a strict doctor, past a rollback and an undo', async t => {
  t.timeout(15 * 60_000)
  const reader = await openTerminal(t)
  await protectService(reader)
  await moveToGit(reader)
  await prepareProduction(reader)
  for (const name of ['prod-1', 'prod-2', 'prod-3'])
    t.notRegex(reader.readFile(`${name}.log`), /^GET \/ 500$/m)
  await reader.run(CLEAN_UP)
})

async function protectService({ t, shell, run, follow, take, readFile }: Reader): Promise<void> {
  await follow('> .env')
  await run(`${take('konor up').trim()} &\ncentral=$!`)
  await pollUntil('central prints the next command', () => /^next.*konor init/m.test(shell.stderr))

  const printed = (await follow('konor init')).match(/^KONOR_TOKEN=.*/gm) ?? []
  const [staging = '', prod = ''] = printed.map(line => /=(\S+)/.exec(line)?.[1])
  const pasted = take('konor run').replace('STAGING_TOKEN', staging).replaceAll('PROD_TOKEN', prod)
  const onOnePort = pasted.replaceAll(/--port \S+/g, '--port 3000')
  t.deepEqual(
    printed.map(line => onOnePort.split(line).length - 1),
    [1, 3],
    'the page uses the commands as they are printed, except for their ports',
  )
  await run(pasted)
  await follow('while sleep')
  const allServe = (): Promise<unknown> =>
    pollUntil('all nodes serve the first value', async () => {
      const answers = await run('curl -s 127.0.0.1:{3001,3002,3003,3004} || true')
      return answers.trim() === 'limit=100\n'.repeat(4).trim()
    })
  await allServe()
  await run("grep -q '^next: konor doctor' staging.log; konor diff -f config/")

  await pollUntil(
    'the doctor has seen enough traffic',
    async () => {
      const { groups } = JSON.parse(await run('sleep 1; konor doctor -o json || true')) as DoctorView
      return groups.every(({ protection }) => protection.every(({ level }) => level === 'note'))
    },
    { timeoutMs: 60_000 },
  )
  const findings = await follow('konor doctor')
  t.regex(findings, /^2 groups checked: 2 ok/m)
  t.notRegex(findings, /^fail/m)
  t.regex(shell.stderr, /^next: konor config set \/shop\/base KEY=VALUE --wait$/m)

  await follow('LIMIT=0')
  t.regex(shell.stderr, FAILED_REQUESTS)
  await allServe()
  t.regex(readFile('staging.log'), /^GET \/ 500$/m)
  await run(FIND_THE_CHANGE.replace('GROUP', 'shop-staging').replace('PATH', '/shop/base'))

  await follow('konor job undo')
  t.is((await run('konor config get /shop/base/LIMIT')).trim(), '100')
  take(CLEAN_UP)
}

async function moveToGit({ t, run, follow }: Reader): Promise<void> {
  await follow('Raise the limit')
  // A reader needs longer for the next block than central needs to start the rollout.
  await run('konor wait group/shop-staging --for=rolling')
  const [diffKey = '', applyKey = ''] = (await follow('konor key create ci-')).trim().split('\n')
  const { diff, apply, wait } = exampleWorkflow()
  const inCi = (key: string, script: string): Promise<string> =>
    run(`(cd ~/runner; unset KONOR_API_KEY_FILE; export KONOR_API_KEY=${key}\n${script}\n)`)
  await run('git clone -q . ~/runner')
  t.regex(await inCi(diffKey, diff), /^no changes$/m)
  await inCi(applyKey, apply)
  await inCi(diffKey, `source job.env\n${wait}`)
}

async function prepareProduction({ t, shell, run, follow, take, readFile }: Reader): Promise<void> {
  const warnings = (await follow('konor doctor')).match(/(?<=^warn +)\S+/gm) ?? []
  t.deepEqual(warnings.toSorted(), ['no-backup', 'no-receiver', 'no-tls'])
  await follow('openssl')
  await run(`kill $central; wait $central\n${take('konor up').trim()} &`)
  await pollUntil('central listens again', () => /KONOR_URL=https:/.test(shell.stderr))

  await follow('LIMIT=0')
  t.regex(readFile('alerts.log'), /key\/olga ran konor alert test/)
  const drill = JSON.parse(await run('konor job show "$job" -o json')) as JobView
  t.like(drill.groups, [{ group: 'shop-staging', outcome: 'rolled-back' }])
  t.is(drill.groups.length, 1, 'the drill does not reach production')
  t.regex(drill.groups[0]?.reason ?? '', FAILED_REQUESTS)

  t.true(STEPS.at(-1)?.commands.endsWith('konor doctor --strict\n'))
  const findings = await follow('konor doctor --strict')
  t.regex(findings, /^2 groups checked: 2 ok$/m)
  t.notRegex(findings, /^(warn|fail) /m)
}

/** Opens a shell in a clone, before the first block of the pages. */
async function openTerminal(t: ExecutionContext): Promise<Reader> {
  const home = tempDir(t)
  const clone = join(home, 'clone')
  mkdirSync(clone)
  symlinkSync(join(findProjectRoot(), 'docs'), join(clone, 'docs'))
  const [api, link, ...ports] = await Promise.all(Array.from({ length: 7 }, () => freePort()))
  const shell = new TutorialShell(t, clone, {
    HOME: home,
    // The default for root is not in its home.
    KONOR_DATA: join(home, 'data'),
    KONOR_URL: `http://127.0.0.1:${api}`,
    KONOR_HTTP: `127.0.0.1:${api}`,
    KONOR_LINK: `127.0.0.1:${link}`,
    KONOR_GOSSIP: '127.0.0.1:0',
    GIT_AUTHOR_NAME: 'Ada',
    GIT_COMMITTER_NAME: 'Ada',
    EMAIL: 'ada@example.com',
  })
  const run: Reader['run'] = commands =>
    shell.run(
      commands.replaceAll(/\b300([1-5])\b/g, (_, nth) => `${ports[nth - 1]}`).replaceAll(':7600', `:${api}`),
    )
  const steps = [...STEPS]
  const follow: Reader['follow'] = async last => {
    for (let step = steps.shift(); step !== undefined; step = steps.shift()) {
      const printed = await run(step.commands)
      t.true(printed.includes(step.output), `${step.commands}\nprinted:\n${printed}`)
      if (step.commands.includes(last)) return printed
    }
    throw new Error(`no further block has ${last}`)
  }
  const take: Reader['take'] = text => {
    const commands = steps.shift()?.commands ?? ''
    if (!commands.includes(text)) throw new Error(`the next block lacks ${text}:\n${commands}`)
    return commands
  }
  return { t, shell, run, follow, take, readFile: name => readFileSync(join(home, 'shop', name), 'utf8') }
}
