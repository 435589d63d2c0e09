import { nodeAddress } from '../../../../actors/domain/addresses.ts'
import { contextAt, contextOf } from '../../../core/kernel/actor-record.ts'
import type { GroupFacts } from './group-facts.ts'

/** Returns the command that admits more nodes. An ordinary token admits one pod, and central never removes it. */
export function tokenFix({ view, group: { name } }: Pick<GroupFacts, 'view' | 'group'>): string {
  const tokens = view
    .list('token')
    .map(record => contextOf(record))
    .filter(({ group }) => group === name)
  const nodes = view.listBelow(`sub/${name}/`).map(one => contextAt(view, nodeAddress(contextOf(one).node)))
  const known = [...tokens, ...nodes]
  if (known.some(one => one?.ephemeral === true)) return `konor token create ${name} --ephemeral`
  return `konor token create ${name} # add --ephemeral for pods and containers`
}
