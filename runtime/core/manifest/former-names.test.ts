import test from 'ava'
import { readDocuments } from './read-documents.ts'

function specOf(kind: string, spec: object, wasAccepted: boolean): unknown {
  const [document] = readDocuments({ file: 'a', text: JSON.stringify({ kind, spec }), wasAccepted }, () => {})
  return Object(document?.value).spec
}

test('a stored request is read with the current names, and a new manifest is not', t => {
  const offer = { lookEvery: '1h' }
  t.deepEqual(
    [specOf('Offer', offer, true), specOf('Offer', offer, false)],
    [{ driftCheckInterval: '1h' }, offer],
  )
  const machine = (guard: string, entry: string) => ({
    machine: {
      initial: 'listen',
      states: { listen: { entry: [entry], always: { guard, target: 'listen' } } },
    },
  })
  t.deepEqual(
    specOf('Policy', machine('heard-news', 'listen'), true),
    machine('made-progress', 'mark-progress'),
  )
})
