import test from 'ava'
import { chartText } from './draw-chart.ts'
import { drawingOf } from './chart-drawing.ts'
import { chartSvg } from './chart-svg.ts'
import { layOutHere } from './lay-out-here.ts'

test('a chart becomes a picture that stands by itself, and text of its author stays text', t => {
  const chart = {
    initial: 'a<b',
    states: {
      'a<b': { on: { GO: { target: 'inner', guard: 'x&y' } } },
      inner: { initial: 'first', states: { first: {} } },
    },
  }
  const drawing = drawingOf(layOutHere(chart))
  const states = drawing.states.filter(({ mark }) => mark !== 'beginning')
  t.deepEqual(
    states.map(({ id }) => id),
    ['a<b', 'inner', 'inner.first'],
  )
  const [, outer, inner] = states.map(({ borders }) => borders[0])
  t.true((outer?.x ?? 0) < (inner?.x ?? 0) && (outer?.y ?? 0) < (inner?.y ?? 0))
  const svg = chartSvg(drawing)
  t.regex(svg, /^<svg xmlns=.*\n/)
  t.regex(svg, />a&lt;b</)
  t.regex(svg, />GO \[x&amp;y\]</)
})

test('a drawing marks where a chart begins and ends, and follows targets out of a nested state', t => {
  const guard = { type: 'and', params: { guards: ['a', { type: 'not', params: { guard: 'b' } }] } }
  const chart = {
    initial: 'outer',
    on: { ABORT: '.over' },
    states: {
      outer: { initial: 'inner', states: { inner: { always: { guard, target: '#(machine).over' } } } },
      over: { type: 'final' },
    },
  } as const
  const drawing = drawingOf(layOutHere(chart))
  t.deepEqual(
    drawing.transitions.filter(({ path }) => path !== '').map(({ id }) => id),
    ['#beginning>outer', '#any>over', 'outer.#beginning>outer.inner', 'outer.inner>over'],
  )
  const svg = chartSvg(drawing)
  t.is(svg.match(/<g class="beginning">/g)?.length, 2)
  t.regex(svg, /<g class="end"><rect [^>]*><rect [^>]*><text [^>]*>over</)
  t.regex(chartText(chart), /\n {2}outer_inner --> over: \[a and not b\]\n$/)
})
