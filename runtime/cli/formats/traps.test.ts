import test from 'ava'
import { formatOf, type ReadingOptions, readValues } from './read-values.ts'

/** A file and its expected result: values and the keys with warnings, or the rejected line and its reason. */
type Case = readonly [
  file: string,
  text: string,
  expected: Readonly<Record<string, unknown>> | readonly [line: number, why: RegExp],
  noted?: string,
  options?: ReadingOptions,
]

async function checkCases(t: import('ava').ExecutionContext, cases: readonly Case[]): Promise<void> {
  for (const [file, text, expected, noted = '', options = {}] of cases) {
    const notes: string[] = []
    const reading = readValues(text, formatOf(file, undefined), file, {
      ...options,
      note: note => notes.push(note),
    })
    if (Array.isArray(expected)) {
      const { message } = (await t.throwsAsync(reading, { code: 'KONOR_CLI_FILE_UNREADABLE' }, text)) ?? {}
      t.regex(message ?? '', new RegExp(`line ${expected[0]}: .*${(expected[1] as RegExp).source}`), text)
    } else {
      t.deepEqual(await reading, expected, text)
      t.is(notes.map(note => note.split(':', 1)[0]).join(' '), noted, text)
    }
  }
}

test('an .ini value with #, ;, quotes, backslashes or indentation is read in full or rejected', t =>
  checkCases(t, [
    ['a.ini', '[m]\nsecret = rain#drop;7\n', { m: { secret: 'rain#drop;7' } }, 'secret'],
    ['a.ini', 'color = #fff\n', { color: '#fff' }, 'color'],
    ['a.ini', 'port = 8080 ; the port\n', [1, /--comments inline/]],
    ['a.ini', 'port = 8080 ; the port\n', { port: 8080 }, '', { comments: 'inline' }],
    ['a.ini', 'room = Room #3\n', { room: 'Room #3' }, 'room', { comments: 'lines' }],
    ['a.ini', 'a = "x y" ; c\nb = "C:\\data"\nc = \'" \'\n', { a: 'x y', b: 'C:\\data', c: '" ' }, 'a, b, c'],
    ['a.ini', 'a = 1\ndir = "C:\\new"\n', [2, /without quotes/]],
    ['a.ini', '[a]\nhosts =\n  b\n\n  c=d\n', { a: { hosts: '\nb\n\nc=d' } }, 'hosts'],
    ['a.ini', '[a]\nx = 1\n  y = 2\n', [3, /continuation of x/]],
    ['a.ini', 'Log:Level = info\nurl: http://a/?b=c\n', { 'Log:Level': 'info', url: 'http://a/?b=c' }, 'Log'],
    ['a.ini', 'p = %(home)s/x\nempty =\n', { p: '%(home)s/x', empty: '' }, 'p'],
    ['a.ini', '[DEFAULT]\na = 1\n[a.b]\nc = 1.10\n', { a: 1, 'a.b': { c: '1.10' } }],
  ]))

test('rejects a duplicate .ini key and reads key[] as a list', t =>
  checkCases(t, [
    ['a.ini', 'to = a\nto = b\n', [2, /also defined on line 1/]],
    ['a.ini', '[a]\nb = 1\n[c]\n[a]\nd = 1\n', [4, /already started on line 1/]],
    ['a.ini', 'a = 1\n[a]\nb = 1\n', [2, /same name as a key/]],
    ['a.ini', 'to[] = a\nto[] = 2\n', { to: ['a', 2] }, 'to'],
    [
      'a.cnf',
      '[mysqld]\nskip-networking\n  a = 1\nquick # on\n',
      { mysqld: { 'skip-networking': true, a: 1, quick: true } },
      'skip-networking, quick',
    ],
    ['a.ini', 'a = 1\nskip networking\n', [2, /KEY = true/]],
  ]))

test('a duplicate name in .env or .properties gets its last value and a warning', t =>
  checkCases(t, [
    ['.env', 'A=1\nB=2\nexport A=3\n', { A: 3, B: 2 }, 'A'],
    ['a.properties', 'a=1\na:1\nb 2\nb=3 \n', { a: 1, b: '3 ' }, 'b b'],
  ]))

test('rejects a .env line that some parser truncates or skips', t =>
  checkCases(t, [
    [
      '.env',
      'A=two words # c\nB=" x\n y"\nC=\'$5\'\nD="a\\nb"\n',
      { A: 'two words', B: ' x\n y', C: '$5', D: 'a\nb' },
    ],
    ['.env', 'P=a b#c\n', [1, /cut the value of P at #/]],
    ['.env', 'P="a"b\n', [1, /after its closing quote/]],
    ['.env', "A=1\nP='a\n", [2, /unclosed quote/]],
    ['.env', 'A=1\nset -a\n', [2, /expected NAME=value/]],
    ['.env', 'A=pa$word\nB="\\"q\\""\n', { A: 'pa$word', B: '"q"' }, 'A B'],
  ]))

test('reads YAML where 1.1 and 1.2 agree, and warns about strings that 1.1 reads differently', t =>
  checkCases(t, [
    ['a.yaml', 'a: 1\nmode: 0644\n', [2, /octal/]],
    [
      'a.yaml',
      'ssh: 22:22\nup: yes\nn: 1_000\ne: 1e3\no: 0o17\n',
      { ssh: '22:22', up: 'yes', n: '1_000', e: 1000, o: 15 },
      'ssh up n e, o',
    ],
    [
      'a.yaml',
      '%YAML 1.1\n---\nmode: 0644\nup: yes\nday: 2024-01-01\n',
      { mode: 420, up: true, day: '2024-01-01' },
    ],
    ['a.yaml', 'a: &x { b: 1, c: 2 }\nd: { <<: *x, c: 3 }\n', { a: { b: 1, c: 2 }, d: { b: 1, c: 3 } }],
    ['a.yaml', 'a: .inf\nb: 12345678901234567890\n', { a: '.inf', b: '12345678901234567890' }, 'a, b'],
    ['a.yaml', 'a: 1\nb: 1\na: 2\n', [3, /duplicate/]],
    ['a.yaml', 'a: 1\n---\nb: 2\n', [3, /second document/]],
    ['a.yaml', 'a: !!binary aGk=\n', [1, /binary/]],
    ['a.yaml', 'a:\n\tb: 1\n', [2, /starts with a tab/]],
    ['a.yaml', '```yaml\ra: 1\r```', { a: 1 }],
    ['a.yaml', 'The file:\n```yaml\na: 1\n```\n', [2, /Markdown code fence/]],
    ['a.yaml', '```yaml\na: 1\n```\nNote: prose\n', [1, /Markdown code fence/]],
    ['a.properties', 'The file:\n```\na=1\n```\n', [2, /Markdown code fence/]],
    ['a.yaml', 'a: |\n  ```\n  b\n  ```\n', { a: '```\nb\n```\n' }],
  ]))

test('a TOML time keeps its source text, to the microsecond', t =>
  checkCases(t, [
    [
      'a.toml',
      'a = 1979-05-27 00:32:00.999999-07:00\nb = 07:32:00\nc = [2024-01-01]\nd = "07:32" # 07:32\n2024-01-01 = 0o17\n',
      {
        a: '1979-05-27T00:32:00.999999-07:00',
        b: '07:32:00',
        c: ['2024-01-01'],
        d: '07:32',
        '2024-01-01': 15,
      },
      'a, b, c.0',
    ],
    ['a.toml', 'a = inf\nb = 9223372036854775807\n', { a: 'inf', b: '9223372036854775807' }, 'a, b'],
    ['a.toml', 'a = 1\na = 2\n', [2, /redefine/]],
  ]))

test('JSON and .properties errors name the line and the fix', t =>
  checkCases(t, [
    ['a.json', '{ "a": 1,\n"b": NaN }', [2, /false or null/]],
    ['a.json', '{"a": 1}\n{"b": 2}', [2, /second value/]],
    ['a.json', '{ "a": { "b": 1,\n "b": 2 } }', [2, /duplicate key/]],
    ['a.json', '{ "a": 12345678901234567890 }', { a: '12345678901234567890' }, 'a'],
    ['a.properties', 'a=1\nb=C:\\users\n', [2, /write \\\\/]],
    ['a.properties', 'a=1\n#---\na=2\n', [2, /second document/]],
  ]))
