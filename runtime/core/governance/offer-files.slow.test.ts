import test from 'ava'
import { OFFER_BYTES_MAX, OFFER_FILES_MAX } from '../../platform/offers/kind.ts'
import { DOCUMENT_BYTES_MAX } from '../manifest/manifest-bounds.ts'
import { manifests, RUNNERS, startTestCentral } from '../../../simulations/kit/central.test.kit.ts'

test('spec.files has the size limits of a module folder, and the rest of an offer has its own', async t => {
  const { root } = await startTestCentral(t)
  const apply = (more: object) =>
    root(
      'POST',
      'apply',
      manifests(
        ...RUNNERS,
        `Offer db ${JSON.stringify({ engines: [{ terraform: 'm', runners: 'runners' }], ...more })}`,
      ),
    )
  const filesOf = (count: number, sizeBytes: number) => ({
    files: Object.fromEntries(Array.from({ length: count }, (_, at) => [`m/${at}`, 'x'.repeat(sizeBytes)])),
  })
  t.is((await apply(filesOf(1, OFFER_BYTES_MAX))).status, 202)
  t.is((await apply(filesOf(OFFER_FILES_MAX, 200))).status, 202)
  for (const tooMuch of [filesOf(1, OFFER_BYTES_MAX + 1), filesOf(OFFER_FILES_MAX + 1, 1)])
    t.regex((await apply(tooMuch)).body.detail, /the limits are 2000 files and 8388608 bytes/)
  const form = { description: 'x'.repeat(DOCUMENT_BYTES_MAX) }
  t.regex(JSON.stringify((await apply({ ...filesOf(1, 1), form })).body), /at most 262144 bytes/)
})
