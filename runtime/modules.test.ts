import test from 'ava'
import { Registry } from './core/leader/registry.ts'
import { KINDS } from './kinds.ts'
import { REGISTRY } from './modules.ts'
import { platform } from './platform/module.ts'

test('kinds.ts lists the same kinds as the registered modules', t => {
  t.deepEqual(
    KINDS.map(({ kind }) => kind),
    REGISTRY.kinds.map(({ kind }) => kind),
  )
})

test('a module cannot replace a command or kind, or use an unknown command', t => {
  const freeze = REGISTRY.commands.get('freeze')!
  t.throws(() => new Registry([{ kinds: [], commands: () => ({ freeze }) }]), {
    message: /command freeze .* twice/,
  })
  t.throws(() => new Registry([platform, { kinds: platform.kinds }]), { message: /kind rule .* twice/ })
  const kind = { ...platform.kinds[0]!, actions: [{ name: 'a', summary: 'A', command: 'missing' }] }
  t.throws(() => new Registry([{ kinds: [kind] }]), { message: /unknown command missing/ })
})
