import test, { type ExecutionContext } from 'ava'
import { serveGroups } from '../../../agent/socket/serve-groups.test.kit.ts'
import { spawnKonor } from '../../../simulations/kit/spawn-konor.test.kit.ts'

async function render(t: ExecutionContext, template: string) {
  const { groups, path } = await serveGroups(t)
  const reference = { $secret: 'vault://secret/db#password' }
  const page = '{{ values.db.password | shell }} {{ values.db.password | nginx }}'
  groups.activate('g', { page, typo: '{{ values.nope }}', db: { password: reference }, unused: reference })
  const running = spawnKonor(t, ['render', '--group', 'g', '--template', template, '--socket', path])
  const { code } = await running.exited
  return { code, stdout: running.stdout, stderr: running.stderr }
}

test('konor render prints a placeholder for a secret reference, with a warning', async t => {
  const { code, stdout, stderr } = await render(t, 'key:page')
  t.is(code, 0)
  t.is(stdout, `'<unresolved secret db.password>' "<unresolved secret db.password>"`)
  t.regex(stderr, /warning: the output has placeholders for db.password: /)
})

test('konor render gives advice that fits a missing file or entry', async t => {
  const file = await render(t, 'missing.liquid')
  t.is(file.code, 2)
  t.regex(file.stderr, /cannot read the template.*konor render --group/s)
  t.notRegex(file.stderr, /konor run/)
  t.regex((await render(t, 'key:nope')).stderr, /no such entry.*name an entry/s)
})

test('konor render reports an error in the template', async t => {
  const { code, stderr } = await render(t, 'key:typo')
  t.is(code, 2)
  t.regex(stderr, /KONOR_RUN_TEMPLATE/)
})
