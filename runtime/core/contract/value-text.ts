// Wording about values that the CLI and the inspector share.

import type { DiffView } from './diff-views.ts'
import type { UsageView, ValuesView } from './value-views.ts'

/** Such as `/shop/eu where region=eu`. */
export function layerText(path: string, where: string | undefined): string {
  return where === undefined ? path : `${path} where ${where}`
}

/** Names the nodes of each entry of `groups`: `shop`, `shop (region=eu)` or `shop (other nodes)`. */
export function withNodeScopeNames({
  groups,
}: DiffView): readonly (DiffView['groups'][number] & { readonly name: string })[] {
  const split = new Set(groups.filter(({ variant }) => variant !== undefined).map(({ group }) => group))
  return groups.map(one => ({
    ...one,
    name: split.has(one.group) ? `${one.group} (${one.variant ?? 'other nodes'})` : one.group,
  }))
}

export function noEffectText(groups: string, overriddenBy: readonly string[] = []): string {
  return `no effect in ${groups}${overriddenBy.length > 0 ? `: overridden by ${overriddenBy.join(', ')}` : ''}`
}

export function uncheckedText(groups: string): string {
  return `effect not checked in ${groups}: the size limit was reached`
}

/** States the revision that a node runs, and the committed one if it differs. */
export function runningText(node: string, { group, revision, committed }: ValuesView): string {
  if (revision === null) return `${node} runs no revision of ${group}`
  const other = committed === null || committed === revision ? '' : `, but revision ${committed} is committed`
  return `${node} runs revision ${revision} of ${group}${other}`
}

export function processesText({ processes }: UsageView): string {
  return (
    processes.map(({ name, nodes }) => `${name} on ${nodes} ${nodes === 1 ? 'node' : 'nodes'}`).join(', ') ||
    'none known'
  )
}

export function overriddenText({ overridden }: UsageView): string {
  if (overridden === undefined) return 'not visible to you'
  const texts = overridden.map(({ by, where, keys, count }) => {
    const more = count > keys.length ? ` and ${count - keys.length} more` : ''
    return `${keys.join(', ')}${more} by ${layerText(by, where)}`
  })
  return texts.join('; ') || 'none'
}
