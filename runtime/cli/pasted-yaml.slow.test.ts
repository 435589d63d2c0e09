import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { parseDocuments } from '../../agent/engines/kubernetes/objects.ts'
import { tempDir } from '../../simulations/kit/temp-dir.test.kit.ts'
import { parseManifests } from '../core/manifest/parse-manifests.ts'
import { REGISTRY } from '../modules.ts'
import { parseReceivers } from '../monitoring/notifications/alerts/receivers.ts'
import { withModules } from '../platform/sources/disk/offer-modules.ts'
import { listFolder, manifestsIn } from '../platform/sources/disk/source-folder.ts'
import { readValues } from './formats/read-values.ts'
import { readSettings } from './konta/read-settings.ts'
import { chartForm } from './offer-init/chart-form.ts'
import { readBindings } from './read-bindings.ts'
import { readServices } from './services/read-services.ts'
import { readConfigFile } from './settings/resolve-settings.ts'

const PASTED = 'db:\n  host:\u00A0a\n'

const pack = (file: string, engine: string) =>
  withModules({ file, text: `{ kind: Offer, metadata: { name: a }, spec: { engines: [${engine}: .] } }` })

const READERS: Readonly<Record<string, (file: string, text: string) => unknown>> = {
  'a manifest': (file, text) => parseManifests([{ file, text }], REGISTRY.kinds),
  'an import': (file, text) => readValues(text, 'yaml', file),
  'the settings': file => readConfigFile(file, 'client'),
  "konta's settings": file => readSettings(file, {}),
  'a services file': file => readServices(file, []),
  'the bindings': file => readBindings(file),
  'the alert receivers': (file, text) => parseReceivers(text, file, () => ''),
  "a chart's form": file => chartForm(join(file, '..')),
  "an offer's chart": file => pack(file, 'helm'),
  "an offer's Kubernetes manifest": file => pack(file, 'kubernetes'),
}

for (const [name, read] of Object.entries(READERS)) {
  test(`names the line of a no-break space in ${name}`, async t => {
    const file = join(tempDir(t), 'values.yaml')
    writeFileSync(file, PASTED)
    await t.throwsAsync(async () => read(file, PASTED), {
      message: /(line |:)2\b.*column 8 has a no-break space/,
    })
  })

  test(`a comment ends at a lone CR in ${name}`, async t => {
    const [file, text] = [join(tempDir(t), 'values.yaml'), `# note\r${PASTED.replace('\n', '\r')}`]
    writeFileSync(file, text)
    await t.throwsAsync(async () => read(file, text), {
      message: /(line |:)3\b.*column 8 has a no-break space/,
    })
  })
}

test('the Kubernetes engines read the lines after a lone CR', t => {
  t.deepEqual(parseDocuments('# note\ra: 1\r---\rb: |\r  x\r\n  y\r', 'a.yaml'), [{ a: 1 }, { b: 'x\ny\n' }])
})

test('a manifest that central accepted earlier keeps its meaning', t => {
  const text =
    'apiVersion: konorkestra/v1\nkind: ConfigSet\nmetadata: { path: /a }\nspec: { entries: { a: 1\u00A0} }'
  t.throws(() => parseManifests([{ file: 'a', text }], REGISTRY.kinds), { message: /no-break space/ })
  t.like(parseManifests([{ file: 'a', text, wasAccepted: true }], REGISTRY.kinds), [
    { entries: { a: '1\u00A0' } },
  ])
})

test('a source does not skip a manifest with a no-break space after apiVersion', async t => {
  const folder = tempDir(t)
  writeFileSync(join(folder, 'a.yaml'), 'apiVersion:\u00A0konorkestra/v1\n')
  t.like(await manifestsIn(folder, await listFolder(folder), new Set()), [{ file: 'a.yaml' }])
})

test("does not read a chart's templates as YAML", t => {
  const folder = tempDir(t)
  mkdirSync(join(folder, 'templates'))
  writeFileSync(join(folder, 'templates/values.yaml'), PASTED)
  t.truthy(pack(join(folder, 'offer.yaml'), 'helm').source.offers?.['a']?.['templates/values.yaml'])
})
