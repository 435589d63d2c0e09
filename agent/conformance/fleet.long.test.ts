import test from 'ava'
import { CrashCluster } from '../../simulations/crash/crash-cluster.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { findProgram } from '../../simulations/kit/system-program.test.kit.ts'
import { testWithout } from '../../simulations/kit/test-with.test.kit.ts'
import { ClientProgram, GROUP } from './client-program.test.kit.ts'
import { LANGUAGES } from './languages.test.kit.ts'

/** Three nodes run one process each, in three languages. A fourth node has none. */
const PLACES = new Map([
  ['n1', 'Node'],
  ['n2', 'Python with threads'],
  ['n3', 'Java'],
])
const languages = [...PLACES].flatMap(([node, wanted]) =>
  LANGUAGES.filter(({ name }) => name === wanted).map(language => ({ node, language })),
)
const missing = languages.flatMap(({ language }) =>
  language.needs.filter(program => findProgram(program) === undefined),
)
const declare =
  missing.length === 0 ? test : testWithout(`No fleet of programs: there is no ${missing.join()} here.`)

declare(
  'a revision is applied only on acknowledgement, a dead process is awaited by name, and a rejection names its node',
  async t => {
    t.timeout(5 * 60_000)
    const waves = { waves: [1, '100%'], bake: '1s', applyTimeout: '20s' }
    const groups = [{ name: GROUP, uses: 'gradual', with: waves }]
    const cluster = await CrashCluster.start(t, { groups, nodes: 4, processesPerNode: 0 })
    const { control } = cluster
    const start = async (node: string): Promise<ClientProgram> => {
      const language = languages.find(one => one.node === node)?.language
      if (language === undefined) throw new Error(`${node} has no program`)
      const program = await ClientProgram.start(t, language, cluster.socketOf(node), node)
      t.is(await program.readLine(), 'ready')
      return program
    }
    const programs = new Map<string, ClientProgram>()
    for (const node of PLACES.keys()) programs.set(node, await start(node))
    const programsOf = async (node: string): Promise<readonly string[]> =>
      (await control.groupNodes(GROUP))
        .filter(one => one.node === node)
        .flatMap(({ processes }) => processes.map(({ process, state }) => `${process} ${state}`))

    t.is((await control.put(`${GROUP}/limit`, 1))?.state, 'succeeded')
    await pollUntil('three nodes have applied the revision, and four have received it', async () => {
      const { counts } = await control.group(GROUP)
      return counts.has === 4 && counts.applied === 3 && counts.programs === 3
    })
    t.deepEqual([await programsOf('n2'), await programsOf('n4')], [['n2 running'], []])

    // A single broken node of three would be excused.
    const broken = ['n2', 'n3']
    for (const node of broken) {
      await programs.get(node)?.kill()
      await pollUntil('the process is reported missing', async () =>
        (await programsOf(node)).includes(`${node} gone`),
      )
    }
    const job = await control.submit({
      method: 'PUT',
      path: `/api/v1/config/${GROUP}/limit`,
      body: { value: 2 },
    })
    await pollUntil('the rollout waits for it by name', async () =>
      /n3 on n3 has been down since/.test((await control.group(GROUP)).rollout?.waitsFor ?? ''),
    )
    for (const node of broken) programs.set(node, await start(node))
    t.is((await control.settled(job ?? '')).state, 'succeeded')
    t.is(await programs.get('n3')?.request('get limit'), '2')

    for (const node of PLACES.keys()) {
      const refused = await control.put(`${GROUP}/${node}`, 'refuse')
      t.is(refused?.state, 'failed')
      t.regex(refused?.reason ?? '', new RegExp(`${node}: ${node}: .*was told to refuse`))
    }
  },
)
