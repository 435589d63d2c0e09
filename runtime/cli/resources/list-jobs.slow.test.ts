import test from 'ava'
import { konorWithServer } from '../../../simulations/kit/central.test.kit.ts'
import { NEWEST_JOBS } from './list-jobs.ts'

const ON_TERMINAL = { env: { NODE_OPTIONS: '--import=data:text/javascript,process.stdout.isTTY=true' } }

test('a terminal gets the newest jobs and the way to the rest, and a script gets all', async t => {
  const { root, konor } = await konorWithServer(t)
  const set = (at: number) => root('PUT', `config/shop/key-${at}`, { value: at }, { prefer: 'wait=60' })
  const list = async (flags: readonly string[], options = {}) => {
    const { out, err } = await konor(['get', 'jobs', ...flags], options)
    return { keys: [...new Set(out.match(/(?<=set key-)\d+/g))].map(Number), err }
  }
  const all = Array.from({ length: NEWEST_JOBS + 1 }, (_, at) => NEWEST_JOBS - at)
  for (let at = 0; at < NEWEST_JOBS; at++) await set(at)
  t.deepEqual(await list([], ON_TERMINAL), { keys: all.slice(1), err: '' })

  await set(NEWEST_JOBS)
  for (const flags of [[], ['--path', '/shop']]) {
    const { keys, err } = await list(flags, ON_TERMINAL)
    t.deepEqual(keys, all.slice(0, -1))
    t.regex(err, /newest 20 jobs.*--since.*\| less/)
  }
  t.deepEqual(await list([]), { keys: all, err: '' })
  t.deepEqual(await list(['--since', '7d'], ON_TERMINAL), { keys: all, err: '' })
  t.deepEqual(await list(['-o', 'json'], ON_TERMINAL), { keys: all, err: '' })
})
