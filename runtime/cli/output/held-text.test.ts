import test from 'ava'
import { manifests } from '../../../simulations/kit/central.test.kit.ts'
import { ADMIN } from '../../core/leader/core.test.kit.ts'
import { GROUPS, MINUTE, Pipeline } from '../../core/leader/pipeline.test.kit.ts'
import { createReads } from '../../server/central/reads/create-reads.ts'
import { readsOf } from '../../server/central/writes/writes.test.kit.ts'
import type { Body, Client } from '../client/client.ts'
import type { Session } from '../session.ts'
import { warnOfMissingValues } from './held-text.ts'

async function apply({ writes, core }: Pipeline, path: string, entries: string): Promise<string> {
  const text = manifests(`ConfigSet ${path} { entries: { ${entries} } }`)
  const { id } = await writes.apply([{ file: 'set.yaml', text }], {}, ADMIN)
  await core.quiet()
  return id
}

/** Finishes every job while `group` rejects pool=666. Returns what the apply of `job` then prints. */
async function finalNotes(pipeline: Pipeline, group: string, job: string, path: string): Promise<string> {
  for (let round = 0; round < 16; round++) {
    for (const name of GROUPS) {
      const isBad = name === group && (await pipeline.values(name))['pool'] === 666
      await (isBad ? pipeline.reject(name) : pipeline.accept(name))
    }
    if (round > 4) await pipeline.wait(4 * MINUTE)
  }
  const reads = createReads(readsOf(pipeline.core))
  const client = {
    list: () => Promise.resolve(GROUPS.map(name => reads.group(name))),
    write: () => Promise.resolve({ sets: [{ path, changes: [] }] }),
  } as unknown as Client
  const notes: string[] = [pipeline.view(job).state]
  const io = { note: (text: string) => void notes.push(text) } as Session['io']
  await warnOfMissingValues({ io }, client, pipeline.view(job), { body: {} as Body })
  return notes.join('; ')
}

test('an apply names the earlier job whose value a downstream group rejected', async t => {
  const pipeline = await Pipeline.start(t)
  const first = await apply(pipeline, '/base', 'pool: 666, color: red')
  await pipeline.accept('dev', 'staging')
  const second = await apply(pipeline, '/base', 'pool: 666, color: red, x: 2')
  t.regex(
    await finalNotes(pipeline, 'prod', second, '/base'),
    new RegExp(`^succeeded; warning: prod does not run .* job ${first} is missing`),
  )
})

test('an apply names the job that failed after their batch was split', async t => {
  const pipeline = await Pipeline.start(t)
  await apply(pipeline, '/dev', 'name: busy')
  const first = await apply(pipeline, '/dev', 'name: busy, pool: 666')
  const second = await apply(pipeline, '/dev', 'name: busy, pool: 666, x: 2')
  t.regex(
    await finalNotes(pipeline, 'dev', second, '/dev'),
    new RegExp(`^succeeded; warning: dev does not run .* job ${first} is missing`),
  )
})

test('an apply names its unchanged file that stays held in a group that commits another', async t => {
  const pipeline = await Pipeline.start(t)
  await apply(pipeline, '/dev', 'name: dev, pool: 666')
  await pipeline.reject('dev')
  const job = await apply(pipeline, '/base', 'pool: 1, color: blue')
  t.regex(
    await finalNotes(pipeline, 'dev', job, '/dev'),
    /^succeeded; warning: dev .* of \/dev was rolled back/,
  )
})
