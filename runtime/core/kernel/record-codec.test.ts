import test from 'ava'
import type { Address } from '../../../actors/domain/address.ts'
import { encodeCanonical } from '../../../actors/domain/canonical/encode-canonical.ts'
import { FOLD_VERSION } from '../../../actors/domain/fold-version.ts'
import { spawn, send } from '../../../actors/domain/instruction.ts'
import { decodeInputs, encodeInputs, encodeOutputs } from './record-codec.ts'
import { TestKernel } from './kernel.test.kit.ts'

const input = { route: 'do', by: 'test', scopes: ['admin'], body: [spawn('tally/a' as Address, 1)] as never }

test('inputs round-trip', t => {
  const traced = { ...input, trace: 'ab'.repeat(16) }
  t.deepEqual(decodeInputs(encodeInputs([input, traced])), [input, traced])
})

test('rejects a payload with a newer fold version', t => {
  const payload = encodeCanonical({ fold: FOLD_VERSION + 1, inputs: [] })
  t.throws(() => decodeInputs(payload), { code: 'KONOR_KERNEL_FOLD_VERSION' })
})

test("replay fails if a record's outputs differ from the stored ones", t => {
  const kernel = new TestKernel()
  const record = { seq: 1, timeline: 1, epoch: 1, timeMs: 0, wallMs: 0, payload: encodeInputs([input]) }
  const expected = [{ type: 'tally.born', address: 'tally/a' as Address, data: { name: 'tally/a' } }]
  t.throws(() => kernel.kernel.replay({ ...record, outputs: encodeOutputs([]) }), {
    code: 'KONOR_KERNEL_DIVERGED',
  })
  t.false(kernel.has('tally/a'), 'nothing of it becomes state')
  kernel.kernel.replay({ ...record, outputs: encodeOutputs(expected) })
  t.is(kernel.kernel.position.seq, 1)
  t.true(kernel.send('tally/a', 'ADD').reply.ok)
})

test('rejects an input without a canonical form before folding it', t => {
  t.throws(
    () =>
      encodeInputs([
        { ...input, body: [send('tally/a' as Address, { type: 'ADD', n: Number.NaN })] as never },
      ]),
    { code: 'KONOR_CBOR_UNSUPPORTED' },
  )
})
