import { readFileSync } from 'node:fs'
import { DB, filesWith } from '../../simulations/end-to-end/platform.test.kit.ts'
import { startTerraform, withTerraform } from './terraform.test.kit.ts'

const IDS = { configset: '/web', policy: 'careful', group: 'web', deployment: DB }

const everything = (world: string, limit = 100, note = 'a') => `
resource "konorkestra_configset" "it" {
  path = "/web"
  entries = {
    limit = ${limit}, ratio = 0.10, round = 1e3, large = 9007199254740991, nothing = null, "a b/c" = "<ü>"
    hosts = tolist(["b", "a"]), nested = { z = [1, "two", null, {}], a = tomap({ on = true }) }
  }
  sealed_entries = { token = "hunter-${note}" }
  labels         = { team = "${note}" }
}
resource "konorkestra_policy" "it" {
  name = "careful"
  uses = "strong"
  ${note === 'a' ? '' : 'with = { stageTimeout = "90s" }'}
}
resource "konorkestra_group" "it" {
  name          = "web"
  sets          = [konorkestra_configset.it.path]
  policy        = konorkestra_policy.it.name
  labels        = ${note === 'a' ? '{}' : '{ tier = "front" }'}
  force_destroy = true
  ${note === 'a' ? '' : 'processes = ["web"]\nnodes = { role = "web" }\nabsent_after = "90m"'}
}
resource "konorkestra_deployment" "it" {
  path       = "${DB}"
  uses       = "postgres"
  with       = { world = "${world}", note = "${note}" }
  for_groups = [konorkestra_group.it.name]
  ${note === 'a' ? '' : 'offer_version = 1\nupgrade = "never"\nlabels = { env = "test" }'}
}
output "host" { value = konorkestra_deployment.it.outputs.host }
`

const configSet = (body: string) => `resource "konorkestra_configset" "it" {\npath = "/web"\n${body}\n}\n`
const database = (world: string, size = 'small') =>
  `resource "konorkestra_deployment" "it" {
  path = "${DB}"
  uses = "postgres"
  with = { world = "${world}", size = "${size}" }
}`

withTerraform('a group gains and loses overrides and an order, and plans no changes in between', async t => {
  const { folder, ask } = await startTerraform(t)
  const tf = folder('own')
  const group = (fields: string): string => `${configSet('entries = { a = 1 }')}
resource "konorkestra_configset" "eu" {\npath = "/eu"\nentries = { a = 2 }\n}
resource "konorkestra_group" "staging" {
  name   = "staging"
  sets   = [konorkestra_configset.it.path]
  policy = "eventual"
}
resource "konorkestra_group" "it" {
  name   = "web"
  sets   = [konorkestra_configset.it.path]
  policy = "eventual"
  ${fields}
}`
  tf.write(
    group(`merge = "deep"
  overrides = [{ where = { region = "eu" }, set = konorkestra_configset.eu.path }]
  after = [konorkestra_group.staging.name]
  soak = "1s"`),
  )
  await tf.apply()
  await tf.isAtRest()
  t.like(await ask('GET', 'groups/web'), {
    merge: 'deep',
    overrides: [{ set: '/eu' }],
    after: { groups: ['staging'], soak: '1s' },
  })
  tf.write(group(''))
  t.regex(await tf.apply(), /0 added, 1 changed/)
  await tf.isAtRest()
})

withTerraform(
  'all four resources are created, plan no changes, and are updated, imported and destroyed',
  async t => {
    const { folder, world, program, rolloutAction: steer, ask, ended } = await startTerraform(t)
    const tf = folder('own')
    tf.write(everything(world.folder))
    t.regex(await tf.apply(), /4 added.*host = "small.db.example"/)
    await tf.isAtRest()
    await tf.isAtRest()
    t.like(tf.stateOf('deployment')?.attributes, { state: 'ready', sealed_outputs: ['password'] })
    const web = await program('web')
    t.like(web.snapshot.values, { large: 2 ** 53 - 1, token: 'hunter-a', host: 'small.db.example' })

    tf.write(everything(world.folder, 200, 'b'))
    t.regex(await tf.apply(), /0 added, 4 changed, 0 destroyed/)
    t.like(web.snapshot.values, { limit: 200, token: 'hunter-b', host: 'small.db.example' })
    await tf.isAtRest()

    const blocks = folder('blocks')
    const all = Object.entries(IDS)
    blocks.write(all.map(([kind, id]) => `import {\nto = konorkestra_${kind}.it\nid = "${id}"\n}\n`).join(''))
    t.regex(await blocks.run('plan -generate-config-out=made.tf'), /4 to import, 0 to add, 0 to change/)
    await blocks.apply()
    await blocks.isAtRest()

    const verbs = folder('verbs')
    verbs.write(blocks.read('made.tf'))
    t.regex(await verbs.apply(1), /already exists.*terraform import konorkestra_/)
    for (const [kind, id] of all) await verbs.run(`import konorkestra_${kind}.it ${id}`)
    await verbs.isAtRest()

    t.regex(await tf.run('destroy -auto-approve', 1), /deletion of deployment \S+ needs manual action/)
    await ended(await steer('promote'))
    await tf.run('destroy -auto-approve')
    t.deepEqual(world.effects(), ['made', 'destroyed'])
    for (const route of ['config/web/', 'groups/web', 'policies/careful', `deployments${DB}`])
      t.is((await ask('GET', route)).status, 404)
  },
)

withTerraform(
  'manual changes appear in the plan and are not silently overwritten, and only a 404 drops state',
  async t => {
    const { folder, konor, apply, central, world } = await startTerraform(t)
    const tf = folder('own')
    tf.write(everything(world.folder))
    await tf.apply()
    tf.write(everything(world.folder, 200, 'b'))
    await tf.run('plan -out=saved -target=konorkestra_configset.it -target=konorkestra_policy.it')
    await konor(['config', 'set', '/web', 'limit=7', '--wait'])
    await apply('Policy', { name: 'careful' }, { uses: 'eventual' })
    t.is((await tf.run('apply saved', 1)).match(/conflicts with a concurrent change/g)?.length, 2)
    await apply('Group', { name: 'web' }, { sets: ['/web'], policy: 'careful', absentAfter: '5m' })
    tf.write(everything(world.folder))
    const shown = await tf.changes()
    for (const change of [/limit = 7 -> 100/, /"eventual" -> "strong"/, /"5m" -> "1h"/])
      t.regex(shown, change)
    await tf.apply()

    world.set('tampered')
    await konor(['diff', 'deployment', DB])
    t.regex(await tf.changes(), /it is drifted/)
    await tf.apply()
    await tf.isAtRest()

    await apply('Namespace', { path: '/web' }, { roles: { viewer: ['insiders'] }, approvals: 0 })
    const stranger = (await konor(['key', 'create', 'stranger'])).out.trim()
    t.regex(await tf.run('refresh', 1, { KONOR_API_KEY: stranger }), /could not be read.*KONOR_ENGINE_DENIED/)
    t.like(await konor(['delete', 'configset', '/web', '--force', '--wait']), { code: 0 })
    t.regex(await tf.changes(), /konorkestra_configset.it will be created/)
    await central.kill()
    t.regex(await tf.run('refresh', 1), /cannot reach central/)
    t.truthy(tf.stateOf('configset'))
  },
)

withTerraform('the plan shows values set with konor: a decomposed accent, and `upgrade`', async t => {
  const { folder, konor, world } = await startTerraform(t)
  const tf = folder('own')
  tf.write(configSet('entries = { city = "Bern" }') + database(world.folder))
  await tf.apply()
  await konor(['config', 'set', '/web', 'city={"Zu\u0308rich":"Gene\u0300ve"}', '--wait'])
  await konor(['deploy', 'postgres', DB, `world=${world.folder}`, 'size=small', '--upgrade=never', '--wait'])
  t.regex(await tf.apply(), /upgrade = "never" -> null.*2 changed/)
  await tf.isAtRest()
  await konor(['config', 'set', '/web', 'Zu\u0308rich=1', '--wait'])
  t.regex(await tf.run('plan', 1), /the key "Zu\\u0308rich" is not in Unicode NFC form/)
})

withTerraform('a ConfigSet that a group uses is renamed in one apply, as the error suggests', async t => {
  const tf = (await startTerraform(t)).folder('own')
  const layered = (path: string, lifecycle = '') =>
    tf.write(`${configSet(lifecycle).replace('/web', path)}
      resource "konorkestra_group" "it" {
        name   = "web"
        sets   = [konorkestra_configset.it.path]
        policy = "strong"
      }`)
  layered('/old')
  await tf.apply()
  layered('/new')
  const [advised] = /lifecycle \{.*?\}/.exec(await tf.apply(1)) ?? []
  layered('/new', advised)
  t.regex(await tf.apply(), /1 added, 1 changed, 1 destroyed/)
  await tf.isAtRest()
})

withTerraform(
  'a key rotation causes no diff in sealed values, and a write-only value is not in the state',
  async t => {
    const { folder, konor, home } = await startTerraform(t)
    const tf = folder('own')
    const sealed = (version: number) =>
      configSet(`sealed_entries = { pin = "in-state" }
      sealed_entries_wo = { password = "never-stored-${version}" }
      sealed_entries_wo_version = ${version}`)
    const revealed = async () => (await konor(['config', 'get', '/web/password', '--reveal'])).out
    tf.write(sealed(1))
    t.notRegex(await tf.apply(), /in-state|never-stored/)
    t.like(await konor(['seal', 'rotate', '--wait']), { code: 0 })
    await tf.isAtRest()
    await konor(['config', 'set', '/web', 'password=by-hand', '--wait'])
    await tf.changes()
    await tf.apply()
    t.regex(await revealed(), /never-stored-1/)
    tf.write(sealed(2))
    await tf.apply()
    t.regex(await revealed(), /never-stored-2/)
    await tf.isAtRest()
    t.notRegex(tf.read('terraform.tfstate'), /never-stored/)
    t.deepEqual(filesWith(`${home}/central`, 'never-stored'), [])
  },
)

withTerraform('a rejected change fails the apply, and stays in the plan until it is fixed', async t => {
  const { folder, program, apply, ended, konor } = await startTerraform(t)
  const tf = folder('own')
  const limit = (value: number) => tf.write(configSet(`entries = { limit = ${value} }`))
  limit(1)
  await tf.apply()
  await ended(await apply('Group', { name: 'web' }, { sets: ['/web'], policy: 'strong' }))
  const web = await program('web')
  limit(0)
  t.regex(await tf.apply(1), /configset \/web failed.*the limit is too small/)
  t.regex(await tf.changes(), /group web runs version 1 of \/web, not 2/)
  t.regex(await tf.apply(1), /configset \/web failed/)
  limit(1)
  await tf.apply()
  await tf.isAtRest()
  t.is(web.get('limit', 0), 1)

  await ended(await apply('Group', { name: 'web' }, { sets: ['/web'], policy: 'eventual' }))
  limit(-1)
  t.regex(await tf.apply(1), /configset \/web failed.*the limit is too small/)
  limit(2)
  await tf.apply()

  await apply('Namespace', { path: '/web' }, { roles: { editor: ['devs'] }, approvals: 1 })
  const editor = (await konor(['key', 'create', 'ana', '--team', 'devs'])).out.trim()
  limit(3)
  t.regex(await tf.apply(1, { KONOR_API_KEY: editor }), /configset \/web needs approvals/)
  t.regex(await tf.changes(), /limit = 2 -> 3/)
})

withTerraform('an apply fails instead of ending a mitigation, until the files or a user end it', async t => {
  const { folder, program, apply, ended, konor } = await startTerraform(t)
  const tf = folder('own')
  const limit = (value: number) =>
    tf.write(configSet(`entries = { limit = ${value} }\nsealed_entries = { token = "hunter-${value}" }`))
  const succeeds = async (line: string) => t.like(await konor([...line.split(' '), '--wait']), { code: 0 })
  limit(1)
  t.notRegex(await tf.apply(), /has warnings/)
  await ended(await apply('Group', { name: 'web' }, { sets: ['/web'], policy: 'strong' }))
  const web = await program('web')
  const isRefused = async (reason: RegExp, running: number) => {
    const output = await tf.apply(1)
    t.regex(output, /The apply will fail.*Error: The configset \/web would end a mitigation/)
    t.regex(output, reason)
    t.notRegex(output, /hunter/)
    t.is(web.get('limit', 0), running)
  }
  limit(2)
  t.notRegex(await tf.apply(), /has warnings/)
  await succeeds('rollout undo web')
  await isRefused(/rolled back limit, token of \/web in group web.*konor rollout retry web/, 1)
  await succeeds('rollout retry web')
  await tf.isAtRest()

  await succeeds('config undo /web')
  const viewer = (await konor(['key', 'create', 'plans', '--read-only', '--operator'])).out.trim()
  t.regex(await tf.run('plan', 0, { KONOR_API_KEY: viewer }), /repeats an undone change of limit/)
  await isRefused(/changed limit, token in \/web.*konor config set \/web limit=VALUE token=VALUE/, 1)
  t.like(tf.stateOf('configset')?.attributes, { entries: { value: { limit: 1 } } })
  limit(1)
  await tf.apply()

  await succeeds('config set /web limit=9 --urgent --message incident')
  await isRefused(/changed limit in \/web/, 9)
  limit(3)
  await tf.apply()
  await tf.isAtRest()
  t.is(web.get('limit', 0), 3)
})

withTerraform('a timeout and a pending approval are reported as such, and taint nothing', async t => {
  const { folder, world, rolloutAction: steer, deployment, ended } = await startTerraform(t)
  const tf = folder('own')
  tf.write(database(world.folder))
  world.set('hold')
  t.regex(await tf.apply(0, { KONOR_TIMEOUT: '5s' }), /Warning: .* did not finish within the timeout/)
  t.regex(await tf.changes(), /0 to add, 1 to change, 0 to destroy/)
  world.unset('hold')
  await tf.apply()
  await tf.isAtRest()

  tf.write(database(world.folder, 'large'))
  t.regex(await tf.apply(1), /needs manual action.*konor rollout promote/)
  const { job } = await deployment()
  await tf.apply(1)
  t.like(await deployment(), { job })
  await ended(await steer('promote'))
  await tf.run('refresh')
  await tf.isAtRest()
  t.like(tf.stateOf('deployment')?.attributes, { outputs: { value: { host: 'large.db.example' } } })

  // An apply that declares the database cancels a deletion that awaits approval.
  await tf.run('destroy -auto-approve', 1)
  await tf.apply()
  t.like(await deployment(), { state: 'ready' })
  t.deepEqual(world.effects(), ['made', 'destroyed', 'made'])
})

withTerraform('a tainted database that was fixed after a failed create is not destroyed', async t => {
  const { folder, world, rolloutAction: steer, ended, deployment } = await startTerraform(t)
  const tf = folder('own')
  tf.write(database(world.folder))
  world.set('fail')
  t.regex(await tf.apply(1), /failed.*no room in eu-1.*terraform untaint/)
  t.like(tf.stateOf('deployment'), { status: 'tainted' })
  world.unset('fail')
  await ended(await steer('retry'))
  t.regex(await tf.apply(1), /may contain data/)
  t.like(await deployment(), { state: 'ready' })
  await tf.run('untaint konorkestra_deployment.it')
  await tf.apply()
  await tf.isAtRest()
  t.like(tf.stateOf('deployment')?.attributes, { creation_failed: false })
})

withTerraform(
  'a postcondition fails an unfinished create without a taint, and a freeze is reported',
  async t => {
    const { folder, konor, world } = await startTerraform(t)
    const tf = folder('own')
    const check = 'postcondition {\ncondition = self.unsettled == ""\nerror_message = self.unsettled\n}'
    tf.write(database(world.folder).replace('uses', `lifecycle {\n${check}\n}\nuses`))
    world.set('hold')
    t.regex(await tf.apply(1, { KONOR_TIMEOUT: '5s' }), /postcondition failed/)
    t.like(tf.stateOf('deployment'), { status: undefined })
    world.unset('hold')
    await tf.apply()
    await konor(['freeze'])
    tf.write(database(world.folder).replace('size =', 'note = "frozen", size ='))
    t.regex(await tf.apply(1), /needs manual action.*konor thaw/)
    await konor(['thaw'])
    await tf.apply()
    await tf.isAtRest()
  },
)

withTerraform('rejected outputs fail the apply without destroying the database', async t => {
  const { folder, world, program, apply, ended } = await startTerraform(t)
  await ended(await apply('Group', { name: 'web' }, { sets: ['/base'], policy: 'strong' }))
  await program('web')
  const tf = folder('own')
  tf.write(database(world.folder, 'large').replace('uses', 'for_groups = ["web"]\nuses'))
  t.regex(await tf.apply(1), /failed.*its outputs did not roll out.*that host is not known here/)
  t.regex(await tf.apply(1), /may contain data/)
  await tf.run('untaint konorkestra_deployment.it')
  t.regex(await tf.apply(1), /that host is not known here/)
  await tf.changes()
  t.deepEqual(world.effects(), ['made'])
})

withTerraform('an apply survives a kill of central, and creates the database once', async t => {
  const { folder, world, central, up } = await startTerraform(t)
  const tf = folder('own')
  tf.write(everything(world.folder))
  world.set('hold')
  const applying = tf.start('apply -auto-approve')
  await world.inEffect()
  await central.kill()
  await applying.waitForOutput(/Still creating/)
  await up()
  world.unset('hold')
  t.regex(await tf.ended(applying, 0), /4 added.*host = "small.db.example"/)
  await tf.isAtRest()
  t.deepEqual(world.effects(), ['made'])
})

withTerraform('a statechart causes no diff in the form in which it was written', async t => {
  const tf = (await startTerraform(t)).folder('own')
  const [example = ''] = /apiVersion(?:(?!```)[^])*one-then-all[^`]*/.exec(
    readFileSync('docs/guides/develop/custom-policies.md', 'utf8'),
  ) ?? ['']
  tf.write(example.replaceAll(' on:', ' "on":'), 'policy.yaml')
  tf.write(`resource "konorkestra_policy" "it" {
    name    = "own"
    machine = yamldecode(file("policy.yaml")).spec.machine
  }`)
  await tf.apply()
  await tf.isAtRest()
  await tf.run('state rm konorkestra_policy.it')
  tf.write('import {\nto = konorkestra_policy.it\nid = "own"\n}\n')
  t.regex(await tf.run('plan -generate-config-out=made.tf'), /1 to import, 0 to add, 0 to change/)

  const guide = readFileSync('docs/guides/develop/terraform-provider.md', 'utf8')
  const names = (await tf.run('providers schema -json')).matchAll(/"(\w+)":\{"type":/g)
  const missing = [...names].filter(([, name]) => !guide.includes(`\`${name}\``))
  t.deepEqual(missing, [], 'the guide names every attribute')
})
