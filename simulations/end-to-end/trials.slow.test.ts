import test from 'ava'
import { connectClient } from '../../agent/sdk/connect.ts'
import { CrashCluster } from '../crash/crash-cluster.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'

test('a process can tell a trial from a rollback, an undo and an urgent change', async t => {
  t.timeout(180_000)
  const groups = [
    { name: 'shop', uses: 'guarded', with: { waves: ['100%'], bake: '1h', onRefusals: 'rollback' } },
  ]
  const cluster = await CrashCluster.start(t, { groups, nodes: 1, processesPerNode: 0 })
  const connect = async (process: string) => {
    const client = await connectClient({ group: 'shop', process, socket: cluster.socketOf('n1') })
    t.teardown(() => client.close())
    await pollUntil('the process has values', () => client.snapshot.revision > 0)
    return client
  }
  const first = await connect('first')
  let output = ''
  const markAfter = async (line: string) => {
    const { revision } = first.snapshot
    const ran = await cluster.konor(...line.split(' '), '-o', 'json')
    t.is(ran.code, 0, ran.stderr)
    output = ran.stdout
    await pollUntil(`${line} arrives`, () => first.snapshot.revision > revision)
    return first.markOf(first.snapshot.activation)
  }
  const [trial, immediate] = [{ kind: 'trial', onRefusals: 'rollback' }, { kind: 'immediate' }]
  t.deepEqual(first.markOf(first.snapshot.activation), {})
  t.deepEqual(await markAfter('config set /shop b=1 --urgent --message=now --wait'), immediate)
  t.deepEqual(await markAfter(`job undo ${JSON.parse(output).id} --wait`), immediate)
  t.deepEqual(await markAfter('config set /shop a=1'), trial)
  const late = await connect('late')
  t.deepEqual(late.markOf(late.snapshot.activation), trial)
  t.deepEqual(await markAfter('rollout abort shop'), immediate)
  t.deepEqual(await markAfter('rollout retry shop --ignore-requests'), { ...trial, ignoreRequests: true })
  t.deepEqual(await markAfter('rollout undo shop'), immediate)
  t.deepEqual(await markAfter('config set /shop c=1 --ignore-requests'), { ...trial, ignoreRequests: true })
  t.deepEqual(await markAfter('rollout abort shop'), immediate)
})
