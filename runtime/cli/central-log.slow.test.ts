import test from 'ava'
import type { ChildProgram } from '../../simulations/kit/child-program.test.kit.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import type { JobView } from '../core/contract/views.ts'
import { startCluster } from '../../simulations/kit/cluster.test.kit.ts'

type Line = Readonly<Record<string, unknown>>

function linesOf(program: ChildProgram, message: RegExp): readonly Line[] {
  return program.stderr
    .split('\n')
    .filter(line => line.startsWith('{') && line.endsWith('}'))
    .map(line => JSON.parse(line) as Line)
    .filter(({ msg }) => message.test(String(msg)))
}

test('central logs one line per change and counts repeated connections from a removed node', async t => {
  const { up, konor, agent, call } = await startCluster(t)
  const central = await up('central', ['--log-level', 'debug'])
  await konor(['apply', '-f', 'payments.yaml', '--wait'])
  await agent('n1', (await konor(['token', 'create', 'payments', '-q'])).out.trim())
  const why = 'für den Ansturm: 50% more'
  const set = ['config', 'set', '/teams/payments', 'region=antarctica', '--wait', '-o', 'json']
  const job = JSON.parse((await konor([...set, '--message', why])).out) as JobView
  t.is(job.message, why)
  t.true((await konor(['job', 'show', job.id])).err.includes(`message: ${why}`))
  const remove = (node: string, message: string) =>
    call(`/api/v1/nodes/${node}`, { method: 'DELETE', headers: { 'konor-message': message } })
  t.is((await remove('n1', 'two%0Alines')).status, 400)
  await remove('n9', '')
  await remove('n1', '100% gone')
  const closings = () => linesOf(central, /^closed a link$/).filter(({ node }) => node !== 'n1')
  await pollUntil('the node connected twice', () => closings().length >= 2)
  await central.stop()

  const changes = linesOf(central, /^a change /).filter(({ by }) => by === 'key/admin')
  t.like(changes, [
    { msg: 'a change succeeded', what: 'configset/teams/payments, group/payments', why: undefined },
    { msg: 'a change was made', action: 'token.create' },
    { action: 'config.change', why, groups: 'payments r2 committed', job: job.id, traceId: job.traceId },
    { msg: 'a change was rejected', what: 'node/n9', code: 'KONOR_ENGINE_NOT_FOUND' },
    { msg: 'a change was made', action: 'node.remove', what: 'node/n1', why: '100% gone' },
  ])
  t.is(changes.length, 5)
  t.notRegex(central.stderr, /antarctica/)
  const leftOut = closings().filter(({ level }) => level === 20)
  t.deepEqual(
    closings().flatMap(({ level, repeated }) => (level === 20 ? [] : [repeated])),
    [undefined, leftOut.length],
  )
})
