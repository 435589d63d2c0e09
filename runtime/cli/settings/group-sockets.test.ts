import test from 'ava'
import { groupSocketsOf } from './group-sockets.ts'

function parse(paths: readonly string[], owners: readonly string[] = []) {
  return groupSocketsOf({ list: name => (name === 'group-socket' ? paths : owners) }, '/run/main.sock')
}

test('groups that name the same path share one socket', t => {
  t.deepEqual(parse(['a=/run/x.sock', 'b=/run/../run/x.sock', 'c=/run/y.sock'], ['a=70', 'b=70']), [
    { path: '/run/x.sock', groups: ['a', 'b'], gid: 70 },
    { path: '/run/y.sock', groups: ['c'] },
  ])
})

test('rejects invalid group socket settings, because they could expose a group', t => {
  t.throws(() => parse(['/run/x.sock']), { message: /expected GROUP=PATH/ })
  t.throws(() => parse(['a=']), { message: /expected GROUP=PATH/ })
  t.throws(() => parse(['a=/run/main.sock']), { message: /main socket/ })
  t.throws(() => parse(['a=/run/x.sock', 'a=/run/y.sock']), { message: /specified twice/ })
  t.throws(() => parse(['a=/run/x.sock'], ['b=70']), { message: /b has no socket/ })
  t.throws(() => parse(['a=/run/x.sock', 'b=/run/x.sock'], ['a=70']), { message: /same owner/ })
  t.throws(() => parse(['a=/run/x.sock'], ['a=no-such-unix-group']), { message: /Unix group not found/ })
})
