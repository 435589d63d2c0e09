import test from 'ava'
import { twoTeams } from './two-teams.test.kit.ts'

const SECRET = 'Xk29skdLqP0'

test('only a caller who may reveal a secret learns that a value contains it', async t => {
  const { root, shop, bank } = await twoTeams(t, [])
  await root.ask('PATCH', 'config/shop/', { set: { pw: SECRET }, seal: ['pw'] }, { prefer: 'wait=30' })
  const draftOf = async ({ ask }: typeof root, path: string): Promise<string> => {
    const { status, body } = await ask('POST', 'requests', { changes: [{ path, set: { a: `x/${SECRET}` } }] })
    t.is(status, 201, JSON.stringify(body))
    return JSON.stringify(body)
  }
  t.false((await draftOf(shop.publisher, '/shop')).includes(SECRET))
  t.true((await draftOf(shop.editor, '/shop')).includes(SECRET))
  t.true((await draftOf(bank.admin, '/bank')).includes(SECRET))
})
