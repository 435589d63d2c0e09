import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'ava'
import { canonicalFormReference } from './canonical-form-reference.ts'

const PAGE = join('docs', 'reference', 'canonical-form.md')

// Set KONOR_ACCEPT=1 to accept a new page. A changed row means that stored digests are no longer valid.
test('the committed reference page matches the codec', t => {
  const generated = canonicalFormReference()
  if (process.env['KONOR_ACCEPT'] === '1') writeFileSync(PAGE, generated)
  t.is(readFileSync(PAGE, 'utf8'), generated)
})
