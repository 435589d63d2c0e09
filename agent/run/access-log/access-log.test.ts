import { appendFileSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type ExecutionContext } from 'ava'
import { type CountedRequests, sumOfRequests } from '../../../actors/domain/request-counts.ts'
import { VirtualClock } from '../../../runtime/lib/ports/virtual-clock.ts'
import { tempDir } from '../../../simulations/kit/temp-dir.test.kit.ts'
import { RequestCounter } from '../../sdk/request-counter.ts'
import { AccessLog } from './access-log.ts'
import { BYTES_PER_SECOND_MAX } from './log-lines.ts'
import { RECENT_LINES_MAX, RECENT_MS, UNREAD_LINES_MIN } from './unread-share.ts'
import { HELD_LINES_MAX, HELD_MS } from './writer-shapes.ts'

const [GOOD, BAD] = ['GET /a 200\n', 'GET /a 500\n']
const UNREADABLE = '"GET /secret HTTP/1.1" took=3 answer:500\n'

async function follow(t: ExecutionContext, source: 'file' | 'output', accessLogFormat?: string) {
  const file = join(tempDir(t), 'access.log')
  writeFileSync(file, '')
  const [clock, notes, program] = [new VirtualClock(), [] as string[], { revision: 1 }]
  const revision = (): number => program.revision
  const log = new AccessLog(source === 'file' ? file : '-', {
    accessLogFormat,
    clock,
    revision,
    warn: note => notes.push(note),
  })
  const pipe = log.openPipe() ?? (chunk => appendFileSync(file, chunk))
  const write = (text: string): void => pipe(Buffer.from(text, 'latin1'))
  write(BAD)
  const counter = new RequestCounter(revision, log.open)
  counter.countsRoutes = true
  t.teardown(() => counter.stop())
  const answer = () => new Promise<CountedRequests>(resolve => void counter.answer(resolve))
  const count = async (text?: string) => {
    if (text !== undefined) write(text)
    const { total, failed } = sumOfRequests((await answer()).counts)
    return [total, failed] as const
  }
  t.deepEqual(await count(), [0, 0])
  return { file, log, clock, notes, program, write, counter, answer, count }
}

for (const source of ['file', 'output'] as const) {
  test(`${source}: new lines count, except in the interval of a change`, async t => {
    const { count, program, write, answer } = await follow(t, source)
    t.deepEqual(await count(`${GOOD}GET /a 499\nGET /a 5`), [2, 1])
    t.deepEqual(await count('02\n'), [1, 1])
    for (program.revision of [0, 0, 2]) t.deepEqual(await count(BAD), [0, 0])
    write('POST /carts/17?token=secret 500\n')
    const one = { total: 1, failed: 1 }
    t.deepEqual(await answer(), {
      counts: [{ revision: 2, ...one, routes: [{ path: 'POST /carts/*', ...one }] }],
      fromLog: true,
    })
  })

  test(`${source}: a byte order mark, CRLF and invalid UTF-8 lose no request`, async t => {
    const { count } = await follow(t, source)
    const json = '{"method":"GET","path":"/a","status":500}'
    t.deepEqual(await count(`\xef\xbb\xbf${json}\r\n\0\xff\xc3\nGET /caf\xe9 200\r\n`), [2, 1])
  })

  test(`${source}: a flood is sampled with its failure rate, and leaves no backlog`, async t => {
    const { count, write, clock } = await follow(t, source)
    const padded = (line: string): string => line.padStart(500).repeat(100)
    const second = () => {
      for (let step = 0; step < 100; step++) {
        write(padded(step < 75 ? GOOD : BAD))
        clock.advanceBy(10)
      }
      return count()
    }
    await second()
    const [total, failed] = await second()
    t.true(total * 500 < 1.2 * BYTES_PER_SECOND_MAX)
    t.true(Math.abs(failed / total - 0.25) < 0.1, `${failed} of ${total}`)
    clock.advanceBy(1_000)
    t.deepEqual(await count(GOOD), [1, 0])
  })
}

test('a file is followed across a rename, a truncation and a deletion', async t => {
  const { count, file } = await follow(t, 'file')
  renameSync(file, `${file}.1`)
  appendFileSync(`${file}.1`, BAD)
  t.deepEqual(await count(), [1, 1])
  t.deepEqual(await count(GOOD), [1, 0])
  appendFileSync(`${file}.1`, BAD)
  t.deepEqual(await count(GOOD), [2, 1])
  writeFileSync(file, GOOD)
  t.deepEqual(await count(), [1, 0])
  writeFileSync(file, BAD.repeat(3))
  t.deepEqual(await count(), [3, 3])
  rmSync(file)
  t.deepEqual(await count(), [0, 0])
  t.deepEqual(await count(GOOD), [1, 0])
})

test('unknown lines, a missing file and a folder are each reported once, without a quote', async t => {
  const { count, file, notes } = await follow(t, 'file')
  t.deepEqual(await count('secret\n'.repeat(300)), [0, 0])
  for (const change of [rmSync, mkdirSync]) {
    change(file)
    for (let poll = 0; poll < 5; poll++) await count()
  }
  t.regex(notes.join('\n'), /^.*no request in 100 lines.*\n.*does not exist\n.*not a regular file.*$/)
  t.notRegex(notes.join(), /secret/)
})

test('probes do not count, but other requests for the path of --health do', async t => {
  const { count, log } = await follow(t, 'output')
  t.deepEqual(await count('GET /healthz 200\n"GET /a HTTP/1.1" 200 1 "-" "kube-probe/1.30"\n'), [0, 0])
  const url = new URL('http://localhost/a')
  log.expectProbe(url)
  log.expectProbe(url)()
  t.deepEqual(await count(`GET /b 500\n${GOOD.repeat(3)}`), [3, 1])
})

test('the lines of two pipes do not mix', async t => {
  const { count, write, log } = await follow(t, 'output')
  write('GET /a ')
  log.openPipe()?.(Buffer.from('500 rows\n'))
  t.deepEqual(await count('200\n'), [1, 0])
})

test('output is not retained without limit while the agent does not poll', async t => {
  const { count, write, clock } = await follow(t, 'output')
  for (let line = 0; line < 1_000; line++) {
    write(GOOD.padStart(8_192))
    clock.advanceBy(1_000)
  }
  t.deepEqual(await count(), [256, 0])
})

test('a file is unreadable after 30 polls without a line, and its return is reported', async t => {
  const { answer, file, notes, write } = await follow(t, 'file')
  renameSync(file, `${file}.1`)
  for (let poll = 0; poll < 50; poll++) {
    if (poll === 20) appendFileSync(`${file}.1`, GOOD)
    t.falsy((await answer()).unreadable)
  }
  t.true((await answer()).unreadable)
  write('GET /healthz 200\n')
  t.falsy((await answer()).unreadable)
  t.is(notes.at(-1), `--access-log can now read ${file}`)
})

test('a format that matches no line is named as the cause', async t => {
  const { count, notes } = await follow(t, 'file', '{status};')
  await count(GOOD.repeat(100))
  t.regex(notes.join(), /matched none of 100 lines with the given format/)
})

test('a success is timed by a field with a known unit', async t => {
  const { counter, write, answer } = await follow(t, 'file')
  counter.countsDurations = true
  const durationsOf = async (...lines: string[]) => {
    write(`${lines.join('\n')}\n`)
    const { total, durations } = (await answer()).counts[0] ?? {}
    t.is(total, 1, lines[0])
    return durations
  }
  const request = '"method":"GET","path":"/a","status":200'
  for (const lines of [
    [`{"logger":"http.log.access",${request},"duration":0.0019}`],
    ['{"DownstreamStatus":200,"Duration":1900000,"RequestMethod":"GET","RequestPath":"/a"}'],
    [`{${request},"request_time":"0.002"}`],
    ['method=GET path=/a status=200 duration_ms=2'],
    [
      '{"reqId":1,"req":{"method":"GET","url":"/a"}}',
      '{"reqId":1,"res":{"statusCode":200},"responseTime":2}',
    ],
  ])
    t.deepEqual(await durationsOf(...lines), [0, 0, 0, 0, 1], lines[0])
  for (const field of ['"duration":2', '"request_time":"-"', '"latency_ms":-2', '"query":{"latency_ms":2}'])
    t.is(await durationsOf(`{${request},${field}}`), undefined, field)
  t.is(await durationsOf('method=GET path=/a status=404 duration_ms=2'), undefined)
})

test('a log has unread lines while over a tenth of its recent requests are unreadable', async t => {
  const { count, log, notes } = await follow(t, 'output')
  await count(`${GOOD.repeat(9)}${UNREADABLE}`.repeat(20))
  t.false(log.hasUnreadLines)
  for (let poll = 0; poll < 3; poll++) await count(UNREADABLE)
  t.true(log.hasUnreadLines)
  t.is(notes.filter(note => note.includes('--access-log-format')).length, 1)
  t.notRegex(notes.join(), /secret/)
  await count(GOOD.repeat(RECENT_LINES_MAX))
  t.false(log.hasUnreadLines)
})

test('the note about an unreadable log has a format that reads it', async t => {
  const { count, notes } = await follow(t, 'output')
  for (let line = 0; line < UNREAD_LINES_MIN; line++) await count(UNREADABLE)
  const [, format] = /--access-log-format '(.+)'/.exec(notes.join('\n')) ?? []
  t.notRegex(notes.join(), /secret|answer/)
  t.deepEqual(await (await follow(t, 'output', format)).count(UNREADABLE), [1, 1])
})

test('the stray lines of a quiet log do not add up', async t => {
  const { count, log, clock } = await follow(t, 'output')
  for (let hour = 0; hour < 3; hour++) {
    await count(UNREADABLE.repeat(UNREAD_LINES_MIN - 1))
    t.false(log.hasUnreadLines)
    clock.advanceBy(RECENT_MS)
  }
})

const statusFirst = (status: number, size: number, agent = 'Mozilla/5.0'): string =>
  `10.0.0.7 - - [05/Mar/2026:08:15:02 +0100]  ${status} "GET /a HTTP/1.1" ${size} "-" "${agent}" "-"\n`

test('a held line counts for the revision of its poll, and the shape is printed once', async t => {
  const { count, write, answer, program, counter, notes } = await follow(t, 'output')
  counter.countsRoutes = false
  t.deepEqual(await count(statusFirst(502, 200)), [0, 0])
  program.revision = 2
  await count(statusFirst(503, 200))
  write(statusFirst(200, 4_096))
  const counts = (await answer()).counts.map(({ revision, total, failed }) =>
    [revision, total, failed].join(),
  )
  t.deepEqual(counts.toSorted(), ['1,1,1', '2,1,0'])
  t.deepEqual(await count(statusFirst(502, 200) + statusFirst(200, 500, 'kube-probe/1.30')), [1, 1])
  t.deepEqual(
    notes.filter(note => note.includes('shape')),
    ['--access-log reads this shape: text with the status in field 1 before the quoted request'],
  )
})

test('lines that stay undecided are unreadable, after a time or at the limit', async t => {
  const [quiet, busy] = [await follow(t, 'output'), await follow(t, 'output')]
  await quiet.count(statusFirst(502, 200).repeat(UNREAD_LINES_MIN))
  t.false(quiet.log.hasUnreadLines)
  quiet.clock.advanceBy(HELD_MS)
  t.deepEqual(await quiet.count(), [0, 0])
  t.true(quiet.log.hasUnreadLines)
  t.deepEqual(await busy.count(statusFirst(502, 200).repeat(HELD_LINES_MAX + UNREAD_LINES_MIN)), [0, 0])
  t.true(busy.log.hasUnreadLines)
})

test('probes are not unreadable, and do not dilute unreadable lines', async t => {
  const { count, log } = await follow(t, 'output')
  for (let poll = 0; poll < 2 * UNREAD_LINES_MIN; poll++) {
    log.expectProbe(new URL('http://localhost/status'))
    t.deepEqual(
      await count('200;GET;/status\nGET /status 200\n200;GET;/healthz\n200;GET;/a;kube-probe/1.30\n'),
      [0, 0],
    )
  }
  t.false(log.hasUnreadLines)
  await count('GET /healthz 200\n'.repeat(200) + '200;GET;/a;konor-shop\n'.repeat(UNREAD_LINES_MIN))
  t.true(log.hasUnreadLines)
})

test('a probe that its user agent reveals hides no other request', async t => {
  const { count, log } = await follow(t, 'output')
  log.expectProbe(new URL('http://localhost/a'))
  t.deepEqual(await count(statusFirst(200, 9, 'konor') + statusFirst(502, 157)), [1, 1])
})
