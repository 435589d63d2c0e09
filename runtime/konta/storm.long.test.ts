import { execSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { SeededRandom } from '../lib/ports/seeded-random.ts'
import { pollUntil } from '../../simulations/kit/poll-until.test.kit.ts'
import { kontaServer, testWithDocker } from './server.test.kit.ts'

/** Use `KONTA_STORM_MS=3600000` for the one-hour run before a release. */
const STORM_MS = Number(process.env['KONTA_STORM_MS'] ?? 40_000)
/** A command that restarts Docker, such as `systemctl restart docker`. It runs in one of fifty rounds. */
const RESTART_DOCKER = process.env['KONTA_STORM_RESTART']
const APPS = 4

testWithDocker(
  'after random good and bad commits and kill -9, the last good commits are running',
  async t => {
    t.timeout(STORM_MS + 8 * 60_000)
    const { app, write, commit, command, konta, served, status } = kontaServer(t)
    const seed = process.env['KONOR_SEED'] ?? 'storm'
    t.log(`KONOR_SEED=${seed}`)
    const random = new SeededRandom(seed)
    const names = Array.from({ length: APPS }, (_, index) => app(`a${index}`))
    const good = new Map<string, string>()
    const bad = new Set<string>()
    for (const name of names) {
      write(name)
      good.set(name, 'ok')
    }
    commit()
    t.is((await konta('run')).code, 0)
    const watch = () => spawn(...command('watch'), { stdio: 'ignore' })
    let watching = watch()
    t.teardown(() => watching.kill('SIGKILL'))
    const untilMs = performance.now() + STORM_MS
    for (let round = 1; performance.now() < untilMs; round++) {
      const name = names[random.integer(APPS)] ?? ''
      const site = random.fraction() < 0.3 ? `ill ${round}` : `ok ${round}`
      write(name, { site })
      commit()
      const signal = AbortSignal.timeout(Math.round(200 + random.fraction() * 4_000))
      await once(watching, 'exit', { signal }).catch(() => undefined)
      if (random.fraction() < 0.4) {
        watching.kill('SIGKILL')
        watching = watch()
      }
      if (RESTART_DOCKER !== undefined && random.fraction() < 0.02)
        execSync(RESTART_DOCKER, { stdio: 'ignore' })
      // Content that was replaced before a sync was never tried, so only each application's last content counts.
      if (site.startsWith('ok')) {
        good.set(name, site)
        bad.delete(name)
      } else bad.add(name)
    }
    await pollUntil(
      'all is settled',
      async () => {
        const found = await Promise.all(names.map(async one => (await status(one)).state))
        return names.every((one, index) => found[index] === (bad.has(one) ? 'failed' : 'healthy'))
      },
      // If a kill left Compose unable to continue, the next attempt is one or two minutes later.
      { timeoutMs: 5 * 60_000 },
    )
    for (const name of names) {
      const now = served(name)
      if (bad.has(name)) t.regex(now, /^ok/)
      else t.is(now, good.get(name) ?? '')
    }
  },
)
