import test from 'ava'
import { builtInPolicies } from '../../../policies/built-in.ts'
import { switchedOff, waysOf } from './chart-ways.ts'
import { graphOf } from './chart-graph.ts'
import { chartText } from './draw-chart.ts'
import { drawingOf } from './chart-drawing.ts'
import { chartSvg } from './chart-svg.ts'
import { layOutHere, placeHere } from './lay-out-here.ts'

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
    ['#beginning>outer', 'outer.inner>over', '>over', 'outer.#beginning>outer.inner'],
  )
  const svg = chartSvg(drawing)
  t.is(svg.match(/<g class="beginning">/g)?.length, 2)
  t.regex(svg, /<g class="end usual"><rect [^>]*><rect [^>]*><text [^>]*>over</)
  t.regex(chartText(chart), /\n {2}outer_inner --> over: \[a and not b\]\n$/)
})

test('the usual way of every built-in policy is one straight line to a good end, and no way is left out', t => {
  for (const { name, machine, defaults } of builtInPolicies.values()) {
    const { states, transitions } = drawingOf(placeHere(graphOf(machine, { options: defaults })))
    const line = states.filter(({ id, isUsual }) => isUsual && !id.includes('.'))
    const middles = line.map(({ title }) => title.x)
    t.true(Math.max(...middles) - Math.min(...middles) <= 1, name)
    t.is(line.at(-1)?.mark, 'end', name)
    t.false(
      line.some(({ id }) => id === 'undone' || id === 'paused'),
      name,
    )
    for (const { id, from, to } of waysOf(machine)) {
      const notes = states.find(state => state.id === from)?.notes.map(({ text }) => text) ?? []
      t.true(transitions.some(one => one.id === id) || notes.join().includes(to.split('.').at(-1) ?? ''), id)
    }
  }
})

test('options decide which way is the usual one', t => {
  const { machine = {}, defaults } = builtInPolicies.get('gradual') ?? {}
  const usual = (more: object) =>
    graphOf(machine, { options: { ...defaults, ...more } }).children?.flatMap(({ id, isUsual }) =>
      isUsual ? [id] : [],
    )
  t.deepEqual([usual({})?.includes('baking'), usual({})?.includes('judging')], [true, false])
  t.true(switchedOff(machine, defaults ?? {}).includes('watching.resting'))
  t.false(switchedOff(machine, { ...defaults, checks: [{}] }).includes('watching.resting'))
  t.true(usual({ checks: [{ metric: 'errors' }] })?.includes('judging'))
})
