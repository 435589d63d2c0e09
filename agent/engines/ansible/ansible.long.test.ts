import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { decodeCanonical } from '../../../actors/domain/canonical/decode-cbor.ts'
import { needSystemProgram } from '../../../simulations/kit/system-program.test.kit.ts'
import { testWithout } from '../../../simulations/kit/test-with.test.kit.ts'
import { engineConformance, failureOf, runnerOf } from '../conformance.test.kit.ts'
import { PASSWORD } from '../modules.test.kit.ts'
import { ansibleEngine } from './ansible.ts'
import { ANSIBLE_MODULE, playbook } from './module.test.kit.ts'

const { path = '', missing } = needSystemProgram('ansible-playbook')
const withAnsible = missing === undefined ? test.serial : testWithout(missing)
const engine = ansibleEngine(path)

engineConformance(withAnsible, ANSIBLE_MODULE, engine)

function withTasks(t: ExecutionContext, tasks: string, hosts?: string) {
  return runnerOf(t, ANSIBLE_MODULE, engine, { 'db/apply.yml': playbook(tasks, hosts) })
}

withAnsible('input values stay literal text and cannot configure a connection', async t => {
  const { plan, apply } = withTasks(
    t,
    '- set_stats: { data: { given: "{{ konor_with }}", via: "{{ ansible_connection }}" } }',
  )
  const values = {
    note: '{{ 6 * 7 }} {% if x %} "quoted" \\ \n\u0085 é 🎻',
    ansible_connection: 'another',
    nested: {
      '{{ 1 + 1 }}': ['{{ 2 + 2 }}', '007', 'yes', '1.10', '', '~', '7\n', '2026-01-01', 1e-7, 3, true, null],
      __ansible_vault: 'x',
    },
  }
  await plan(values)
  const { result } = await apply()
  t.like(result?.is === 'done' ? decodeCanonical(result.outputs) : result, { given: values, via: 'local' })
})

withAnsible(
  'a command counts as a change in a new operation, and not as drift in an applied one',
  async t => {
    const { plan, apply, world } = withTasks(
      t,
      '- { name: migrate, shell: "echo ran >>{{ W }}/effects; test ! -e {{ W }}/fail" }',
    )
    const unchecked = { address: 'here: migrate', why: 'check mode cannot predict its effect' }
    const first = await plan()
    t.like(first, { result: { changes: [{ ...unchecked, action: 'add' }] } })
    t.regex(first.log.join('\n'), /has no saved plans/)
    await apply()
    const again = await plan()
    t.like(again, { result: { counts: { add: 0, change: 0 } } })
    t.regex(again.log.join('\n'), /not checked: here: migrate/)
    await apply()
    t.deepEqual(world.effects(), ['ran'])
    t.like(await plan({ note: 'x' }), { result: { changes: [{ ...unchecked, action: 'change' }] } })
    world.set('fail')
    await apply()
    t.like(
      await plan(),
      { result: { counts: { change: 1 } } },
      'after a failure, no operation counts as applied',
    )
  },
)

withAnsible('a removal is destructive, and an unapproved one stops the apply', async t => {
  const tasks = '- { name: drop, file: { path: "{{ W }}/data", state: "{{ item }}" }, loop: [absent] }'
  const { plan, apply, world } = withTasks(t, tasks)
  const data = join(world.folder, 'data')
  t.like(await plan(), { result: { counts: { destroy: 0 } } })
  writeFileSync(data, '')
  t.regex(failureOf(await apply()), /nothing was applied.*were not in the plan: here: drop/)
  t.true(existsSync(data))
  t.like(await plan(), { result: { changes: [{ address: 'here: drop', action: 'destroy' }] } })
  t.like(await apply(), { result: { is: 'done' } })
  t.false(existsSync(data))
})

withAnsible("a plan shows a file's diff, and hides tasks with no_log", async t => {
  const { plan, apply, reports, world } = withTasks(
    t,
    `- copy: { dest: "{{ W }}/open", content: "port 5432" }
- { copy: { dest: "{{ W }}/closed", content: "{{ item }}" }, loop: [${PASSWORD}], no_log: true }
- { debug: { msg: ${PASSWORD} }, no_log: true }
- { name: last, shell: "echo ${PASSWORD} >&2; exit 1", no_log: true }`,
  )
  t.regex((await plan()).log.join('\n'), /\+port 5432/)
  t.regex(failureOf(await apply()), /^apply\.yml:\d+: here: last: output hidden because the task has no_log/)
  t.is(readFileSync(join(world.folder, 'closed'), 'utf8'), PASSWORD)
  t.false(JSON.stringify(reports).includes(PASSWORD))
})

withAnsible('a missing host, an unreachable host and a broken playbook each fail', async t => {
  t.regex(failureOf(await withTasks(t, '- ping:', 'webs').plan()), /no hosts matched the play "webs"/)
  const unreachable = runnerOf(t, ANSIBLE_MODULE, engine, {
    'db/apply.yml': playbook('- { visit: {}, ignore_unreachable: true }'),
    'db/action_plugins/visit.py': `from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.action import ActionBase
class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        raise AnsibleConnectionFailure('no route')
`,
  })
  t.regex(failureOf(await unreachable.plan()), /here: visit: host unreachable: .*no route/)
  t.regex(failureOf(await withTasks(t, '- no_such_module: {}').plan()), /no_such_module.*apply\.yml/)
})
