import type { DeploymentView } from '../../../core/contract/deployment-views.ts'
import { Panel } from '../../parts/panel.tsx'
import { deploymentHref } from '../../parts/format-text.ts'
import { LinkList } from '../../parts/links.tsx'

const NAMED_MAX = 10

export function dependenciesHref(path: string): string {
  return deploymentHref(path).replace('/deployments', '/dependencies')
}

interface LinksProps {
  readonly names: readonly string[]
  readonly hrefOf: (name: string) => string
  readonly countMax: number
}

/** A comma-separated list of links, truncated if it is long. */
export function Links({ names, hrefOf, countMax }: LinksProps) {
  return (
    <span class="reason">
      <LinkList names={names.slice(0, countMax)} hrefOf={hrefOf} />
      {names.length > countMax && ` and ${(names.length - countMax).toLocaleString()} more`}
    </span>
  )
}

/** Shows a deployment's dependencies and dependents, and links to the impact of a change. */
export function References({ of }: { readonly of: DeploymentView }) {
  const { path, needs, usedBy } = of
  const { share } = of.runningSettings ?? of
  const links = (names: readonly string[]) => (
    <Links {...{ names }} hrefOf={deploymentHref} countMax={NAMED_MAX} />
  )
  return (
    <Panel title="Dependencies" aside={<a href={dependenciesHref(path)}>View change impact</a>}>
      <p>Depends on: {needs.length === 0 ? 'no deployments that you can see' : links(needs)}.</p>
      <p>Used by: {usedBy.length === 0 ? 'no deployments that you can see' : links(usedBy)}.</p>
      {share.length > 0 && <p>Shared with: {share.join(', ')}.</p>}
    </Panel>
  )
}

/** Matches a reference in JSON. A string that looks like one has escaped quotes and does not match. */
const REFERENCE = /\{"\$output":"(\/[^"#\\]+#[^"\\]+)"\}/

export function hasReference(value: unknown): boolean {
  return REFERENCE.test(JSON.stringify(value) ?? '')
}

/** Renders an input value. Each reference, at any depth, links to its deployment. */
export function ValueWithReferences({ value }: { readonly value: unknown }) {
  return (
    <code class="value">
      {JSON.stringify(value)
        .split(REFERENCE)
        .map((part, at) =>
          at % 2 === 0 ? part : <a href={deploymentHref(part.split('#')[0] ?? '')}>{part}</a>,
        )}
    </code>
  )
}
