import { existsSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { needSystemProgram } from '../../../simulations/kit/system-program.test.kit.ts'
import { testWithout } from '../../../simulations/kit/test-with.test.kit.ts'
import { failureOf, runnerOf } from '../conformance.test.kit.ts'
import { recordingPlans } from '../plans.test.kit.ts'
import { ansibleEngine } from './ansible.ts'
import { ANSIBLE_MODULE, playbook } from './module.test.kit.ts'

const { path = '', missing } = needSystemProgram('ansible-playbook')
const withAnsible = missing === undefined ? test.serial : testWithout(missing)

function start(t: ExecutionContext, text: string, files: Readonly<Record<string, string>> = {}) {
  const { engine, ...plans } = recordingPlans(ansibleEngine(path))
  const runner = runnerOf(t, ANSIBLE_MODULE, engine, { 'db/apply.yml': text, ...files })
  const losses = (): readonly string[] =>
    plans.lastPlan().changes.flatMap(({ action, address }) => (action === 'destroy' ? [address] : []))
  return { ...runner, ...plans, losses }
}

withAnsible('a removal is detected in a loop, and despite no_log, templates and changed_when', async t => {
  const file = 'file: { path: "{{ W }}/{{ item.name }}", state: "{{ item.state }}" }'
  const { plan, world, losses } = start(
    t,
    playbook(`- { name: loop, ${file}, loop: [{ name: a, state: absent }, { name: new, state: directory }] }
- { name: hidden, ${file}, loop: [{ name: b, state: absent }, { name: new, state: directory }], no_log: true }
- { name: gone already, ${file}, loop: [{ name: new2, state: directory }, { name: none, state: absent }] }
- { name: whole, file: "{{ item }}", loop: [{ path: "{{ W }}/c", state: absent }] }
- { name: single, file: { path: "{{ W }}/c", state: "{{ 'ab' + 'sent' }}" }, no_log: true }
- { name: quiet, file: { path: "{{ W }}/c", state: absent }, changed_when: false }
- { name: quiet and gone, file: { path: "{{ W }}/none", state: absent }, changed_when: false }
- { name: request, uri: { url: "http://localhost/never-called", method: DELETE } }`),
  )
  for (const name of ['a', 'b', 'c']) mkdirSync(join(world.folder, name))
  t.like(await plan(), { result: { is: 'planned' } })
  t.deepEqual(
    losses(),
    ['loop', 'hidden', 'whole', 'single', 'quiet', 'request'].map(name => `here: ${name}`),
  )
})

withAnsible('a new command needs approval, but the same command with other values does not', async t => {
  const { plan, apply, held } = start(t, playbook('- { name: migrate, raw: "echo {{ note }}" }'))
  await plan({ note: 'a' })
  await plan({ note: 'a' })
  t.deepEqual(held(), ['here: migrate'], 'a plan alone approves nothing')
  t.like(await apply(), { result: { is: 'done' } })
  await plan({ note: 'b' })
  t.deepEqual(held(), [])
})

withAnsible('a script needs approval again when its file changes', async t => {
  const text = playbook('- { name: job, script: job.sh }')
  const { plan, apply, held, files } = start(t, text, { 'db/job.sh': '#!/bin/sh\ntrue\n' })
  await plan()
  t.like(await apply(), { result: { is: 'done' } })
  await plan({ note: 'b' })
  t.deepEqual(held(), [])
  await plan({}, { files: { ...files, 'db/job.sh': Buffer.from('#!/bin/sh\nfalse\n') } })
  t.deepEqual(held(), ['here: job'])
})

withAnsible('a command that is declared read-only, creating or safe needs no approval', async t => {
  const text = playbook(`- { command: date, changed_when: false }
- { command: "touch {{ W }}/made", args: { creates: "{{ W }}/made" } }
- { shell: "rm -f {{ W }}/tmp", tags: [konor_safe] }`)
  const { plan, held } = start(t, text)
  await plan()
  t.deepEqual(held(), [])
})

withAnsible(
  'a command that resembles a deletion needs approval in every operation, and is not drift',
  async t => {
    const text = playbook(`- { name: data, shell: "{{ 'r' + 'm' }} -rf {{ W }}/data", changed_when: false }`)
    const { plan, apply, held, lastPlan } = start(t, text)
    await plan()
    t.like(await apply(), { result: { is: 'done' } })
    await plan()
    t.deepEqual([lastPlan().isEmpty, lastPlan().changes, held()], [true, [], []])
    await plan({ size: 'large' })
    t.deepEqual(held(), ['here: data'])
  },
)

withAnsible(
  'a removal that depends on a command is destructive in a new operation, and is not drift',
  async t => {
    const tasks = `- { name: ask, command: echo old, register: asked, notify: clean, tags: [konor_safe] }
- set_fact: { is_old: "{{ asked.stdout == 'old' }}" }
- { name: drop, file: { path: "{{ W }}/data", state: absent }, when: is_old | bool }
- { name: later, file: { path: "{{ W }}/data", state: "{{ size }}" }, when: not ansible_check_mode }
- { name: more, include_tasks: more.yml, when: not ansible_check_mode }
- { name: note, copy: { dest: "{{ W }}/note", content: "is {{ asked.stdout }}" } }`
    const handlers = '  handlers: [{ name: clean, file: { path: "{{ W }}/cache", state: absent } }]\n'
    const { plan, apply, losses, held, lastPlan } = start(t, playbook(tasks) + handlers, {
      'db/more.yml': '- ping:\n',
    })
    await plan({ size: 'absent' })
    t.deepEqual(losses(), ['here: clean', 'here: drop'])
    t.deepEqual(held(), ['here: later', 'here: more'])
    t.is(lastPlan().outputNames, undefined)
    t.like(await apply(), { result: { is: 'done' } })
    await plan({ size: 'absent' })
    t.deepEqual([lastPlan().isEmpty, lastPlan().changes, held()], [true, [], []])
  },
)

withAnsible("the check reports a task that depends on an earlier task's effect, and continues", async t => {
  const { plan, apply, world, losses, held, lastPlan } = start(
    t,
    playbook(`- copy: { dest: "{{ W }}/{{ size }}.conf", content: "a=1\\n", force: false }
- block:
    - { name: edit, lineinfile: { path: "{{ W }}/{{ size }}.conf", line: b=2 } }
    - { name: drop, file: { path: "{{ W }}/old", state: absent } }
  rescue: [{ fail: { msg: rescued } }]
- { name: read, slurp: { src: "{{ W }}/{{ size }}.conf" }, register: read }
- set_stats: { data: { conf: "{{ read.content | b64decode }}" } }`),
  )
  mkdirSync(join(world.folder, 'old'))
  t.like(await plan(), { result: { is: 'planned' } })
  t.deepEqual([losses(), held()], [['here: drop'], ['here: edit', 'here: read', 'here: set_stats']])
  t.regex(lastPlan().notes?.[0]?.text ?? '', /"here: edit" could not be checked.*does not exist/)
  t.like(await apply(), { result: { is: 'done' } })
  t.is(readFileSync(join(world.folder, 'small.conf'), 'utf8'), 'a=1\nb=2\n')
  t.false(existsSync(join(world.folder, 'old')))
  await plan()
  t.like(lastPlan(), { isEmpty: true, outputNames: ['conf'] })
  await plan({ size: 'large' })
  t.deepEqual(held(), [])
})

withAnsible('an unexplained failure fails the plan, and any failure fails the apply', async t => {
  const edit = '- { name: edit, lineinfile: { path: "{{ W }}/none", line: b=2 } }'
  t.regex(failureOf(await start(t, playbook(edit)).plan()), /here: edit: .*does not exist/)
  const { plan, apply } = start(t, playbook(`- copy: { dest: "{{ W }}/other", content: a }\n${edit}`))
  await plan()
  t.regex(failureOf(await apply()), /here: edit: .*does not exist/)
})

withAnsible('a play on hosts that an unchecked task adds needs approval', async t => {
  const first = playbook(`- { command: echo new, register: made, changed_when: false }
- { add_host: { name: here, groups: made }, when: made.stdout == 'new' }`)
  const { plan, apply, held } = start(t, first + playbook('- ping:', 'made'))
  await plan()
  t.deepEqual(held(), ['play: made'])
  t.like(await apply(), { result: { is: 'done' } })
})

withAnsible('warnings from Ansible and its modules are notes that need no approval', async t => {
  const { plan, held, lastPlan } = start(
    t,
    playbook('- { name: a, name: b, find: { paths: "{{ W }}/none" } }'),
  )
  await plan()
  const texts = (lastPlan().notes ?? []).map(({ text }) => text)
  t.is(texts.length, 2, texts.join('\n'))
  t.regex(texts.join('\n'), /duplicate (dict|mapping) key.*\n.*none.* is not a directory/)
  t.deepEqual(held(), [])
})

withAnsible('a file that a run leaves behind does not make an applied operation count as new', async t => {
  const { plan, apply, lastPlan } = start(
    t,
    playbook(`- { copy: { dest: "{{ W }}/key", content: "{{ lookup('password', 'credentials/db') }}" }, no_log: true }
- command: date`),
  )
  await plan()
  t.like(await apply(), { result: { is: 'done' } })
  await plan()
  t.like(lastPlan(), { isEmpty: true, changes: [] })
})

withAnsible('a task with check_mode: false does not run after a guard fails in the check', async t => {
  const { plan, world, held } = start(
    t,
    playbook(`- copy: { dest: "{{ W }}/a", content: a }
- { name: guard, fail: { msg: not on this host } }
- { name: real, shell: "echo ran >>{{ W }}/effects", check_mode: false }`),
  )
  await plan()
  t.deepEqual([held(), world.effects()], [['here: guard', 'here: real'], []])
})

withAnsible('removing a file that tempfile created is not destructive', async t => {
  const { plan, losses, lastPlan } = start(
    t,
    playbook(`- { tempfile: {}, register: scratch }
- { file: { path: "{{ scratch.path }}", state: absent }, vars: { key: not-for-logs } }`),
  )
  await plan()
  t.deepEqual(losses(), [])
  t.false(JSON.stringify(lastPlan()).includes('not-for-logs'))
})
