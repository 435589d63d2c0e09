import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ExecutionContext } from 'ava'
import { MODULES, worldOf } from '../../agent/engines/modules.test.kit.ts'
import { startCluster } from '../../simulations/kit/cluster.test.kit.ts'

export const DB = '/shop/orders-db'
export const OFFER = `apiVersion: konorkestra/v1
kind: Offer
metadata: { name: postgres }
spec:
  form: { properties: { world: { type: string }, size: { enum: [small, large] }, note: { enum: ["16"] } } }
  engines: [{ script: db, runners: payments }]
`

/** Starts a central with the offer `postgres`, whose scripts come from a folder and print a color code. */
export async function startOffering(t: ExecutionContext) {
  t.timeout(10 * 60_000)
  const cluster = await startCluster(t)
  const world = worldOf(t)
  /** Runs a command line, asserts its exit code, and returns all its output. */
  const konor = async (code: number, line: string, input = ''): Promise<string> => {
    const ran = await cluster.konor(line.split(' '), { input })
    t.is(ran.code, code, `konor ${line}\n${ran.out}${ran.err}`)
    return ran.out + ran.err
  }
  mkdirSync(join(cluster.home, 'db'))
  for (const [name, text] of Object.entries(MODULES.script))
    writeFileSync(join(cluster.home, name), text.replace('making db', 'making \u001B[31mdb'))
  const central = await cluster.up()
  await konor(0, 'apply -f payments.yaml -f -', OFFER)
  const startRunner = async (): Promise<void> => {
    const answer = await cluster.call('/api/v1/groups/payments/tokens', { method: 'POST' })
    await cluster.runner('r1', ((await answer.json()) as { token: string }).token, 'script')
  }
  return {
    cluster,
    central,
    konor,
    world,
    startRunner,
    order: `deploy postgres ${DB} world=${world.folder} note=16`,
  }
}
