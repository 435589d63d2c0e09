import test from 'ava'
import { SourcesReader } from './sources-reader.ts'

const bodyOf = (sources: readonly unknown[]): Buffer => Buffer.from(JSON.stringify({ sources }))

test('each body gives its own files, whatever the previous one had', t => {
  const reader = new SourcesReader(JSON.parse)
  const texts = ['a: 1', 'a: 2', '', '},{"file":"b.yaml"', 'ends with },{', '\\', ']}', '\uFEFFé: 🎻']
  for (const one of texts)
    for (const other of texts) {
      const sources = [
        { file: 'a.yaml', text: one },
        { file: 'b.yaml', text: other },
        { file: 'a.yaml', text: other },
      ]
      t.deepEqual(reader.read(bodyOf(sources)), { sources })
    }
})

test('a body with another layout, or an invalid one, is left to the caller', t => {
  const file = { file: 'a.yaml', text: 'a: é' }
  const json = JSON.stringify({ sources: [file, file] })
  const bodies = {
    indented: Buffer.from(JSON.stringify({ sources: [file] }, null, 2)),
    'another order of fields': bodyOf([file, { text: '', file: 'b.yaml' }]),
    'a second field': Buffer.from(JSON.stringify({ sources: [file], others: [file, file] })),
    'nested files': bodyOf([{ ...file, more: [file, file] }]),
    'no file': bodyOf([]),
    null: bodyOf([null]),
    truncated: Buffer.from(json.slice(0, -1)),
    'Latin-1': Buffer.from(json, 'latin1'),
    'UTF-16': Buffer.from(json, 'utf16le'),
    'countless files': bodyOf(Array.from({ length: 20_000 }, () => file)),
  }
  for (const [name, body] of Object.entries(bodies))
    t.is(new SourcesReader(JSON.parse).read(body), undefined, name)
})
