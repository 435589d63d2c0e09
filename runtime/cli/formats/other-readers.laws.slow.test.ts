import { execFileSync } from 'node:child_process'
import { parseEnv } from 'node:util'
import test, { type ExecutionContext } from 'ava'
import { parse as parseDotenv } from 'dotenv'
import * as fc from 'fast-check'
import { parse as parseYaml } from 'yaml'
import type { Entries } from '../../../agent/run/entries-as-environment.ts'
import { keysReadDifferently, renderEntries } from '../../../agent/run/render-entries.ts'
import { findProgram } from '../../../simulations/kit/system-program.test.kit.ts'
import { testWithout } from '../../../simulations/kit/test-with.test.kit.ts'
import { FILE_FORMATS, type FileFormat, readValues } from './read-values.ts'
import { keysLostInRoundTrip } from './round-trip.ts'

const FILES = process.env['KONOR_TEST'] === 'full' ? 2_000 : 60

/** Realistic lines. Each one trips up at least one parser. */
const LINES: Readonly<Record<FileFormat, readonly string[]>> = {
  env: [
    'A=1\nB=two words # c\nexport C="x y"\nD=\'it\'\nE="a\\nb"\nF=$HOME\nG=\nH=1.10\nI=\'C:\\data\\\'',
    'J="it\'s \\"x\\" \\\\ \\$5"\nK={"a":1}\nhttp_proxy=x\n# c\n\nL=\' x \'\nM=é\nA=2\nN=a=b\nO="%(x)s"',
  ],
  json: [
    '"a":1\n"b":"yes"\n"c":12345678901234567890\n"d":{"e":[1,{"f":false}]}\n"g":1.50\n"h":"0123"\n"i":-0',
    '"22:22":1e3\n"on":"22:22"\n"l":[]\n"m":{}\n"n.o":"a\\n"\n"p/q":"\\u00e9\\t"\n"=":"<<"\n"<<":"="',
  ],
  yaml: [
    'a: 1\nb: yes\nc: 22:22\nd: 2024-01-01\ne: 0o17\nf: .inf\ng: 123456789012345678901\nh: "0123"\ni: 1.10',
    'k: { l: [1, a] }\nm: !!str 5\n404: x\non: 1\nq: 1e3\nr: 0x1F\ns: &x { t: 1 }\nu: 1_000\nv: -0\nw: "a\\tb"',
  ],
  toml: [
    "a = 1\nb = 1979-05-27T07:32:00Z\nc = 07:32:00.123456\nd = inf\ne = 0x1f\nf = 1.0\nh.i = 1\nh.j = 'C:\\x'",
    '2024-01-01 = "on"\nk = [[1], ["a"]]\nl = 1e3\n# 07:32\nm = [{ a = 1 }]\nn = ""\no = {}\np = "0123"',
  ],
  properties: [
    'a=1\nb : 2\nc 3\nd.e=x\ng=\\u00e9\ni=\nj\nk=\\ x \nl=C:\\\\new\nm=true\nn=[1]\no\\ p=1\na=2\n! c\nq=a\\nb',
  ],
  ini: [
    '[a]\n[b]\n[a.b]\n[c "d"]\n\n; c\na = 1\nb=2\nc : 3\n\te=5\nf =\nh = x#y\ni = "q"\nk = 1.10\nl = "a\\nb"',
    'n:o = p\np = 50%\nq[] = 1\nq[] = x y\nr = a\\\nt = #fff\nu =  v  w \nA = 5\nx = ["a", 1]\ny = true\nz = 007',
  ],
}

function fileIn(format: FileFormat): fc.Arbitrary<string> {
  const lines = LINES[format].flatMap(text => text.split('\n'))
  const some = fc.uniqueArray(fc.constantFrom(...lines), { minLength: 1, maxLength: 8 })
  return some.map(lines => (format === 'json' ? `{${lines.join(',\n')}}` : `${lines.join('\n')}\n`))
}

/** Reads generated files and returns what `config export` writes for each. Skips files with a rejected line. */
async function exported(format: FileFormat): Promise<readonly { values: Entries; text: string }[]> {
  const files: { values: Entries; text: string }[] = []
  for (const file of await fc.sample(fileIn(format), { numRuns: FILES, seed: 7 })) {
    const values = (await readValues(file, format, format).catch(() => undefined)) as Entries | undefined
    if (values !== undefined) files.push({ values, text: renderEntries(values, format) })
  }
  return files
}

test('import, export and import round-trips in every format', async t => {
  for (const format of FILE_FORMATS) {
    const files = await exported(format)
    t.true(files.length > FILES / 2, `${format}: only ${files.length} files were read`)
    for (const { values, text } of files) {
      t.deepEqual(await readValues(text, format, format), values, text)
      t.deepEqual(await keysLostInRoundTrip(values, text, format), [])
    }
  }
})

test('Node, dotenv and a YAML 1.1 parser read the same values from an exported file', async t => {
  for (const { values, text } of await exported('env')) {
    const ours = await readValues(text, 'env', '.env', { asText: true })
    const unsure = new Set(keysReadDifferently(values, 'env'))
    for (const theirs of [parseEnv(text), parseDotenv(text)])
      for (const key of Object.keys(ours)) if (!unsure.has(key)) t.is(theirs[key], ours[key] as string, text)
  }
  for (const { values, text } of await exported('yaml'))
    t.deepEqual(parseYaml(text, { version: '1.1' }), values, text)
})

/**
 * Reads `[[format, text], …]` and returns the values of each text, or null if this Python has no parser for the
 * format.
 */
const PYTHON = `
import configparser, importlib, json, sys
def ini(text):
    parser = configparser.ConfigParser(interpolation=None)
    parser.optionxform = str
    parser.read_string(text)
    return dict(parser.defaults()) | {name: dict(parser._sections[name]) for name in parser.sections()}
readers = {'json': json.loads, 'ini': ini}
for format, module, read in [('toml', 'tomllib', 'loads'), ('yaml', 'yaml', 'safe_load')]:
    try: readers[format] = getattr(importlib.import_module(module), read)
    except ImportError: readers[format] = lambda text: None
print(json.dumps([readers[format](text) for format, text in json.load(sys.stdin)]))
`
const python = findProgram('python3')
const declare =
  python === undefined ? testWithout('Files are not read in Python: there is no python3.') : test

declare('Python reads the same values from an exported file', async t => {
  const formats = ['json', 'yaml', 'toml', 'ini'] as const
  const files = (
    await Promise.all(
      formats.map(async format => (await exported(format)).map(file => ({ ...file, format }))),
    )
  ).flat()
  const input = JSON.stringify(files.map(({ format, text }) => [format, text]))
  const answer = execFileSync(python ?? '', ['-c', PYTHON], { input, encoding: 'utf8', maxBuffer: 2 ** 28 })
  for (const [at, theirs] of (JSON.parse(answer) as unknown[]).entries()) {
    const { format, text } = files[at] ?? { format: 'json', text: '' }
    if (theirs !== null) same(t, theirs, await readValues(text, format, format, { asText: true }), text)
  }
})

/**
 * For Python, an `.ini` line cannot hold multi-line text or surrounding whitespace, so such text is written as JSON.
 * Python also ends a key at its colon.
 */
function same(t: ExecutionContext, theirs: unknown, ours: unknown, text: string): void {
  if (typeof ours === 'string' && theirs === JSON.stringify(ours)) t.regex(ours, /^\s|\n|\s$/, text)
  else if (typeof ours !== 'object' || ours === null || Array.isArray(ours)) t.deepEqual(theirs, ours, text)
  else
    for (const [key, value] of Object.entries(ours))
      if (!key.includes(':')) same(t, (theirs as Entries)[key], value, text)
}
