import test from 'ava'
import { excerptTrace, markViolations, rebaseTime } from './render-failure.ts'
import { renderViolations } from './render-run.ts'
import { renderTrace } from '../../trace/render-trace.ts'

const trace = Array.from({ length: 200 }, (_, index) => ({
  atMs: index * 100,
  who: index % 50 === 0 ? 'admin' : 'n1',
  what: index % 50 === 0 ? `d${index}: changes /web` : `did thing ${index}`,
}))
const broken = { promise: 2, what: 'n1/a saw web@2 at 12.345 s, which its policy never allowed' }

test('a violation is marked at its time, and the excerpt leads up to it', t => {
  const lines = excerptTrace(renderTrace(markViolations(trace, [broken])))
    .trimEnd()
    .split('\n')
  const mark = lines.findIndex(line => line.includes('!!'))
  t.regex(lines[mark] ?? '', /^ +12\.345 s {2}!! +violation: n1\/a saw web@2/)
  t.regex(lines[mark - 1] ?? '', / 12\.300 s .* did thing 123$/)
  t.regex(lines.at(-1) ?? '', /… \d+ more lines$/)
  t.true(
    lines.some(line => line.includes('d0: changes /web')),
    'the first operations are printed',
  )
  t.true(lines.length < 60)
})

test('the excerpt shows the end of the trace if the violation has no time', t => {
  const text = excerptTrace(renderTrace(markViolations(trace, [{ promise: 5, what: 'it never settles' }])))
  t.regex(text, /did thing 199\n$/)
  t.false(text.includes('!!'))
})

test("a violation's time can be rebased to the start of the trace", t => {
  t.is(rebaseTime(broken, 12_000).what, 'n1/a saw web@2 at 0.345 s, which its policy never allowed')
})

test('violations are truncated per guarantee, so that other guarantees stay visible', t => {
  const many = Array.from({ length: 100 }, (_, index) => ({ promise: 2, what: `finding ${index}` }))
  const lines = renderViolations([...many, { promise: 5, what: 'it never settles' }])
    .trimEnd()
    .split('\n')
  t.is(lines.length, 7)
  t.regex(lines[4] ?? '', /and 97 more/)
  t.regex(lines[6] ?? '', /it never settles/)
})
