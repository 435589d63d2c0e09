import test from 'ava'
import { renderLiquid } from './liquid-engine.ts'

const SECRET = 'hunter2'
const values = { password: SECRET, 'a.b': 1, off: false, hosts: ['x', 'y'], pools: { p: 1 }, size: 3 }

function render(text: string, isEntry = false): string {
  return renderLiquid({ name: 't', text, isEntry }, { values })
}

test('a template can loop, branch and default a missing entry', t => {
  t.is(render('{% for h in values.hosts %}{{ forloop.index }}{{ h | json }}{% endfor %}'), '1"x"2"y"')
  t.is(render('{% for p in values.pools %}{{ p[0] }}={{ p[1] }}{% endfor %}'), 'p=1')
  t.is(render('{{ values["a.b"] }} {{ values.size }} {{ values.none | default: 5 | toml }}'), '1 3 5')
  t.is(render('{% if values.none | default: false %}a{% else %}b{% endif %}'), 'b')
  t.is(render('{{ values.off | default: true, allow_false: true | nginx }}'), 'off')
  t.is(
    render('{% capture c %}a{% endcapture %}{{ c | shell }}{{ "$host" | nginx: "variables" }}'),
    `'a'"$host"`,
  )
})

const FAILURES: readonly (readonly [string, RegExp])[] = [
  ['{{ values.typo }}', /undefined variable values.typo/],
  ['{% if values.typo %}{% endif %}', /undefined variable values.typo/],
  ['{{ values[values.password] }}', /undefined variable/],
  ['{{ values.hosts | where_exp: "h", values.password }}', /undefined variable/],
  ['{{ values.password | append }}', /append takes 1 argument/],
  ['{{ values.constructor }}', /undefined variable/],
  ['{{ values.__proto__ }}', /undefined variable/],
  ['{% for h in values.hosts %}{{ forloop.__proto__ | json }}{% endfor %}', /undefined variable/],
  ['{% for h in values.hosts %}{{ forloop.constructor.name }}{% endfor %}', /undefined variable/],
  ['{{ process.env }}', /undefined variable/],
  ['{{ values.pools }}', /cannot print a list or a map/],
  ['{{ "$host" | nginx }}', /cannot escape/],
  ['{{ nil | toml }}', /cannot represent null/],
  ['{% include "x" %}', /include is not available/],
  ['{% liquid render "x" %}', /render is not available/],
  ['{% layout "x" %}', /layout is not available/],
  ['{{ "now" | date: "%s" }}', /unknown filter date/],
  ['{{ values.hosts | sample }}', /unknown filter sample/],
  [`{% if true %}${SECRET}`, /not closed/],
  ['{% for i in (1..1000000000) %}{% endfor %}', /too much memory/],
  [
    '{% assign a = "x" %}{% for i in (1..40) %}{% capture a %}{{ a }}{{ a }}{% endcapture %}{% endfor %}',
    /larger/,
  ],
  [
    '{% assign a = values.hosts %}{% for i in (1..40) %}{% assign a = a | push: a %}{% endfor %}',
    /memory|longer/,
  ],
]

test('a template failure names the line and never a value', t => {
  for (const [text, message] of FAILURES) {
    const error = t.throws(() => render(`\n${text}`), { code: 'KONOR_RUN_TEMPLATE_FAILED', message }, text)
    t.regex(error.message, /^template t, line 2, /, text)
    t.false(`${error.stack} ${String(error.cause)}`.includes(SECRET), text)
  }
})

test('a failure quotes no text of a template that is an entry, because it may be sealed', t => {
  for (const text of [`{{${SECRET}}}`, `{%${SECRET}%}`, `{{ 1 | ${SECRET} }}`, `{{${SECRET}`])
    t.false(t.throws(() => render(text, true)).message.includes(SECRET))
})

test('no filter can build a list that expands beyond the memory limit', t => {
  const scope = { values: { list: ['x'.repeat(1_000_000)] } }
  const doubled =
    '{% assign a = values.list %}{% for i in (1..6) %}{% assign a = a | concat: a %}{% endfor %}'
  const grouped = '{% assign a = (1..64) | group_by_exp: "i", "values.list | push: i" | map: "name" %}'
  for (const built of [doubled, grouped])
    for (const use of ['{{ a | replace: "x", "" }}', '{% if "x" contains a %}{% endif %}'])
      t.throws(() => renderLiquid({ name: 't', text: built + use, isEntry: false }, scope), {
        message: /memory/,
      })
  const pushed =
    '{% assign a = values.hosts %}{% for i in (1..1500) %}{% assign a = a | push: i %}{% endfor %}'
  t.is(render(`${pushed}{{ a | size }}`), '1502')
})

test('a failure names the missing end tag', t => {
  for (const [text, tag] of [
    ['{% for h in values.hosts %}{% if h %}{% endif %}', 'for'],
    ['{% if true %}', 'if'],
    ['{% for h in values.hosts %}{% if h %}{% endfor %}', 'if'],
    ['{% raw %}{% if %}{% endraw %}{% for h in values.hosts %}{% endif %}', 'for'],
  ] as const)
    t.throws(() => render(text, true), { message: new RegExp(`expected \\{% end${tag} %\\}$`) }, text)
})

test('a failure points out Go template syntax', t => {
  for (const text of [
    '{{ key "x" }}',
    '{{ .Data.password }}',
    '{{- with secret "secret/data/db" }}\n{{ end }}',
    '{{ range service "web" }}',
    '{{ $name := 1 }}',
  ])
    t.throws(() => render(`\n${text}`), { message: /line 2, .*looks like a Go template/ }, text)
  t.notRegex(t.throws(() => render('{{ values.typo | default: values.none | append: "x" }}')).message, /Go/)
})
