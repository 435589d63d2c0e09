import { Fragment } from 'preact'
import type { DeploymentView } from '../../../core/contract/deployment-views.ts'
import { Panel } from '../../parts/panel.tsx'
import { deploymentHref } from '../../parts/words.ts'

const NAMED_MAX = 10

export function dependenciesHref(path: string): string {
  return deploymentHref(path).replace('/deployments', '/dependencies')
}

interface LinksProps {
  readonly names: readonly string[]
  readonly hrefOf: (name: string) => string
  readonly countMax: number
}

/** Names in a row, each a link; of very many, the first. */
export function Links({ names, hrefOf, countMax }: LinksProps) {
  return (
    <span class="reason">
      {names.slice(0, countMax).map((name, at) => (
        <Fragment key={name}>
          {at > 0 && ', '}
          <a href={hrefOf(name)}>{name}</a>
        </Fragment>
      ))}
      {names.length > countMax && ` and ${(names.length - countMax).toLocaleString()} more`}
    </span>
  )
}

/** What a deployment needs, what uses it, and the way to what a change would touch. */
export function References({ of: { path, needs, usedBy, share } }: { readonly of: DeploymentView }) {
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

/** A reference as JSON writes it. A text that looks like one has its quotes escaped, and is not found. */
const REFERENCE = /\{"\$output":"(\/[^"#\\]+#[^"\\]+)"\}/

export function hasReference(value: unknown): boolean {
  return REFERENCE.test(JSON.stringify(value) ?? '')
}

/** A chosen value in which each reference, however deep, is a link to the deployment that gives it. */
export function Referring({ value }: { readonly value: unknown }) {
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
