import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { CrashCluster, manifest } from '../../../simulations/crash/crash-cluster.ts'
import { pollUntil } from '../../../simulations/kit/poll-until.test.kit.ts'
import { findProgram } from '../../../simulations/kit/system-program.test.kit.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { testWithout } from '../../../simulations/kit/test-with.test.kit.ts'
import { ClientProgram, GROUP } from '../client-program.test.kit.ts'
import { buildFlagClients } from './flag-clients.test.kit.ts'
import { OPERAND_CASES, RULE_CASES, searchesForZero } from './rule-cases.test.kit.ts'

const missing = ['python3', 'mvn', 'java', 'go'].filter(program => findProgram(program) === undefined)
const declare = missing.length === 0 ? test : testWithout(`The flag test needs ${missing.join(', ')}.`)

const KEY = 'new-checkout'
/** The keys differ in alphabet, and their lengths cross a boundary of the CBOR encoding. */
const PREFIXES = ['user-', 'zoë-', '用户-', '🙂-', 'someone@shop.example/#']
const USERS = Array.from({ length: 1_000 }, (_, index) => `${PREFIXES[index % PREFIXES.length]}${index}`)

function split(percent: number) {
  const fractional = [
    ['on', percent],
    ['off', 100 - percent],
  ]
  const variants = { on: true, off: false }
  return { $flag: { state: 'ENABLED', variants, defaultVariant: 'off', targeting: { fractional } } }
}

interface Provider {
  readonly name: string
  readonly program: ClientProgram
}

async function evaluate(
  { program }: Provider,
  key: string,
  contexts: readonly object[],
  command = 'evaluate',
): Promise<string[]> {
  return (await program.request(`${command} ${key} ${JSON.stringify(contexts)}`)).split(' ')
}

/** flagd's own resolver, in Go's client, gives the expected results. */
async function checkRules(t: ExecutionContext, cluster: CrashCluster, providers: readonly Provider[]) {
  const cases = [...RULE_CASES, ...OPERAND_CASES]
  const entries = Object.fromEntries(cases.map(({ key, entry }) => [key, entry]))
  const file = join(cluster.directory, 'rules.json')
  writeFileSync(file, manifest('ConfigSet', { path: `/${GROUP}` }, { entries }))
  const applied = await cluster.konor('apply', '-f', file, '--wait')
  t.is(applied.code, 0, applied.stderr)
  const go = providers.find(({ name }) => name === 'go')
  assert(go !== undefined)
  const differences: string[] = []
  for (const ruleCase of cases) {
    const { key, entry, contexts } = ruleCase
    const results = await Promise.all(providers.map(provider => evaluate(provider, key, contexts)))
    const known = RULE_CASES.find(one => one.key === key)
    const reference =
      known === undefined ? await evaluate(go, key, contexts, 'evaluate-flagd') : [known.expected]
    // Where the providers depart from flagd, they must still agree with each other.
    const expected = contexts.map((context, at) =>
      known === undefined && searchesForZero(ruleCase, context) ? results[0]?.[at] : reference[at],
    )
    if (known === undefined) t.true(new Set(expected).size > 1, `${key} depends on its operands`)
    else results.push([await evaluateWithCli(cluster, key, contexts[0])])
    for (const [index, variants] of results.entries()) {
      const at = expected.findIndex((variant, position) => variant !== variants[position])
      if (at === -1) continue
      const input = JSON.stringify([contexts[at], entry.$flag.targeting]).slice(0, 160)
      differences.push(
        `${providers[index]?.name ?? 'CLI'}: ${variants[at]}, not ${expected[at]}, for ${input}`,
      )
    }
  }
  t.deepEqual(differences, [])
}

async function evaluateWithCli(cluster: CrashCluster, key: string, context: unknown): Promise<string> {
  const args = [`/${GROUP}/${key}`, '--context', JSON.stringify(context), '-o', 'json']
  const { code, stdout, stderr } = await cluster.konor('flag', 'eval', ...args)
  if (code === 0) return (JSON.parse(stdout) as { variant: string }).variant
  return stderr.includes('the targeting rule of')
    ? 'PARSE_ERROR'
    : stderr.includes('not found in flag')
      ? 'GENERAL'
      : stderr
}

declare(
  'four languages agree with flagd on rules, and on 1,000 users while a rollout raises a flag',
  async t => {
    t.timeout(10 * 60_000)
    const languages = await buildFlagClients(tempDir(t))
    const groups = [{ name: GROUP, uses: 'gradual', with: { waves: [1, '50%', '100%'], bake: '1s' } }]
    const cluster = await CrashCluster.start(t, { groups, nodes: languages.length, processesPerNode: 0 })
    const programs = await Promise.all(
      languages.map(async (language, index) => {
        const program = await ClientProgram.start(
          t,
          language,
          cluster.socketOf(`n${index + 1}`),
          language.name,
        )
        t.is(await program.readLine(), 'ready')
        return { name: language.name, program }
      }),
    )
    await pollUntil(
      'central knows all processes',
      async () => (await cluster.control.group(GROUP)).counts.programs === programs.length,
    )

    const usersAt = async (percent: number): Promise<readonly string[]> => {
      t.is((await cluster.control.put(`${GROUP}/${KEY}`, split(percent)))?.state, 'succeeded')
      let agreed: readonly string[] | undefined
      for (const provider of programs) {
        const { name } = provider
        const variants = await evaluate(
          provider,
          KEY,
          USERS.map(targetingKey => ({ targetingKey })),
        )
        agreed ??= variants
        t.deepEqual([...new Set(variants)].toSorted(), ['off', 'on'], `${name} at ${percent} %`)
        t.deepEqual(variants, agreed, `${name} at ${percent} %`)
      }
      return USERS.filter((_, index) => agreed?.[index] === 'on')
    }
    const before = await usersAt(10)
    const after = await usersAt(50)
    // The hash is deterministic, so a change of these counts means that a library has reassigned users.
    t.deepEqual([before.length, after.length], [92, 490])
    t.deepEqual(
      before.filter(user => !after.includes(user)),
      [],
    )
    await checkRules(t, cluster, programs)
  },
)
