import test from 'ava'
import { jobStatechart } from '../../../actors/job/statechart.ts'
import { builtInPolicies } from '../../../policies/built-in.ts'
import { disabledStates, arcsOf } from './statechart-arcs.ts'
import { buildLayoutGraph } from './statechart-graph.ts'
import { statechartText } from './draw-statechart.ts'
import { toStatechartDrawing } from './statechart-drawing.ts'
import { statechartSvg } from './statechart-svg.ts'
import { layOutInProcess, layOutGraph } from './lay-out-in-process.ts'

test('renders a statechart as a standalone SVG and escapes its text', t => {
  const chart = {
    initial: 'a<b',
    states: {
      'a<b': { on: { GO: { target: 'inner', guard: 'x&y' } } },
      inner: { initial: 'first', states: { first: {} } },
    },
  }
  const drawing = toStatechartDrawing(layOutInProcess(chart))
  const states = drawing.states.filter(({ mark }) => mark !== 'beginning')
  t.deepEqual(
    states.map(({ id }) => id),
    ['a<b', 'inner', 'inner.first'],
  )
  const [, outer, inner] = states.map(({ borders }) => borders[0])
  t.true((outer?.x ?? 0) < (inner?.x ?? 0) && (outer?.y ?? 0) < (inner?.y ?? 0))
  const svg = statechartSvg(drawing)
  t.regex(svg, /^<svg xmlns=.*\n/)
  t.regex(svg, />a&lt;b</)
  t.regex(svg, />GO \[x&amp;y\]</)
})

test('a drawing marks initial and final states, and resolves targets outside a nested state', t => {
  const guard = { type: 'and', params: { guards: ['a', { type: 'not', params: { guard: 'b' } }] } }
  const chart = {
    initial: 'outer',
    on: { ABORT: '.over' },
    states: {
      outer: { initial: 'inner', states: { inner: { always: { guard, target: '#(machine).over' } } } },
      over: { type: 'final' },
    },
  } as const
  const drawing = toStatechartDrawing(layOutInProcess(chart))
  t.deepEqual(
    drawing.transitions.filter(({ path }) => path !== '').map(({ id }) => id),
    ['#beginning>outer', 'outer.inner>over', '>over', 'outer.#beginning>outer.inner'],
  )
  const svg = statechartSvg(drawing)
  t.is(svg.match(/<g class="beginning">/g)?.length, 2)
  t.regex(svg, /<g class="end usual"><rect [^>]*><rect [^>]*><text [^>]*>over</)
  t.regex(statechartText(chart), /\n {2}outer_inner --> over: \[a and not b\]\n$/)
})

test('each built-in policy has a straight happy path to success, and every transition is shown', t => {
  for (const { name, machine, defaults } of builtInPolicies.values()) {
    const { states, transitions } = toStatechartDrawing(
      layOutGraph(buildLayoutGraph(machine, { options: defaults })),
    )
    const line = states.filter(({ id, isMainPath }) => isMainPath && !id.includes('.'))
    const middles = line.map(({ title }) => title.x)
    t.true(Math.max(...middles) - Math.min(...middles) <= 1, name)
    t.is(line.at(-1)?.mark, 'end', name)
    t.false(
      line.some(({ id }) => id === 'undone' || id === 'paused'),
      name,
    )
    for (const { id, from, to } of arcsOf(machine)) {
      const notes = states.find(state => state.id === from)?.notes.map(({ text }) => text) ?? []
      t.true(transitions.some(one => one.id === id) || notes.join().includes(to.split('.').at(-1) ?? ''), id)
    }
  }
})

test('policy options determine the happy path', t => {
  const { machine = {}, defaults } = builtInPolicies.get('gradual') ?? {}
  const usual = (more: object) =>
    buildLayoutGraph(machine, { options: { ...defaults, ...more } }).children?.flatMap(({ id, isMainPath }) =>
      isMainPath ? [id] : [],
    )
  t.deepEqual([usual({})?.includes('guarding'), usual({})?.includes('judging')], [true, false])
  t.true(disabledStates(machine, defaults ?? {}).includes('watching.resting'))
  t.false(
    disabledStates(machine, { ...defaults, watchRequests: false, checks: [{}] }).includes('watching.resting'),
  )
  t.true(usual({ checks: [{ metric: 'errors' }] })?.includes('judging'))
})

test('every arrow has a label, and states and transitions show their actions', t => {
  const { edges = [], children = [] } = buildLayoutGraph(builtInPolicies.get('eventual')?.machine ?? {})
  t.deepEqual(
    edges.filter(({ labels }) => labels.length === 0).map(({ id }) => id),
    ['#beginning>applying'],
  )
  t.is(edges.find(({ id }) => id === 'paused>applying')?.labels[0]?.text, 'RESUME / resume')
  t.is(children.find(({ id }) => id === 'applying')?.notes?.[0], 'entry / stage, activate')
})

test("a job's normal path is a configuration change, and transitions of old journals are omitted", t => {
  const graph = buildLayoutGraph(jobStatechart.config)
  t.deepEqual(
    graph.children?.filter(({ isMainPath }) => isMainPath).map(({ id }) => id),
    ['accepted', 'locking', 'compiling', 'admitting', 'rolling', 'succeeded'],
  )
  t.notRegex(JSON.stringify(graph) + statechartText(jobStatechart.config), /legacy/i)
})
