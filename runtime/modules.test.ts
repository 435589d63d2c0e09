import test from 'ava'
import { KINDS } from './kinds.ts'
import { REGISTRY } from './modules.ts'
import { platform } from './platform/module.ts'
import { createRegistry } from './core/leader/registry.ts'
import { team } from './core/kinds/team/team.ts'

test('kinds.ts lists the same kinds as the registered modules', t => {
  t.deepEqual(
    KINDS.map(({ kind }) => kind),
    REGISTRY.kinds.map(({ kind }) => kind),
  )
})

test('a module cannot replace a command or kind, or use an unknown command', t => {
  const freeze = { scope: 'system', apply: () => ({ instructions: [] }) } as const
  t.throws(() => createRegistry([{ kinds: [], commands: () => ({ freeze }) }]), {
    message: /command freeze .* twice/,
  })
  t.throws(() => createRegistry([platform, { kinds: platform.kinds }]), { message: /kind rule .* twice/ })
  const kind = { ...team, singular: 'crew', actions: [{ name: 'a', summary: 'A', command: 'missing' }] }
  t.throws(() => createRegistry([{ kinds: [kind] }]), { message: /unknown command missing/ })
})
