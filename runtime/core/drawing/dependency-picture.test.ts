import { readFileSync } from 'node:fs'
import test from 'ava'
import * as fc from 'fast-check'
import type { DependenciesView, DependencyNode } from '../contract/platform-views.ts'
import { drawDependencies } from './dependency-picture.ts'
import { ARROWS_MAX, BOXES_MAX, collapseDependencies } from './collapse-dependencies.ts'
import { layOutGraph } from './lay-out-in-process.ts'
import { COLOURS, svgFile } from './shapes.ts'

function node(path: string, uses: string, step: number): DependencyNode {
  return { path, uses, step, state: 'ready', for: [] }
}

test('thousands of siblings collapse into one box with a count per state, and names are escaped', t => {
  const users = Array.from({ length: 1_240 }, (_, at) => node(`/shop/db-${at}`, 'postgres', 1))
  const view: DependenciesView = {
    nodes: [
      node('/net', 'network', 0),
      ...users.map((one, at) => (at === 7 ? { ...one, state: 'failed' as const } : one)),
    ],
    edges: users.map(({ path }) => ({ from: path, to: '/net', outputs: ['<id>&\u0007'] })),
    unconnected: 0,
  }
  const picture = drawDependencies(view)
  const svg = svgFile(picture.shapes(layOutGraph(picture.graph)))
  for (const text of [
    '/net',
    '1,240 × postgres below /shop',
    '1 failed',
    '1,239 ready',
    '&lt;id&gt;&amp;\uFFFD',
  ])
    t.true(svg.includes(`>${text}<`), text)
})

test('collapsing keeps all deployments and edges, respects the limits and isolates the selected one', async t => {
  const orders = fc.record({
    folder: fc.nat(9),
    offer: fc.nat(3),
    needs: fc.array(fc.nat(), { maxLength: 4 }),
  })
  const law = fc.property(
    fc.array(orders, { minLength: 1, maxLength: 250, size: 'max' }),
    fc.nat(),
    (all, pick) => {
      const nodes: DependencyNode[] = []
      const edges = all.flatMap(({ folder, offer, needs }, at) => {
        const needed = [...new Set(needs.flatMap(other => nodes[other % at] ?? []))]
        const step = Math.max(0, ...needed.map(one => one.step + 1))
        nodes.push(node(`/f${folder}/d${at}`, `o${offer}`, step))
        return needed.map(({ path }) => ({ from: `/f${folder}/d${at}`, to: path, outputs: ['id'] }))
      })
      const selected = nodes[pick % nodes.length]?.path
      const { boxes, arrows } = collapseDependencies({ nodes, edges, unconnected: 0 }, selected)
      const places = new Map(boxes.flatMap((box, at) => box.map(({ path }) => [path, at] as const)))
      const drawn = new Set(arrows.map(({ from, to }) => `${from} ${to}`))
      const between = edges.filter(({ from, to }) => places.get(from) !== places.get(to))
      const wanted = new Set(between.map(({ from, to }) => `${places.get(to)} ${places.get(from)}`))
      t.true(boxes.length <= BOXES_MAX && arrows.length <= ARROWS_MAX)
      t.deepEqual([places.size, boxes.flat().length], [nodes.length, nodes.length])
      t.deepEqual([...drawn].sort(), [...wanted].sort())
      t.is(boxes[places.get(selected ?? '') ?? -1]?.length, 1)
    },
  )
  await fc.assert(law, { numRuns: 40 })
})

test("an exported SVG uses the inspector's colors", t => {
  const tokens = readFileSync('runtime/inspector/styles/tokens.css', 'utf8')
  for (const [name, sides] of Object.entries(COLOURS))
    t.true(tokens.includes(`--${name}: light-dark(${sides.join(', ')});`), name)
})
