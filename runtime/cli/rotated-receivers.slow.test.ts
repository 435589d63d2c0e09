import { once } from 'node:events'
import { renameSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import test from 'ava'
import { runKonor, spawnKonor } from '../../simulations/kit/spawn-konor.test.kit.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'

const PATIENCE = { timeoutMs: 120_000 }

test('central loads a changed receivers file without a signal, and reports an invalid one', async t => {
  const posted: string[] = []
  const chat = createServer(({ url = '' }, response) => void (posted.push(url), response.end()))
  await once(chat.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void chat.close().closeAllConnections())
  const home = tempDir(t)
  const [file, data] = [join(home, 'receivers.yaml'), join(home, 'data')]
  const write = (path: string, scheme = 'http') => {
    const url = `${scheme}://127.0.0.1:${(chat.address() as AddressInfo).port}${path}`
    writeFileSync(`${file}.new`, `chat: { type: slack, url: '${url}' }`)
    renameSync(`${file}.new`, file)
  }
  write('/first')
  const listeners = ['--http=127.0.0.1:0', '--link=127.0.0.1:0']
  const central = spawnKonor(t, ['up', '--data', data, ...listeners, '--alert-receivers', file])
  await central.waitForOutput(/http +http:\S+\n/, PATIENCE)
  const env = { KONOR_URL: /http:\S+/.exec(central.stdout)?.[0] ?? '', KONOR_DATA: data }
  const konor = (...args: string[]) => runKonor(home, args, { env })

  write('/rotated')
  await central.waitUntil(
    'it reloads',
    () => central.stderr.includes('reloaded the alert receivers'),
    PATIENCE,
  )
  write('/hunter2', 'ftp')
  await central.waitUntil(
    'it logs the cause',
    () => /cannot reload.*chat: url/.test(central.stderr),
    PATIENCE,
  )
  const [failed, doctor] = [await konor('alert', 'test'), await konor('doctor')]
  t.not(failed.code, 0)
  t.regex(failed.out, /^ok +chat .*\nFAILED +receivers .*keeps its previous receivers: .*chat: url/)
  t.regex(doctor.out, /warn +invalid-receivers/)
  t.notRegex(failed.out + failed.err + doctor.out + central.stderr, /hunter2/)

  write('/fixed')
  t.is((await konor('alert', 'test')).code, 0, 'a test does not wait for the next poll')
  t.notRegex((await konor('doctor')).out, /invalid-receivers/)
  t.deepEqual(posted, ['/rotated', '/fixed'])
})
