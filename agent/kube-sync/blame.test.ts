import test from 'ava'
import { Blame } from './blame.ts'
import { CopyLineage } from './copy-lineage.ts'

const podOf = (status: string, ...names: string[]) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'pod' },
  spec: { containers: [{ envFrom: names.map(name => ({ configMapRef: { name } })) }] },
  status: { phase: 'Running', conditions: [{ type: 'Ready', status }] },
})

test('an original that admission added to the ready pods does not excuse a failure', t => {
  const blame = new Blame(new Map([['config', new CopyLineage()]]))
  const workload = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' } }
  const failing = podOf('False', 'config-konor-bbbbbbbbbb')
  const causeWith = (name: string) =>
    blame.otherCause(workload, [podOf('True', 'config-konor-aaaaaaaaaa', name)], failing)
  t.is(causeWith('config'), undefined)
  t.regex(causeWith('other') ?? '', /changed too/)
})
