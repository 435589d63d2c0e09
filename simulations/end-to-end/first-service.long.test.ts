// Runs the manual's first page with its own commands and the default policy. Only ports and the data directory differ.
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import type { DoctorView } from '../../runtime/core/contract/protection-views.ts'
import { freePort } from '../kit/free-port.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import { blockOfPage, stepsOfPage, TutorialShell } from '../kit/tutorial-shell.test.kit.ts'
import { findProjectRoot } from '../tidy/project-files.ts'

const PAGE = 'docs/tutorials/first-service.md'
const STEPS = stepsOfPage(PAGE).map(({ commands }) => commands)

test('the page shows the files of its example', t => {
  for (const name of ['Dockerfile', 'compose.yaml', 'shop.service']) {
    const text = readFileSync(join(findProjectRoot(), 'docs/examples/first-service', name), 'utf8')
    t.is(blockOfPage(PAGE, text), text)
  }
})

test('eight commands protect an unchanged service, and a harmful value stays in staging', async t => {
  t.timeout(10 * 60_000)
  const [prepare = '', up = '', init = '', nodes = '', traffic = '', doctor = '', harm = '', ...rest] = STEPS
  const [correction = '', cleanUp = '', ...unknown] = rest
  t.deepEqual(unknown, [])
  t.is([prepare, up, init, nodes, traffic, doctor, harm].join('').match(/\bkonor \w/g)?.length, 8)

  const home = tempDir(t)
  const clone = join(home, 'clone')
  mkdirSync(clone)
  symlinkSync(join(findProjectRoot(), 'docs'), join(clone, 'docs'))
  const [api, link, ...ports] = await Promise.all(Array.from({ length: 6 }, () => freePort()))
  const shell = new TutorialShell(t, clone, {
    HOME: home,
    // The default for root is not in its home.
    KONOR_DATA: join(home, 'data'),
    KONOR_URL: `http://127.0.0.1:${api}`,
    KONOR_HTTP: `127.0.0.1:${api}`,
    KONOR_LINK: `127.0.0.1:${link}`,
    KONOR_GOSSIP: '127.0.0.1:0',
  })
  const run = (commands: string): Promise<string> =>
    shell.run(commands.replaceAll(/\b300([1-4])\b/g, (_, nth) => `${ports[nth - 1]}`))
  const serves = (staging: number): Promise<unknown> =>
    pollUntil(`only staging serves ${staging}`, async () => {
      const answers = await run('curl -s 127.0.0.1:{3001,3002,3003,3004} || true')
      return answers.trim() === `limit=${staging}${'\nlimit=100'.repeat(3)}`
    })

  await run(prepare)
  await run(`${up.trim()} &`)
  await pollUntil('central prints the next command', () => /^next.*konor init/m.test(shell.stderr))

  const printed = (await run(init)).match(/^KONOR_TOKEN=.*/gm) ?? []
  const [staging = '', prod = ''] = printed.map(line => /=(\S+)/.exec(line)?.[1])
  const pasted = nodes.replace('STAGING_TOKEN', staging).replaceAll('PROD_TOKEN', prod)
  const onOnePort = pasted.replaceAll(/--port \S+/g, '--port 3000')
  t.deepEqual(
    printed.map(line => onOnePort.split(line).length - 1),
    [1, 3],
    'the page uses the commands as they are printed, except for their ports',
  )
  await run(pasted)
  await run(traffic)
  await serves(100)
  await run("grep -q '^next: konor doctor' staging.log; konor diff -f config/")

  await pollUntil(
    'the doctor has seen enough traffic',
    async () => {
      const { groups } = JSON.parse(await run('sleep 1; konor doctor -o json || true')) as DoctorView
      return groups.every(({ protection }) => protection.every(({ level }) => level === 'note'))
    },
    { timeoutMs: 60_000 },
  )
  const findings = await run(doctor)
  t.regex(findings, /^2 groups checked: 2 ok/m)
  t.notRegex(findings, /^fail/m)
  t.regex(shell.stderr, /^next: konor config set \/shop\/base KEY=VALUE --wait$/m)

  await run(harm)
  t.regex(shell.stderr, /shop failed [\d.]+% of \d+ requests|GET \S+ has failed \d+ times/)
  await serves(100)
  const logOf = (name: string): string => readFileSync(join(home, 'shop', `${name}.log`), 'utf8')
  t.regex(logOf('staging'), /^GET \/ 500$/m)
  for (const name of ['prod-1', 'prod-2', 'prod-3']) t.notRegex(logOf(name), /^GET \/ 500$/m)

  await run(correction)
  await serves(200)
  await run(cleanUp)
})
