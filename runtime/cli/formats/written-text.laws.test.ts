import test from 'ava'
import * as fc from 'fast-check'
import { parse as parseYaml } from 'yaml'
import { manifestText } from '../../../agent/engines/deliver/manifest-text.ts'
import { entriesOfIniFile, renderEntries, variablesOfEnvFile } from '../../../agent/run/render-entries.ts'
import { readDocuments } from '../../core/manifest/read-documents.ts'
import { yamlText } from '../../lib/text/yaml-text.ts'
import { serviceManifests, serviceNamed } from '../init/service-manifests.ts'
import { FILE_FORMATS, readValues } from './read-values.ts'

const RUNS = { numRuns: process.env['KONOR_TEST'] === 'full' ? 20_000 : 300 }
const SPACES = [' ', '  ', '\t', '\n', '\n', '\r', '\r\n', '\n \n', '\u00A0', '\u0085', '\u2028', '\uFEFF']
const SYNTAX = [
  ...'\\"\'#;:=-|>$%[]{}&*!`',
  '---',
  '...',
  '```',
  '${A}',
  '\\n',
  'yes',
  '0123',
  '\u001B',
  'é',
  '😀',
]
/** A writer changes its style for a long text. */
const WORDS = ['a', 'listen 8080;', 'a line that is long enough for a writer to fold it somewhere']

const text = fc.string({
  unit: fc.oneof(fc.constantFrom(...SPACES), fc.constantFrom(...SYNTAX), fc.constantFrom(...WORDS)),
  maxLength: 10,
})

type Texts = Readonly<Record<'A' | 'Z', string>>

function entriesOfManifest(text = ''): unknown {
  const [document] = readDocuments({ file: 'a.yaml', text }, (_line, { message }) => {
    throw new Error(`${message}:\n${text}`)
  })
  return (document?.value as { spec: { entries: unknown } } | undefined)?.spec.entries
}

/** Each writes the entries A and Z, and reads them as the receiver of that file does. */
const ROUND_TRIPS: Record<string, (entries: Texts) => unknown> = {
  ...Object.fromEntries(
    FILE_FORMATS.map(format => [
      `an exported .${format} file`,
      async (entries: Texts) => {
        // An import takes CRLF for a Windows line end, and `.env` has no escape that shells read. The export warns.
        fc.pre(format !== 'env' || !Object.values(entries).some(one => one.includes('\r\n')))
        const read = await readValues(renderEntries(entries, format), format, format, { asText: true })
        return read['DEFAULT'] ?? read
      },
    ]),
  ),
  'the .env file of a last run': entries => variablesOfEnvFile(renderEntries(entries, 'env')),
  'the .ini file of a last run': entries => entriesOfIniFile(renderEntries(entries, 'ini')),
  'a list in YAML 1.1': entries => parseYaml(yamlText([[entries]]), { version: '1.1' })[0][0],
  'YAML with maps on one line': entries => parseYaml(yamlText({ entries }, 48)).entries,
  'a YAML key': ({ A, Z }) => ({ A: Object.keys(parseYaml(yamlText({ [A]: 1 })))[0], Z }),
  'a YAML document of one text': ({ A, Z }) => ({ A: parseYaml(yamlText(A)), Z }),
  'an exported manifest': entries => entriesOfManifest(yamlText({ spec: { entries } })),
  'a manifest of konor init': entries => {
    const [base] = serviceManifests(serviceNamed('shop', 'prod'), '.', {
      sets: new Map([['/shop/base', entries]]),
      namespace: 'none',
    })
    return entriesOfManifest(base?.text)
  },
  'a Kubernetes object': entries => parseYaml(manifestText({ data: entries }), { version: '1.1' }).data,
}

for (const [name, roundTrip] of Object.entries(ROUND_TRIPS))
  test(`any text survives in ${name}`, async t => {
    const law = fc.property(text, text, async (A, Z) => {
      const read = (await roundTrip({ A, Z })) as Texts
      return read.A === A && read.Z === Z
    })
    await t.notThrowsAsync(fc.assert(law, RUNS))
  })
