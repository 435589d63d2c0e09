import test from 'ava'
import { filters } from 'liquidjs'
import { renderLiquid } from './liquid-engine.ts'
import { STRICT_FILTERS } from './strict-filters.ts'

const SECRET = 'hunter2'
const values = {
  secret: SECRET,
  memory: `512${SECRET}`,
  digits: '10',
  no: 'false',
  none: null,
  nothing: [],
  ports: [443, 80],
  pool: { min: 1, idle: SECRET },
  same: { idle: SECRET, min: 1 },
  cache: { size: 64, first: 'f' },
  servers: [
    { host: 'b', port: 10, tls: { on: true }, weight: 0 },
    { host: 'a', port: 9, tls: { on: false }, weight: 1, backup: 'yes' },
  ],
}

function render(text: string): string {
  return renderLiquid({ name: 't', text, isEntry: false }, { values, ...values })
}

const OUTPUTS: Readonly<Record<string, string>> = {
  'pool.size | default: 10': '10',
  'none.host | default: "h"': 'h',
  'cache.size | append: cache.first': '64f',
  'cache | size': '2',
  'ports.size | plus: ports.first | plus: ports.last | plus: ports[-1]': '605',
  '"a😀".size': '2',
  '"a😀" | last': '😀',
  'digits | times: 2': '20',
  '0.1 | plus: 0.2': '0.3',
  '100.1 | minus: 100': '0.1',
  '0.29 | times: 100 | floor': '29',
  '0.3 | divided_by: 0.1': '3',
  '1000 | divided_by: 3 | times: 3': '1000',
  '1000 | divided_by: 3, true': '333',
  '-1 | modulo: 3': '2',
  '"2.7" | to_integer': '2',
  '"abcdef" | slice: "1", "2"': 'bc',
  'nothing | first | default: "d"': 'd',
  'none | join: ","': '',
  'ports | sort | join: ","': '80,443',
  'servers | sort: "port" | map: "host" | join': 'a b',
  'servers | map: "backup" | compact | join': 'yes',
  'servers | sum: "port"': '19',
  'servers | where: "tls.on" | map: "host" | join': 'b',
  'servers | where: "port", digits | map: "host" | join': 'b',
  'servers | where_exp: "s", "s.backup | default: false" | map: "host" | join': 'a',
  'servers | find_index_exp: "s", "s.weight"': '0',
  'servers | group_by: "tls" | size': '2',
  'nothing | push: pool | push: same | uniq | size': '1',
  'nothing | push: nil | yaml': '[null]',
  '"w6k=" | base64_decode': 'é',
  'no | parse_boolean | json': 'false',
  '" On" | parse_boolean': 'true',
  '\'{"a":[1]}\' | parse_json | yaml': '{"a": [1]}',
  '"a b+/@\'" | url': 'a%20b%2B%2F%40%27',
  '"Kp7$w" | haproxy': '"Kp7\\$w"',
  'digits > "9"': 'true',
  'digits == 10': 'true',
  '"a" < "b"': 'true',
  'pool == same': 'true',
  'pool contains "min"': 'true',
  'ports contains "80"': 'true',
  'none and none > 1': 'false',
  'not none': 'true',
  'none == nil and nothing == empty and secret != blank and secret != false': 'true',
}

test('filters, properties and comparisons give the right result', t => {
  for (const [text, output] of Object.entries(OUTPUTS)) t.is(render(`{{ ${text} }}`), output, text)
})

test('tags give the right result', t => {
  for (const [text, output] of Object.entries({
    '{% for i in (1..digits) limit: "2" offset: 1 reversed %}{{ i }}{% endfor %}': '32',
    '{% for n in (1..2) %}{% for p in ports limit: 1 offset: continue %}{{ p }};{% endfor %}{% endfor %}':
      '443;80;',
    '{% for p in none %}{% else %}empty{% endfor %}': 'empty',
    '{% for p in ports %}{% cycle 0, false %}{% endfor %}': '0false',
    '{% for p in ports %}{{ forloop.rindex }}{% break %}{% endfor %}.': '2.',
    '{% case digits %}{% when 1, 2 %}a{% when 9 or 10 %}b{% else %}c{% endcase %}': 'b',
    '{% unless no | parse_boolean %}a{% else %}b{% endunless %}': 'a',
    '{% tablerow p in ports limit: 1 %}{{ p }}{% endtablerow %}':
      '<tr class="row1"><td class="col1">443</td></tr>',
    '{% liquid\n# note\nassign a = ports[ 0 ]\nif a > 1\necho a\nendif\nincrement n\n%}': '4430',
    '{% comment %}{% else x %}{% endcomment %}{% raw %}{{ a, b }}{% endraw %}': '{{ a, b }}',
  }))
    t.is(render(text), output, text)
})

const ERRORS: Readonly<Record<string, RegExp>> = {
  '{{ pool.size }}': /undefined variable pool.size. To count/,
  '{{ size }}': /undefined variable/,
  '{{ none.host }}': /undefined variable/,
  '{{ secret[0] }}': /undefined variable/,
  '{% for p in ports %}{{ forloop.next }}{% endfor %}': /undefined variable/,
  '{{ memory | divided_by: 4 }}': /divided_by needs a number without a unit.*got a string/,
  '{{ 4 | times: memory }}': /argument 1 of the filter times needs a number/,
  '{{ "" | plus: 1 }}': /needs a number/,
  '{{ none | plus: 1 }}': /got null/,
  '{{ "9007199254740993" | plus: 0 }}': /smaller than 2\^53/,
  '{{ 9007199254740991 | plus: 2 }}': /too large/,
  '{{ 1 | divided_by: 0 }}': /division by zero/,
  '{{ 1 | modulo: 0 }}': /division by zero/,
  '{{ servers | join: "," }}': /got a list that contains a map/,
  '{{ ports | uniq: "a" }}': /takes 0 arguments/,
  '{{ ports | concat: a: 1 }}': /named argument/,
  '{{ false | default: 1, allow_flase: true }}': /allow_false/,
  '{{ servers | map: "backup" | json }}': /item 1 of the list lacks/,
  '{{ servers | sort: secret | json }}': /lacks/,
  '{{ servers | sort | json }}': /only numbers or only strings/,
  '{{ servers | sum: "host" }}': /sum needs a number/,
  '{{ secret | reverse | json }}': /needs a list/,
  '{{ 5 | size }}': /got a number/,
  '{{ nothing | first }}': /found no item/,
  '{{ servers | find: "host", secret | json }}': /got no value/,
  '{{ "/u3+7Q==" | base64_decode }}': /--file base64:KEY=PATH/,
  '{{ secret | parse_json }}': /valid JSON/,
  '{{ "[1234567890123456789]" | parse_json }}': /digits/,
  '{{ secret | parse_boolean }}': /true, false/,
  '{{ "" | haproxy }}': /empty string/,
  '{% if no %}{% endif %}': /parse_boolean/,
  '{% if true and no %}{% endif %}': /parse_boolean/,
  '{% if no == false %}{% endif %}': /parse_boolean/,
  '{% if memory > 100 %}{% endif %}': /comparison needs a number/,
  '{% if none < 100 %}{% endif %}': /got null/,
  '{% if memory > "1GB" %}{% endif %}': /cannot order/,
  '{% if "1.10" > "1.9" %}{% endif %}': /cannot order/,
  '{% if 80 contains 8 %}{% endif %}': /contains needs/,
  '{% if false and typo %}{% endif %}': /undefined variable/,
  '{% if digits == %}{% endif %}': /lacks a value/,
  '{{ digits -1 }}': /no operator/,
  '{{ digits, secret }}': /unexpected text/,
  '{{ ports[0 + 1] }}': /unexpected text/,
  '{{ none | default: 0644 }}': /lose digits/,
  '{% for p in secret %}{% endfor %}': /needs a list or a map/,
  '{% for p in (1..memory) %}{% endfor %}': /range needs a whole number/,
  '{% for p in ports limit: memory %}{% endfor %}': /limit in the tag for/,
  '{% for p in ports limt: 1 %}{% endfor %}': /takes only/,
  '{% for p in ports | sort %}{% endfor %}': /assign its result first/,
  '{% case 1 %}{% when 2 3 %}{% endcase %}': /unexpected text/,
  '{% case 1 %}{% else %}{% when 1 %}{% endcase %}': /follows else/,
  '{% unless true %}{% else if false %}{% endunless %}': /Use elsif/,
  '{% break %}rest': /need a loop/,
}

test('input of a wrong type is an error with the line and without the value', t => {
  for (const [text, message] of Object.entries(ERRORS)) {
    const error = t.throws(() => render(`\n${text}\n`), { code: 'KONOR_RUN_TEMPLATE_FAILED', message }, text)
    t.regex(error.message, /^template t, line 2, /, text)
    t.false(error.message.includes(SECRET), text)
  }
})

test('only the filters for structured data accept a map', t => {
  const accepts = (text: string): boolean => {
    try {
      return render(`{% assign result = ${text} %}`) === ''
    } catch {
      return false
    }
  }
  const accepting = [...STRICT_FILTERS.keys()].filter(name =>
    ['', ': 1', ': "a", "a"'].some(rest => accepts(`pool | ${name}${rest}`)),
  )
  t.deepEqual(accepting.sort(), ['default', 'inspect', 'json', 'jsonify', 'raw', 'size', 'toml', 'yaml'])
})

test('every filter of Liquid has a signature, unless it depends on the clock or on chance', t => {
  const unlisted = Object.keys(filters).filter(name => !STRICT_FILTERS.has(name) && !name.startsWith('date'))
  t.deepEqual(unlisted, ['sample'])
})
