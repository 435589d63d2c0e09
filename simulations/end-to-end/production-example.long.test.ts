// Operates docs/examples/production with the commands of its workflow and its README, and only with the team's keys.
import type { ExecutionContext } from 'ava'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { exampleWorkflow } from '../kit/tutorial-shell.test.kit.ts'
import {
  blockOfReadme,
  NODES,
  PASSWORD,
  POLLING,
  type Production,
  startProduction,
} from './production-example.test.kit.ts'

const WORKFLOW = exampleWorkflow()
const CHANGE_CODE = "echo '// A comment' >> shop.mjs"
const REVERT = 'git revert -n HEAD'

interface Team extends Production {
  readonly t: ExecutionContext
  readonly usesRequests: boolean
}

for (const usesRequests of [false, true])
  testWith('openssl')(
    `the production example works ${usesRequests ? 'with' : 'without'} change requests`,
    async (t, openssl) => {
      t.timeout(20 * 60_000)
      const team = { t, usesRequests, ...(await startProduction(t, openssl)) }
      await expectServed(team, '200 limit=100 checkout=true')
      if (usesRequests) await wait(team, await merge(team, blockOfReadme('approvals: 1')))
      await mergeGoodValue(team)
      await mergeHarmfulValue(team)
      await undo(team, await mergeNewKey(team))
      await useKillSwitch(team)
      await checkAccess(team)
    },
  )

async function mergeGoodValue(team: Team): Promise<void> {
  const { t, as } = team
  const name = await merge(team, setValue('limit', '200'), 'Raise the limit')
  if (team.usesRequests) {
    await as('ci-diff', `job=${name}; KONOR_TIMEOUT=10s ${WORKFLOW.wait}`, 7)
    t.is(await merge(team, CHANGE_CODE), name, 'a merge of code keeps the open request')
    await expectServed(team, '200 limit=100 checkout=true')
  }
  await review(team, name)
  await wait(team, name)
  await expectServed(team, '200 limit=200 checkout=true')
  t.regex(await as('ana', 'konor config history /shop/base'), /Ana: Raise the limit/)
  await wait(team, await merge(team, CHANGE_CODE))
}

async function mergeHarmfulValue(team: Team): Promise<void> {
  const { t, notifications } = team
  const name = await merge(team, setValue('payments', 'payments.intrenal'), 'Move the payments')
  await review(team, name)
  await wait(team, name, 1)
  // A rerun sees no progress, and must still print the reason.
  const error = await wait(team, name, 1)
  t.regex(error, /Ana: Move the payments/)
  t.regex(error, /shop failed/)
  await pollUntil('an alert arrives', () => notifications.some(one => one.includes('shop-staging')), POLLING)
  const revert = await merge(team, REVERT)
  await review(team, revert)
  await wait(team, revert)
  await expectServed(team, '200 limit=200 checkout=true')
  t.deepEqual([...team.failedNodes], ['staging-a'])
}

/** Also lowers the limit, which is a mistake that no policy can see. Returns the job. */
async function mergeNewKey(team: Team): Promise<string> {
  const { t, as } = team
  await as('ana', `echo '    banner: sale' >> config/base.yaml; ${setValue('limit', '5')}`)
  t.regex(await as('ci-diff', WORKFLOW.diff, 2), /banner/)
  await as('ana', "echo '      banner: { type: string }' >> config/schema.yaml")
  if (team.usesRequests) await as('cy', printedCommand(await as('ci-diff', WORKFLOW.diff, 1), 'apply'))
  const name = await merge(team, '')
  await review(team, name)
  const [job = ''] = /job\/\w+/.exec(await wait(team, name)) ?? []
  await expectServed(team, '200 limit=5 checkout=true')
  t.is(await as('ana', 'konor read shop-prod banner'), 'sale')
  return job
}

async function undo(team: Team, job: string): Promise<void> {
  await team.as('bo', `job=${job}; ${blockOfReadme('konor job undo')}`)
  await expectServed(team, '200 limit=200 checkout=true')
  team.t.regex(await wait(team, await apply(team), 1), /was undone/)
  await wait(team, await merge(team, REVERT))
  await expectServed(team, '200 limit=200 checkout=true')
}

async function useKillSwitch(team: Team): Promise<void> {
  const { t, as } = team
  await as('ana', 'touch ~/outage')
  for (const node of NODES)
    await as('ana', `until konor describe node ${node} | grep 'payments are down'; do sleep 1; done`)
  await expectServed(team, '500 limit=200 checkout=true')
  const urgent = blockOfReadme('--urgent --message')
  if (team.usesRequests) {
    t.regex(await as('bo', urgent, 4), /admin/)
    t.regex(await as('cy', urgent, 4), /--break-glass/)
    await as('cy', blockOfReadme('--break-glass'))
    await as('ana', 'until grep request.break-glass ~/audit.jsonl | grep INC-42; do sleep 1; done')
  } else await as('bo', urgent)
  await expectServed(team, '200 limit=200 checkout=false')
  t.regex(await wait(team, await merge(team, CHANGE_CODE)), /checkout/)
  await expectServed(team, '200 limit=200 checkout=false')
}

async function checkAccess({ t, as }: Team): Promise<void> {
  const reveal = 'konor config get /shop/prod/db-password --reveal'
  t.is(await as('bo', reveal), PASSWORD)
  t.regex(await as('ci-diff', `! ${reveal}`), /DENIED/)
  t.regex(await as('ana', '! konor config set /shop/base limit=1'), /DENIED/)
  t.regex(await as('ci-apply', '! konor config set /other limit=1'), /DENIED/)
  t.false((await as('ana', 'git log -p config; cat ~/audit.jsonl')).includes(PASSWORD))
}

function setValue(key: string, value: string): string {
  return `sed -i 's/${key}: .*/${key}: ${value}/' config/base.yaml`
}

/** Checks an edit as a pull request, and merges it. Returns `job/ID` or `request/ID`. */
async function merge(team: Team, edit: string, subject = 'Merge'): Promise<string> {
  await team.as('ana', edit)
  await team.as('ci-diff', WORKFLOW.diff)
  await team.as('ana', `git commit -qam '${subject}'`)
  return apply(team)
}

async function apply({ as }: Team): Promise<string> {
  await as('ci-apply', `cd ~/runner\n${WORKFLOW.apply}`)
  return as('ci-apply', 'source ~/runner/job.env; echo "$job"')
}

function wait({ as }: Team, name: string, exitCode = 0): Promise<string> {
  return as('ci-diff', `cd; job=${name}; ${WORKFLOW.wait}`, exitCode)
}

/** Approves and publishes a merge, if the team uses change requests. */
async function review({ t, as, usesRequests }: Team, name: string): Promise<void> {
  const [kind, id] = name.split('/')
  t.is(kind, usesRequests ? 'request' : 'job')
  if (!usesRequests) return
  const approve = printedCommand(await as('bo', `konor request show ${id}`), 'request approve')
  t.regex(approve, /--review/)
  await as('bo', approve)
  await as('bo', `konor request publish ${id}`)
}

function printedCommand(output: string, verb: string): string {
  const [command] = new RegExp(`konor ${verb} [^\`\n]+`).exec(output) ?? []
  if (command === undefined) throw new Error(`The output has no \`konor ${verb}\` command:\n${output}`)
  return command
}

async function expectServed({ t, answers }: Team, answer: string): Promise<void> {
  t.deepEqual(
    await answers(),
    NODES.map(() => answer),
  )
}
