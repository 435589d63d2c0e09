import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { dirname, join } from 'node:path'
import { ChildProgram } from '../kit/child-program.test.kit.ts'
import { tempDir } from '../kit/temp-dir.test.kit.ts'
import { testWith } from '../kit/test-with.test.kit.ts'
import { openBrowser } from './browse.ts'
import { playDemo } from './demo.ts'

const testInBrowser = testWith('chromium')

testInBrowser(
  'the demo ends on a stopped typo, and its links and commands work as printed',
  async (t, chromium) => {
    t.timeout(5 * 60_000)
    const { program, links, commands } = await playDemo(t)
    const [source = '', badValue = '', undo = ''] = commands
    t.is(commands.length, 3)
    t.notRegex(commands.join('\n'), /#/, 'an interactive zsh has no comments')

    // The second terminal is outside the clone, and its user has selected another cluster.
    const strayRequests: unknown[] = []
    const prod = createServer((request, response) => {
      strayRequests.push(request.url)
      response.writeHead(403).end()
    })
    await once(prod.listen(0, '127.0.0.1'), 'listening')
    t.teardown(() => void prod.close())
    const prodUrl = `http://127.0.0.1:${(prod.address() as AddressInfo).port}`
    const home = tempDir(t)
    const env = {
      HOME: home,
      XDG_CONFIG_HOME: undefined,
      KONOR_CONTEXT: 'prod',
      KONOR_API_KEY: 'another-key',
    }
    const contextsFile = join(home, '.config/konor/contexts.json')
    const paste = async (line: string) => {
      const shell = new ChildProgram(t, 'bash', ['-c', `${source}\n${line}`], { cwd: home, env })
      return { code: (await shell.exited).code, output: shell.stdout + shell.stderr }
    }
    await paste(`konor context set prod --url ${prodUrl} && konor context use prod`)
    const contexts = readFileSync(contextsFile, 'utf8')

    const browser = await openBrowser(t, chromium)
    const job = await browser.newPage()
    await job.goto(links.job)
    await job.getByRole('heading', { name: 'set payment-provider' }).waitFor()
    await job
      .getByText(/failed 100% of/)
      .first()
      .waitFor()
    await job.getByText('Most affected: process checkout').waitFor()
    await job.getByRole('cell', { name: 'POST /pay' }).first().waitFor()

    const doctor = await paste('konor doctor')
    t.is(doctor.code, 0, doctor.output)
    t.notRegex(doctor.output, /uncounted|unlisted-process|accept/)

    const rolledBack = await paste(badValue)
    t.is(rolledBack.code, 8, rolledBack.output)
    t.regex(rolledBack.output, /rolled-back.*failed 100% of/)
    t.is(new Set(program.stdout.match(/node-.(?= .* oops )/g)).size, 1)

    const undone = await paste(undo)
    t.is(undone.code, 0, undone.output)
    await t.notThrowsAsync(program.waitForOutput(/Press Ctrl-C[^]*(?: acme +limit 100 .*\n.*){6}/))

    // A new page has no session, so this link signs in too.
    const statechart = await browser.newPage()
    await statechart.goto(links.statechart)
    await statechart
      .getByRole('region', { name: 'Statechart' })
      .locator('svg')
      .getByText('undone', { exact: true })
      .waitFor()
    await statechart
      .getByText(/check-failed: .* failed 100% of/)
      .first()
      .waitFor()

    t.deepEqual(strayRequests, [])
    t.is(readFileSync(contextsFile, 'utf8'), contexts)
    t.is((await program.stop()).code, 0)
    t.false(existsSync(dirname(source.replace('source ', ''))))
  },
)
