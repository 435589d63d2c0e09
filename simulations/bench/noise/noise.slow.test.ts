import test from 'ava'
import { CONTROLS } from './controls.ts'
import { NOISE_EVENTS } from './events.ts'
import { runControl, runEvent } from './run-noise.ts'
import type { Script } from './scene.ts'

const SEED = 1

function named<One extends Script>(scripts: readonly One[], name: string): One {
  const script = scripts.find(one => one.name === name)
  if (script === undefined) throw new Error(`the benchmark has no script ${name}`)
  return script
}

for (const [name, phase] of [
  ['scanner', 'commit'],
  ['crawler-leaves', 'bake'],
  ['long-warm-up', 'bake'],
  ['rename', 'bake'],
  ['weekend-stop', 'rest'],
  ['lost-host-of-two', 'commit'],
  ['deploys-that-kill-on-containers', 'rest'],
] as const)
  test.serial(`no page comes, and the change succeeds: ${name} ${phase}`, async t => {
    const { page, problem } = await runEvent(named(NOISE_EVENTS, name), phase, SEED)
    t.deepEqual([page, problem], [undefined, undefined])
  })

for (const [name, phase] of [
  ['wrong-signing-key', 'commit'],
  ['clean-exit', 'commit'],
  ['slow-after-warm-up', 'bake'],
  ['refused-route', 'bake'],
  ['rotated-password', 'bake'],
  ['all-nodes-lost', 'bake'],
  ['all-nodes-lost-on-pods', 'rest'],
  ['clean-exit-on-containers', 'commit'],
  ['crash-loop-at-rest-on-containers', 'rest'],
  ['exit-loop-at-rest', 'rest'],
] as const)
  test.serial(`harm stops the change or pages: ${name} ${phase}`, async t => {
    t.is((await runControl(named(CONTROLS, name), phase, SEED)).miss, undefined)
  })

test.serial('the benchmark notices a false page, a stopped change and a missed control', async t => {
  const crashes = named(CONTROLS, 'crash-loop')
  t.true((await runEvent(crashes, 'commit', SEED)).isPageFalse)
  t.regex((await runEvent(crashes, 'bake', SEED)).problem ?? '', /^failed/)
  t.is((await runControl({ name: 'no harm', play: () => {} }, 'bake', SEED)).miss, 'no page came')
})
