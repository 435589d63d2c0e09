import type { ExecutionContext } from 'ava'
import { CrashCluster } from '../../simulations/crash/crash-cluster.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { ClientProgram, GROUP } from './client-program.test.kit.ts'
import { LANGUAGES, type Language } from './languages.test.kit.ts'

/** Ways in which a process can be instructed to fail a change, and the resulting job reason. */
const FAILURE_MODES = {
  refuse: 'was told to refuse',
  hang: 'did not acknowledge in time',
  die: 'disconnected and did not reconnect in time',
}

/** Runs one process per language on one node, with a real central and a real agent. */
export async function runMixedGroup(t: ExecutionContext): Promise<void> {
  t.timeout(5 * 60_000)
  const cluster = await CrashCluster.start(t, {
    groups: [{ name: GROUP, uses: 'eventual', with: { applyTimeout: '3s' } }],
    nodes: 1,
    processesPerNode: 0,
  })
  const { control } = cluster
  const start = async (language: Language): Promise<ClientProgram> => {
    const program = await ClientProgram.start(t, language, cluster.socketOf('n1'), nameOf(language))
    t.is(await program.readLine(), 'ready')
    return program
  }
  const programs = new Map<Language, ClientProgram>()
  for (const language of LANGUAGES) programs.set(language, await start(language))
  const allHave = async (limit: number): Promise<void> => {
    for (const [{ name }, program] of programs)
      await pollUntil(
        `${name} has ${limit}`,
        async () => (await program.request('get limit')) === String(limit),
      )
  }

  let limit = 1
  t.is((await control.put(`${GROUP}/limit`, limit))?.state, 'succeeded')
  await allHave(limit)
  for (const [order, reason] of Object.entries(FAILURE_MODES)) {
    for (const language of LANGUAGES) {
      const name = nameOf(language)
      const job = await control.put(`${GROUP}/${name}`, order)
      t.is(job?.state, 'failed', `${name}: ${order}`)
      t.true(job?.reason?.includes(`${name} ${reason}`), job?.reason)
      if (order !== 'refuse') {
        await programs.get(language)?.kill()
        programs.set(language, await start(language))
      }
      for (const program of programs.values())
        await pollUntil(
          `${order} is rolled back`,
          async () => (await program.request(`get ${name}`)) !== `"${order}"`,
        )
      t.is((await control.put(`${GROUP}/${name}`, 'behave'))?.state, 'succeeded')
      t.is((await control.put(`${GROUP}/limit`, ++limit))?.state, 'succeeded')
      await allHave(limit)
    }
  }
}

function nameOf({ name }: Language): string {
  return name.toLowerCase().replaceAll(' ', '-')
}
