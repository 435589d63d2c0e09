// The CLI and the web UI describe a deployment's settings in the same way.

import type { CborValue } from '../../../actors/domain/canonical/cbor-value.ts'
import type { DeploymentSettings, DeploymentView } from './deployment-views.ts'
import type { EntryDiff } from './diff-views.ts'

/** Returns the groups that get a deployment's outputs. */
export function receiversOf({ for: named, layeredBy = [] }: Pick<DeploymentView, 'for' | 'layeredBy'>) {
  return [...named, ...layeredBy]
}

/** Returns the requested settings that are not in effect. */
export function requestedChanges(view: DeploymentView): readonly EntryDiff[] {
  return view.runningSettings === undefined ? [] : settingChanges(view.runningSettings, view)
}

/** An input's key is `with.NAME`. */
export function settingChanges(
  running: Partial<DeploymentSettings>,
  requested: Partial<DeploymentSettings>,
): readonly EntryDiff[] {
  const [before, after] = [byKey(running), byKey(requested)]
  return [...new Set([...before.keys(), ...after.keys()])].flatMap((key): EntryDiff[] => {
    const [was, is] = [before.get(key), after.get(key)]
    if (JSON.stringify(was) === JSON.stringify(is)) return []
    const op = was === undefined ? 'added' : is === undefined ? 'removed' : 'changed'
    return [{ key, op, ...(was !== undefined && { before: was }), ...(is !== undefined && { after: is }) }]
  })
}

function byKey(settings: Partial<DeploymentSettings>): ReadonlyMap<string, CborValue> {
  const inputs = Object.entries(settings.with ?? {}).map(([name, value]) => [`with.${name}`, value] as const)
  const others = (['for', 'share', 'prefix', 'upgrade'] as const)
    .filter(name => (settings[name]?.length ?? 0) > 0)
    .map(name => [name, settings[name] ?? null] as const)
  return new Map<string, CborValue>([...inputs, ...others])
}
