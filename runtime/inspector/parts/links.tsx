import { Fragment } from 'preact'
import { groupHref, nodeHref } from './format-text.ts'

export function GroupLink({ name }: { readonly name: string }) {
  return <a href={groupHref(name)}>{name}</a>
}

export function NodeLink({ name }: { readonly name: string }) {
  return <a href={nodeHref(name)}>{name}</a>
}

interface LinkListProps {
  readonly names: readonly string[]
  readonly hrefOf: (name: string) => string
}

export function LinkList({ names, hrefOf }: LinkListProps) {
  return names.map((name, at) => (
    <Fragment key={name}>
      {at > 0 && ', '}
      <a href={hrefOf(name)}>{name}</a>
    </Fragment>
  ))
}

/** Links to a form. The link leaves a historical view. */
export function StepLink({ href, children }: { readonly href: string; readonly children: string }) {
  return (
    <a class="step-link" href={href} data-now>
      {children}
    </a>
  )
}
