// Follows a folder from its manifest to a node's disk, through a real central and agent.
import * as fs from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { manifests } from '../../simulations/kit/central.test.kit.ts'
import { startCluster } from '../../simulations/kit/cluster.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { KONOR_MAIN, spawnKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'
import { directoryWith } from './repository.test.kit.ts'

const MANIFEST = manifests(
  'ConfigSet /web { entriesFrom: [{ folder: web }] }',
  'ConfigSet /eu { entriesFrom: [{ folder: eu, prefix: web }] }',
  'Group web { sets: [/web], policy: strong, overrides: [{ where: { region: eu }, set: /eu }] }',
)

function folders(t: ExecutionContext) {
  const git = directoryWith(t, {
    'web.yaml': MANIFEST,
    'web/main': 'a\n',
    'web/region': 'any',
    'eu/region': 'eu',
  })
  const etc = directoryWith(t, { main: 'packaged', own: 'local' })
  const has = (name: string, text: string) =>
    pollUntil(`${name} has ${text}`, () => fs.readFileSync(join(etc, name), 'utf8') === text, {
      timeoutMs: 60_000,
    })
  return { git, etc, has, run: ['run', '--group', 'web', '--folder', `web=${etc}`] }
}

test('layers, diffs, edits, sealing and undos work for one file, and a folder can have 5,000', async t => {
  t.timeout(600_000)
  const { git, etc, has, run } = folders(t)
  const { home, up, agent, konor } = await startCluster(t)
  const write = async (...args: string[]): Promise<string> => {
    const { code, out, err } = await konor([...args, '--wait', '--timeout', '2m', '-o', 'json'])
    t.is(code, 0, err)
    return (JSON.parse(out) as { id: string }).id
  }
  await up()
  await write('apply', '-f', git)
  await agent('n1', (await konor(['token', 'create', 'web', '--label', 'region=eu'])).out.trim())
  const [socket, env] = [['--socket', join(home, 'n1.sock')], { XDG_STATE_HOME: home }]
  spawnKonor(t, [...run, ...socket, '--check', 'true'], { env })
  await has('region', 'eu')

  fs.symlinkSync('own', join(etc, 'link'))
  const takeover = await write('config', 'set', '/web', 'web/link=managed')
  await Promise.all([has('link', 'managed'), has('own', 'local')])
  await write('config', 'set', '/web', 'web/key=hunter2', '--seal')
  t.is(fs.statSync(join(etc, 'key')).mode & 0o777, 0o600)
  await konor(['run', '--group', 'web', ...socket, '--folder', 'web=once', '--once', '--', 'true'], { env })
  t.deepEqual(
    ['key', 'main'].map(name => fs.statSync(join(home, 'once', name)).mode & 0o777),
    [0o600, 0o644],
  )
  await write('job', 'undo', takeover)
  t.is(fs.readlinkSync(join(etc, 'link')), 'own')
  await write('config', 'set', '/web', 'web/own=managed')
  await write('config', 'rm', '/web', 'web/own')
  t.false(fs.existsSync(join(etc, 'own')), 'a removal is no undo')
  await write('job', 'undo', await write('config', 'set', '/web', 'web/own=again'))
  t.false(fs.existsSync(join(etc, 'own')), 'an undo returns to the removal')
  fs.writeFileSync(join(etc, 'own'), 'reinstalled')
  await write('job', 'undo', await write('config', 'set', '/web', 'web/own=once more'))
  t.is(fs.readFileSync(join(etc, 'own'), 'utf8'), 'reinstalled')
  fs.rmSync(join(etc, 'own'))

  fs.writeFileSync(join(git, 'web/main'), 'a\nadded\n')
  t.regex((await konor(['diff', '-f', git, '--keep-edits'])).out, /web\/main[^]*\+ ?added/)
  fs.mkdirSync(join(git, 'web/sites'))
  for (let at = 0; at < 5_000; at++)
    fs.writeFileSync(join(git, `web/sites/${at}.yml`), `# ${at}\n`.repeat(50))
  const large = await write('apply', '-f', git, '--keep-edits')
  t.is(fs.readdirSync(join(etc, 'sites')).length, 5_000)
  await has('key', 'hunter2')
  await write('job', 'undo', large)
  t.deepEqual(fs.readdirSync(etc).sort(), ['key', 'link', 'main', 'region'])
})

test('konor dev follows added and removed files', async t => {
  const { git, etc, has, run } = folders(t)
  const env = { XDG_STATE_HOME: directoryWith(t, {}) }
  spawnKonor(t, ['dev', '-f', git, '--group', 'web', '--', process.execPath, KONOR_MAIN, ...run], { env })
  await has('main', 'a\n')
  fs.renameSync(join(git, 'web/main'), join(git, 'web/renamed'))
  await has('renamed', 'a\n')
  t.deepEqual(fs.readdirSync(etc).sort(), ['own', 'region', 'renamed'])
})

test('a failing check refuses an ordinary change to earlier content, but not an undo', async t => {
  const { git, etc, has, run } = folders(t)
  const { home, up, agent, konor } = await startCluster(t)
  const policy = manifests('Policy baked { uses: gradual, with: { waves: [100%], bake: 1s } }')
  fs.writeFileSync(join(git, 'policy.yaml'), policy)
  fs.writeFileSync(join(git, 'web.yaml'), MANIFEST.replace('strong', 'baked'))
  await up()
  await konor(['apply', '-f', git, '--wait'])
  await agent('n1', (await konor(['token', 'create', 'web'])).out.trim())
  const flags = ['--socket', join(home, 'n1.sock'), '--check', `test -e ${etc}/own`]
  spawnKonor(t, [...run, ...flags], { env: { XDG_STATE_HOME: home } })
  await has('region', 'any')
  t.like(await konor(['config', 'set', '/web', 'web/region=us', '--wait']), { code: 0 })
  fs.rmSync(join(etc, 'own'))
  t.like(await konor(['config', 'set', '/web', 'web/region=any', '--wait']), { code: 8 })
  t.like(await konor(['rollout', 'undo', 'web', '--to', '1', '--wait']), { code: 0 })
  await has('region', 'any')
})
