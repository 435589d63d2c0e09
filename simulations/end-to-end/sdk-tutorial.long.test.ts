// Follows the SDK tutorial in one shell, with the pages' own commands. Only ports differ. Its shop then meets the
// production example's workflow and the runbook.
import { mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import type { JobView } from '../../runtime/core/contract/job-views.ts'
import { freePort } from '../kit/free-port.test.kit.ts'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import {
  blockOfPage,
  exampleWorkflow,
  readExample,
  stepsOfPage,
  TutorialShell,
} from '../kit/tutorial-shell.test.kit.ts'
import { findProjectRoot } from '../tidy/project-files.ts'

const STEPS = ['docs/tutorials/first-rollout.md', 'docs/tutorials/environments.md'].flatMap(stepsOfPage)
const CLEAN_UP = blockOfPage('docs/tutorials/first-rollout.md', 'kill $(jobs -p)')
const PIPELINE = exampleWorkflow()
const CI_KEYS = blockOfPage('docs/guides/operate/configuration-from-git.md', 'key create ci-diff')
const UNIT_TEST = blockOfPage('docs/guides/develop/node.md', 'createTestClient').replace('-sdk', '/sdk')
const RUNBOOK = 'docs/guides/operate/stop-a-change.md'
const KILL_SWITCH = blockOfPage(RUNBOOK, '--urgent').replace('PATH KEY=VALUE', '/shop/base checkout=false')
const undo = (job: JobView): string => blockOfPage(RUNBOOK, 'konor job undo').replaceAll('ID', job.id)
const NAMESPACE = `apiVersion: konorkestra/v1
kind: Namespace
metadata: { path: /shop }
spec: { roles: { admin: [shop] }, approvals: 0 }`
/** The tutorial's policy with its short bake, for staging. */
const CAREFUL = /kind: Policy\n.*?---\n/s
  .exec(blockOfPage('docs/tutorials/first-rollout.md', 'kind: Policy'))?.[0]
  .replace('name: careful', 'name: careful, namespace: /shop')
/** The example's policy and production group. The tutorial's shop has no layer for production. */
const PRODUCTION =
  `apiVersion: konorkestra/v1\n${CAREFUL}${readExample('config/policies.yaml')}---\n${readExample('config/prod.yaml').split('---')[0]}`
    .replace(', /shop/prod', '')
    .replace('bake: 10m', 'bake: 10s')
    .replace('soak: 30m', 'soak: 5s')

/** Runs commands, checks that their standard output contains `expected`, and returns that output. */
type Run = (commands: string, expected?: string) => Promise<string>

test("the tutorial's commands work, and the example's policy survives a day in production", async t => {
  t.timeout(20 * 60_000)
  const { shell, run } = await openTerminal(t)
  for (const { commands, output } of STEPS) if (commands !== CLEAN_UP) await run(commands, output)
  t.regex(shell.stderr, /limit must be positive/)
  // The shop has one route, so the rule for a broken route can decide before the rule for the total.
  t.regex(shell.stderr, /shop failed [\d.]+% of \d+ requests|GET \S+ has failed \d+ times/)
  t.regex(shell.stderr, /3 of 3 nodes have the values.*shop is unhealthy/)
  await run(`cat > limit.test.mjs <<'END'\n${UNIT_TEST}END\nnode --test limit.test.mjs`)

  await moveToGit(run)
  await operateProduction(t, run)
  t.regex(shell.stderr, /keeping the edit of checkout/)
  await run(CLEAN_UP)
})

/** Commits the running values, and gives the pipeline its role and its keys. */
async function moveToGit(run: Run): Promise<void> {
  await run(`echo '${NAMESPACE}' > config/namespace.yaml
    sed -i 's/limit: .*/limit: 400/' config/base.yaml
    sed -i 's|{ name:|{ namespace: /shop, name:|; s|policy: .*|&\\n  processes: [shop]|' config/{prod,staging}.yaml
    git init -qb main; git add config; git commit -qm 'Add the shop'
    konor apply -f config/ --wait`)
  const keys = await run(CI_KEYS)
  await run(`read diff_key apply_key <<< '${keys.trim().replace('\n', ' ')}'`)
}

async function operateProduction(t: ExecutionContext, run: Run): Promise<void> {
  const inCi = (key: string, script: string) =>
    `(unset KONOR_API_KEY_FILE; export KONOR_API_KEY=$${key}\n${script}\n)`
  const applyAt = (commit: string) =>
    run(`rm -rf runner; git clone -q . runner; git -C runner checkout -q ${commit}
    ${inCi('apply_key', `cd runner\n${PIPELINE.apply}`)}
    source runner/job.env`)
  const merge = async (edit: string) => {
    await run(`${edit}\n${inCi('diff_key', PIPELINE.diff)}`)
    await run('git commit -qam Merge')
    await applyAt('HEAD')
  }
  const mergeValue = (key: string, value: string) =>
    merge(`sed -i 's/${key}: .*/${key}: ${value}/' config/base.yaml`)
  const pipelineExits = (code: number) =>
    run(`code=0; ${inCi('diff_key', PIPELINE.wait)} 2>&1 || code=$?; echo "exit $code."`, `exit ${code}.`)
  const showJob = async () => JSON.parse(await run('konor job show "$job" -o json')) as JobView
  const allServe = (answer: string) => run('curl -fs 127.0.0.1:{3001,3002,3004}', `${answer}\n`.repeat(3))

  await merge(`cat > config/prod.yaml <<'END'\n${PRODUCTION}END`)
  await pipelineExits(0)

  // One node is broken, and a deploy restarts the others after the first wave has the change.
  await run('kill -9 "$(cat web-3.pid)"')
  await mergeValue('limit', '600')
  await run(`until grep -q 'limit is now 600' web-[12].log; do sleep 0.2; done
    deploy web-1 shop-prod 3001; deploy web-2 shop-prod 3002`)
  await pipelineExits(0)
  await allServe('limit=600 checkout=true')
  const good = await showJob()
  t.regex(good.note ?? '', /excused .*web-3/)

  // A rerun of an older commit's pipeline applies the tip.
  await applyAt('HEAD~')
  await pipelineExits(0)
  await allServe('limit=600 checkout=true')

  // Staging's layer hides this key, so only production's first wave can stop the change.
  await mergeValue('database', 'db.example')
  await pipelineExits(1)
  const rejected = await showJob()
  const bad = rejected.groups.find(({ group }) => group === 'shop-prod')
  t.is(bad?.outcome, 'rolled-back')
  t.regex(bad?.reason ?? '', /shop failed [\d.]+% of \d+ requests/)

  // A rerun stays red, and so does a later merge. Both name the bad commit, and neither sends its value again.
  const commit = (await run('git rev-parse --short HEAD')).trim()
  await applyAt('HEAD')
  t.regex(await pipelineExits(1), new RegExp(`${commit} Ada: Merge`))
  await merge("echo '    banner: sale' >> config/base.yaml")
  t.regex(await pipelineExits(1), new RegExp(`${commit} Ada: Merge`))
  await run('konor wait "$job" --for=succeeded; konor read shop-prod banner', 'sale')
  t.is(await run("cat web-?.log | grep -c 'database is now db.example'").then(Number), 1)

  await run(undo(rejected))
  await run(undo(good))
  await allServe('limit=400 checkout=true')

  await run(KILL_SWITCH)
  await allServe('limit=400 checkout=false')

  // Git still has both undone values and `checkout: true`.
  await merge("echo '# The shop' >> config/base.yaml")
  await pipelineExits(1)
  await merge("sed -i 's/limit: 600/limit: 400/; s/db.example/db.internal/' config/base.yaml")
  await pipelineExits(0)
  await allServe('limit=400 checkout=false')
  await run('rm web-3.pid; deploy web-3 shop-prod 3003', 'limit=400 checkout=false')
}

/** Opens the shell of a user who has installed this checkout globally. */
async function openTerminal(t: ExecutionContext): Promise<{ shell: TutorialShell; run: Run }> {
  const home = tempDir(t)
  mkdirSync(join(home, 'lib/node_modules'), { recursive: true })
  symlinkSync(findProjectRoot(), join(home, 'lib/node_modules/konorkestra'))
  const [api, link, ...services] = await Promise.all(Array.from({ length: 6 }, () => freePort()))
  const shell = new TutorialShell(t, home, {
    HOME: home,
    npm_config_prefix: home,
    npm_config_update_notifier: 'false',
    KONOR_URL: `http://127.0.0.1:${api}`,
    KONOR_HTTP: `127.0.0.1:${api}`,
    KONOR_LINK: `127.0.0.1:${link}`,
    KONOR_GOSSIP: '127.0.0.1:0',
    GIT_AUTHOR_NAME: 'Ada',
    GIT_COMMITTER_NAME: 'Ada',
    EMAIL: 'ada@example.com',
  })
  const run: Run = async (commands, expected = '') => {
    const printed = await shell.run(
      commands.replaceAll(/\b300([1-4])\b/g, (_, nth) => `${services[nth - 1]}`),
    )
    t.true(printed.includes(expected), `${commands}\nprinted:\n${printed}`)
    return printed
  }
  return { shell, run }
}
