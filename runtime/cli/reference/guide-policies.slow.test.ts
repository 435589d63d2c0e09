import { readFileSync } from 'node:fs'
import test from 'ava'
import type { PolicyDocument } from '../../core/manifest/manifest-document.ts'
import { parseManifests } from '../../core/manifest/parse-manifests.ts'
import { modelCheckDocuments } from '../../core/model-checker/check-documents.ts'
import { KINDS } from '../../kinds.ts'

const GUIDE = ['policies.md', 'custom-policies.md']
  .map(page => readFileSync(new URL(`../../../../docs/guides/develop/${page}`, import.meta.url), 'utf8'))
  .join('\n')

test('the custom policies in the guide pass the policy check, and one of them waits for the bake', async t => {
  t.timeout(120_000)
  const examples = [...GUIDE.matchAll(/^```yaml\n(.*?)^```/gms)]
    .map(([, text = '']) => text)
    .filter(text => text.includes('machine:'))
  t.true(examples.some(text => text.includes('offered-baked')))
  for (const text of examples) {
    const documents = parseManifests([{ file: 'policies.md', text }], KINDS) as PolicyDocument[]
    const { verdict, policies } = await modelCheckDocuments(documents, () => Promise.resolve())
    t.is(verdict, 'proved', JSON.stringify(policies))
  }
})
