import test from 'ava'
import { joinNode, manifests, startTestCentral } from '../kit/central.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'

const NODES = {
  primary: { zone: 'a', role: 'primary' },
  r1: { zone: 'c', role: 'replica' },
  r2: { zone: 'b', role: 'replica' },
}

const declared = (limit: number, waves: string): string =>
  manifests(
    `ConfigSet /db { entries: { limit: ${limit} } }`,
    `Policy ordered { uses: gradual, with: { waves: ${waves}, bake: 100ms } }`,
    'Group db { sets: [/db], policy: ordered }',
  )

test('real agents get a change one zone at a time, and then replica by replica', async t => {
  t.timeout(180_000)
  const { root, untilNoJobRuns } = await startTestCentral(t)
  await root('POST', 'apply', declared(0, '[1]'))
  await untilNoJobRuns()
  const order: string[] = []
  for (const [name, labels] of Object.entries(NODES)) {
    const { token } = (await root('POST', 'groups/db/tokens', { uses: 1 })).body
    const client = await joinNode(t, root, 'db', { name, labels, tokens: [token] })
    client.onChange(({ next }) => {
      if (next.values['limit'] !== 0) order.push(name)
    })
  }
  const rollOut = async (limit: number, waves: string): Promise<readonly string[]> => {
    await root('POST', 'apply', declared(limit, waves))
    await pollUntil(
      'the change commits',
      async () => (await root('GET', 'groups/db')).body.committed.revision > limit,
    )
    const body = await pollUntil('the timeline is complete', async () => {
      const { body: timeline } = await root('GET', `groups/db/revisions/${limit + 1}/timeline`)
      return timeline.isPartial !== true && timeline
    })
    return body.waves.map((wave: { target: string; nodes: number }) => `${wave.target}: ${wave.nodes}`)
  }
  t.deepEqual(await rollOut(1, '[{ each: zone }]'), ['zone=a: 1', 'zone=b: 1', 'zone=c: 1'])
  t.deepEqual(order.splice(0), ['primary', 'r2', 'r1'])

  const replicas = '[{ where: { role: replica }, step: 1 }]'
  const step = '1 node with role=replica'
  const preview = async (waves: string) =>
    (await root('POST', 'apply?dryRun=true', declared(2, waves))).body.diff
  t.deepEqual((await preview(replicas)).waves, [
    { group: 'db', waves: [`waves 1 to 2, each: ${step} (adds 1 node)`, 'wave 3: the rest (adds 1 node)'] },
  ])
  t.regex(String((await preview('[{ where: { role: x } }]')).warnings), /"role=x" .* matches no node/)
  t.deepEqual(await rollOut(2, replicas), [`${step}: 1`, `${step}: 1`, 'the rest: 1'])
  t.regex(order.join(), /^r\d,r\d,primary$/)
})
