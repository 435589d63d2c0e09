import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { linesOf } from '../../../agent/run/command-run.test.kit.ts'
import { serveGroups } from '../../../agent/socket/serve-groups.test.kit.ts'
import { spawnKonor } from '../../../simulations/kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'

async function startServices(t: ExecutionContext, services: object, env = {}) {
  const [folder, { groups, path }] = [tempDir(t), await serveGroups(t)]
  groups.activate('g', { limit: 1 })
  writeFileSync(join(folder, 's.yaml'), JSON.stringify({ services }))
  const running = spawnKonor(t, ['run', '--services', join(folder, 's.yaml'), '--socket', path], { env })
  return { folder, groups, running }
}

const shell = (script: string) => ({ group: 'g', settle: '0s', spread: '0s', command: ['sh', '-c', script] })

test('a failing service starts again, while the others get changes and stop with their own signal', async t => {
  const { folder, groups, running } = await startServices(t, {
    broken: { group: 'g', command: ['./missing'] },
    files: { group: 'g', file: 'limit=limit.txt' },
    steady: {
      ...shell('trap "echo stopped >> log; exit" USR1; echo $LIMIT >> log; while :; do sleep 0.1; done'),
      'stop-signal': 'USR1',
      'on-change': 'none',
    },
    restarted: shell('echo limit $LIMIT; exec sleep 600'),
  })
  await running.waitForOutput(/konor run: broken: failed with exit code \d+: starting again in 2 s/)
  await running.waitForOutput(/^limit 1$/m)
  await running.waitUntil('steady runs', () => linesOf(join(folder, 'log')).length > 0)
  groups.activate('g', { limit: 2 })
  await running.waitForOutput(/^limit 2$/m)
  await running.waitUntil('the file changes', () => readFileSync(join(folder, 'limit.txt'), 'utf8') === '2')
  running.signal('SIGQUIT')
  t.like(await running.exited, { code: 0 })
  t.deepEqual(linesOf(join(folder, 'log')), ['1', 'stopped'])
})

test('konor run --services exits with the first failure when all services have finished', async t => {
  const { running } = await startServices(t, {
    done: shell('exit 0'),
    first: { group: 'g', once: true, command: ['sh', '-c', 'exit 7'] },
    second: { group: 'g', once: true, command: ['false'] },
  })
  t.like(await running.exited, { code: 7 })
  t.regex(running.stderr, /done: finished/)
})

test('no program gets the Vault token that one of the services uses', async t => {
  const printing = { group: 'g', once: true, command: ['sh', '-c', 'echo "token=$VAULT_TOKEN"'] }
  const services = { resolving: { ...printing, resolve: 'vault=false' }, plain: printing }
  const { running } = await startServices(t, services, { VAULT_TOKEN: 'hidden' })
  await running.exited
  t.is(running.stdout, 'token=\ntoken=\n')
})

test('a dry run parses local templates, and names both lines', async t => {
  const folder = tempDir(t)
  writeFileSync(
    join(folder, 's.yaml'),
    'services:\n  web:\n    group: g\n    template: [key:a=a, page=out]\n',
  )
  for (const [text, code, output] of [
    ['{{ values.any | shell }}', 0, /is valid/],
    ['\n{{ values.any | shel }}', 2, /s.yaml:4: service web: template page, line 2, .*unknown filter shel/],
    ['\n\n{% if values.any %}', 2, /s.yaml:4: service web: template page, line 3, .*endif/],
  ] as const) {
    writeFileSync(join(folder, 'page'), text)
    const running = spawnKonor(t, ['run', '--services', join(folder, 's.yaml'), '--dry-run'])
    t.like(await running.exited, { code })
    t.regex(running.stdout + running.stderr, output)
  }
})
