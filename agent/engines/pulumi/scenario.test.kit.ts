import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { decodeCanonical } from '../../../actors/domain/canonical/decode-cbor.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { findProjectRoot } from '../../../simulations/tidy/project-files.ts'
import { failureOf, runnerOf } from '../conformance.test.kit.ts'
import { PASSWORD, worldOf } from '../modules.test.kit.ts'
import { PULUMI_MODULE } from './module.test.kit.ts'
import { pulumiEngine } from './pulumi.ts'

/**
 * The recorded calls of the real Pulumi in the scenario below, without debug output. Call 3, for example, has
 * `3.verb`, `3.out`, `3.code`, and for an apply `3.state`. Run `pulumi.long.test.ts` with `KONOR_ACCEPT=1` to record
 * again.
 */
const RECORDING = join(findProjectRoot(), 'agent/engines/pulumi/recorded.json')
const DB = 'world:index:Database::db'

/** Counts the calls and finds the stack file in the current call's backend. */
const HEAD = `#!/bin/sh
calls=$(dirname "$0")/calls
echo >>"$calls"; call=$(dirname "$0")/$(($(wc -l <"$calls")))
state=$(echo "\${PULUMI_BACKEND_URL#file://}"/.pulumi/stacks/db/db-*.json)
`
const PLAYER = `${HEAD}
[ "$1" = "$(cat "$call.verb")" ] || { echo "pulumi $1 was not recorded here"; exit 1; }
[ ! -e "$call.state" ] || cp "$call.state" "$state"
cat "$call.out"; exit $(cat "$call.code")
`
const recorder = (pulumi: string): string => `${HEAD}
'${pulumi}' "$@" >"$call.out"; code=$?
echo $1 >"$call.verb"; echo $code >"$call.code"
[ $1 != up ] || cp "$state" "$call.state"
cat "$call.out"; exit $code
`

type World = ReturnType<typeof worldOf>

/** Runs the scenario against a script that replays the recording. */
export async function replayScenario(t: ExecutionContext): Promise<void> {
  const folder = tempDir(t)
  const files = JSON.parse(readFileSync(RECORDING, 'utf8')) as Record<string, readonly string[]>
  for (const [name, lines] of Object.entries(files))
    writeFileSync(join(folder, name), `${lines.join('\n')}\n`)
  writeFileSync(join(folder, 'pulumi'), PLAYER, { mode: 0o700 })
  await runScenario(t, join(folder, 'pulumi'), worldOf(t), async () => {})
}

/** Runs the scenario against the real Pulumi. Returns a function that overwrites the recording. */
export async function recordScenario(
  t: ExecutionContext,
  pulumi: string,
  kill: (world: World) => Promise<void>,
) {
  const [folder, world] = [tempDir(t), worldOf(t)]
  writeFileSync(join(folder, 'pulumi'), recorder(pulumi), { mode: 0o700 })
  const site = await runScenario(t, join(folder, 'pulumi'), world, kill)
  const linesOf = (name: string) =>
    readFileSync(join(folder, name), 'utf8')
      .replaceAll(world.folder, 'WORLD')
      .replaceAll(site, 'SITE')
      .replaceAll(/\n +|\n(?=\})/g, '')
      // These fields contain paths from the machine that built Pulumi.
      .replaceAll(/,"stackTrace": ?\[[^\]]*\]|,"sourcePosition": ?"[^"]*"/g, '')
      .trim()
      .split('\n')
      .filter(line => !line.includes('"severity":"debug"'))
  const names = readdirSync(folder).filter(name => name.includes('.'))
  return () =>
    writeFileSync(
      RECORDING,
      `${JSON.stringify(Object.fromEntries(names.map(name => [name, linesOf(name)])), null, 2)}\n`,
    )
}

async function runScenario(
  t: ExecutionContext,
  program: string,
  world: World,
  kill: (world: World) => Promise<void>,
) {
  const { plan, apply, reports, site } = runnerOf(t, PULUMI_MODULE, pulumiEngine(program), {}, world)
  t.like(await plan(), { result: { changes: [{ address: DB, action: 'add' }] } })
  const { result, state, log } = await apply()
  const outputs = result?.is === 'done' ? decodeCanonical(result.outputs) : result
  t.regex(JSON.stringify(outputs), /^\{"host":"small\.db\.example","password":\{"\$sealed":/)
  t.truthy(state, 'the state is mirrored')
  t.true(log.includes(`${DB}: create finished`))

  t.like(await plan({}, { isDestroy: true }), { result: { changes: [{ address: DB, action: 'destroy' }] } })
  const replacing = await plan({ size: 'large' })
  t.like(replacing, {
    result: {
      counts: { add: 0, replace: 1, destroy: 0 },
      changes: [{ why: 'size cannot be changed in place' }],
    },
  })
  t.true(replacing.log.includes('    size: "small" -> "large"'))
  world.set('fail')
  t.regex(failureOf(await apply()), /^world:index:Database::db: .*no room in eu-1/)

  await plan({ size: 'large' })
  rmSync(join(world.folder, 'child'), { force: true })
  world.set('hold')
  const [killed] = await Promise.all([apply(), kill(world)])
  t.deepEqual(killed.result, { is: 'cut-off', unknown: [{ address: DB, action: 'add' }] })
  t.false(JSON.stringify(reports).includes(PASSWORD))
  return site()
}
