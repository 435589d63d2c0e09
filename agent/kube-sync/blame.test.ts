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

test("the checksum of a followed ConfigMap does not excuse its edit's failure", t => {
  const causeWith = (isFollowed: boolean, name: string) => {
    const blame = new Blame(new Map([['config', new CopyLineage(isFollowed)]]))
    const deploy = (ready: string, copy: string) => {
      const metadata = { name: 'web', annotations: { [name]: copy } }
      const pod = { ...podOf(ready, `config-konor-${copy.repeat(10)}`), metadata }
      return {
        pod,
        workload: { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { template: pod } },
      }
    }
    const [before, after] = [deploy('True', 'a'), deploy('False', 'b')]
    blame.observe(before.workload, [before.pod], () => true)
    blame.markBaseline()
    return blame.otherCause(after.workload, [before.pod, after.pod], after.pod)
  }
  t.is(causeWith(true, 'checksum/config'), undefined)
  t.regex(causeWith(true, 'checksum/secret') ?? '', /changed too/)
  t.regex(causeWith(false, 'checksum/config') ?? '', /changed too/)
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
