import test from 'ava'
import type { AuditView, HistoryView } from '../core/contract/views.ts'
import { startCluster } from '../../simulations/kit/cluster.test.kit.ts'

interface List<Item> {
  readonly items: readonly Item[]
}

test('user API keys have their own permissions and appear in the history and audit log', async t => {
  const { up, konor } = await startCluster(t)
  await up()
  await konor(['apply', '-f', 'payments.yaml', '--wait'])
  const ana = await konor(['key', 'create', 'ana', '--expires', '90d', '--operator'])
  t.regex(ana.out, /^konor_[\w-]{43}\n$/)
  t.regex(
    ana.err,
    /^key\/ana is an operator, with every right\nit is valid until 2\d{3}-[^;]*; the key is not shown again\n$/,
  )
  const board = await konor(['key', 'create', 'board', '--operator', '--read-only', '-q'])
  const as = (key: string, ...args: string[]) => konor(args, { env: { KONOR_API_KEY: key.trim() } })

  const set = ['config', 'set', '/teams/payments', 'rate-limit=2000', 'pol=1', '--wait']
  t.is((await as(board.out, ...set)).code, 5)
  t.is((await as(board.out, 'get', 'groups')).code, 0)
  t.is((await as(ana.out, ...set)).code, 0)

  const history = await as(board.out, 'config', 'history', '/teams/payments')
  t.regex(history.out, /^VERSION[^\n]*\n2 [^\n]+ key\/ana +new key pol: 1 [^\n]+ committed in payments\n/)
  t.regex(history.out, /\n2 [^\n]+ key\/ana +rate-limit 1000 → 2000 /)
  const { items: versions } = JSON.parse(
    (await konor(['config', 'history', '/teams/payments', '-o', 'json'])).out,
  ) as List<HistoryView>
  t.like(versions[0], { version: 2, by: 'key/ana', changed: 2, outcome: { state: 'succeeded' } })

  const audit = async (...filter: string[]) =>
    (JSON.parse((await konor(['get', 'audit', ...filter, '-o', 'json'])).out) as List<AuditView>).items
  t.deepEqual(
    (await audit('--actor', 'key/ana')).map(({ action, outcome }) => [action, outcome]),
    [['config.change', 'accepted']],
  )
  t.like((await audit('--actor', 'key/board'))[0], { outcome: 'refused', code: 'KONOR_ENGINE_DENIED' })
  t.is((await audit('--action', 'key.create', '--resource', 'key/ana')).length, 1)
  t.is((await konor(['get', 'nodes', '--actor', 'key/ana'])).code, 2)

  t.is((await konor(['key', 'revoke', 'ana'])).code, 0)
  t.is((await as(ana.out, 'get', 'groups')).code, 5)
  t.regex(
    (await konor(['key', 'ls'])).out,
    /\nadmin +active +read-write [^]*\nana +revoked [^]*\nboard +active +read-only /,
  )
  t.is((await konor(['key', 'revoke', 'admin'])).code, 4)
  t.is((await konor(['key', 'create', 'admin'])).code, 4)
})
