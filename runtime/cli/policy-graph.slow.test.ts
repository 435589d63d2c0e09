import test from 'ava'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { runKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'

test('exports a built-in policy to XState with its options, under a name that can be declared', async t => {
  const home = tempDir(t)
  const given = await runKonor(home, ['policy', 'graph', 'gradual', '-o', 'xstate'])
  t.regex(given.out, /createMachine\(\{\n {2}id: "my-gradual",\n {2}meta: \{\s+with: \{\s[^]*waves: /)
  const again = await runKonor(home, ['policy', 'graph', '-', '-o', 'xstate'], { input: given.out })
  t.deepEqual(again, given)
})

test('a policy in TypeScript gets one error that shows how to check it', async t => {
  const input =
    "import { definePolicy } from 'konorkestra/policy'\nexport const a = definePolicy({\n  name: 'a',\n})\n"
  const { err } = await runKonor(tempDir(t), ['policy', 'check', '-'], { input })
  t.regex(err, /does not run TypeScript[^]*node policy.ts \| konor policy check -/)
})
