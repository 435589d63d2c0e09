import test from 'ava'
import type { DoctorView } from '../../core/contract/protection-views.ts'
import { renderDoctor } from './render-doctor.ts'

const render = (groups: DoctorView['groups'], isWide = false) =>
  renderDoctor(
    { groups, central: [], skipped: [] },
    { io: { paint: (_, text) => text }, isWide, width: Infinity },
  )

test('900 groups print a few lines, and -o wide names each', t => {
  const groups = Array.from({ length: 900 }, (_, index) => ({
    name: `g${index}`,
    protection: [
      { code: 'no-waves', level: 'fail', text: 'all at once', fix: 'policy: x' },
      { code: 'uncounted', level: 'warn', text: `p${index % 300} counts nothing`, fix: `run g${index}` },
    ] as const,
  }))
  t.deepEqual(render(groups).split('\n'), [
    'fail  no-waves  g0, g1, g2 and 897 more: all at once',
    '      fix: policy: x',
    ...[0, 1, 2].flatMap(one => [
      `warn  uncounted  g${one}, g30${one}, g60${one}: p${one} counts nothing`,
      `      fix for g${one}: run g${one}`,
    ]),
    '      also in g3, g303, g603 and 888 more: use -o wide to list each',
    "A YAML fix belongs in the Group's spec, unless its comment names another place",
    '900 groups checked: 900 with a fail',
    '',
  ])
  t.regex(render(groups, true), /g299, g599, g899: p299 counts nothing/)
})
