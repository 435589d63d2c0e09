import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { flagEntry, splitEntry } from '../../runtime/core/manifest/flags/flag.test.kit.ts'
import { CrashCluster, manifest } from '../crash/crash-cluster.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'

test('the CLI evaluates a flag, and takes its change through waves, promotion, approval and undo', async t => {
  t.timeout(5 * 60_000)
  const groups = [{ name: 'staging', uses: 'gradual', with: { waves: [1, '100%'], bake: '0s' } }] as const
  const cluster = await CrashCluster.start(t, { groups, nodes: 2, processesPerNode: 1 })
  const { control } = cluster
  const konor = (line: string) => cluster.konor(...line.split(' '))
  const saved = (name: string, text: string): string => {
    writeFileSync(join(cluster.directory, name), text)
    return join(cluster.directory, name)
  }
  // This user is in bucket 49 of 100.
  const evaluated = async (path: string, more = '') =>
    JSON.parse((await konor(`flag eval ${path} --context {"targetingKey":"user-1"} -o json${more}`)).stdout)

  const file = saved('flags.json', JSON.stringify({ flags: { 'new-checkout': splitEntry(10).$flag } }))
  t.like(await konor(`config import /staging ${file} --as flagd --nested dots --wait`), { code: 0 })
  t.deepEqual(await evaluated('/staging/new-checkout'), {
    value: false,
    variant: 'off',
    reason: 'TARGETING_MATCH',
  })
  const raised = await konor(`config set /staging new-checkout=${JSON.stringify(splitEntry(50))} --wait`)
  t.regex(raised.stderr, /new-checkout\.split: "?on 10%, off 90%"? → "?on 50%, off 50%/)
  t.like(await control.effective('staging'), { 'new-checkout': splitEntry(50) })

  await control.run({
    method: 'POST',
    path: '/api/v1/apply',
    body: manifest('Namespace', { path: '/prod' }, { approvals: 1, roles: { publisher: ['leads'] } }),
  })
  const promotion = konor('config promote /staging /prod new-checkout --wait')
  const { id } = await pollUntil('the request is submitted', async () => {
    const requests = await control.all<{ id: string; state: string }>('/api/v1/requests')
    return requests.find(({ state }) => state === 'pending-review')
  })
  const reviewer = await control.send<{ key: string }>('POST', '/api/v1/keys', {
    name: 'reviewer',
    teams: ['leads'],
  })
  const asReviewer = `--api-key-file ${saved('reviewer.key', reviewer.body.key)}`
  t.like(await konor(`request approve ${id} ${asReviewer}`), { code: 0 })
  await konor(`request publish ${id}`)
  t.like(await promotion, { code: 0 })
  t.like(await evaluated('/prod/new-checkout'), { value: true })

  t.like(await konor('config undo /staging --wait'), { code: 0 })
  t.like(await control.effective('staging'), { 'new-checkout': splitEntry(10) })

  await konor(`config set /other k=${JSON.stringify(flagEntry({ state: 'DISABLED' }))} --seal --wait`)
  t.regex((await konor('flag eval /other/k')).stderr, /add --reveal/)
  t.deepEqual(await evaluated('/other/k', ' --reveal'), { value: null, variant: null, reason: 'DISABLED' })
  t.regex((await konor('flag eval /other/k --context nowhere --context {}')).stderr, /nowhere/)

  const invalid =
    'apiVersion: konorkestra/v1\nkind: ConfigSet\nmetadata: { path: /a }\nspec:\n  entries:\n    k:\n      $flag:\n        state: ON\n'
  const validated = await konor(`validate -f ${saved('invalid.yaml', invalid)}`)
  t.regex(validated.stderr, /invalid\.yaml:8.*\/spec\/entries\/k\/\$flag\/state/)
})
