import type { ComponentChildren } from 'preact'
import { FINDING_GROUPS_MAX, unreplacedWarnings } from '../../core/contract/preview-warnings.ts'
import type { FindingView } from '../../core/contract/protection-views.ts'
import type { DiffView } from '../../core/contract/views.ts'
import { Copyable } from './action.tsx'
import { namesText } from './format-text.ts'
import { Warnings } from './panel.tsx'
import { Status } from './status.tsx'

interface FindingProps {
  readonly of: FindingView
  /** Names the groups that have it. */
  readonly children?: ComponentChildren
}

/** An item of a list with the class `finding-list`. A note shows its fix only on request. */
export function Finding({ of: { level, code, text, fix }, children }: FindingProps) {
  const remedy = <Copyable text={fix} />
  return (
    <li data-level={level}>
      <p>
        <Status is={level} /> <code>{code}</code> {children}
      </p>
      {level === 'note' ? (
        <details>
          <summary>{text}.</summary>
          {remedy}
        </details>
      ) : (
        <div>
          <p>{text}.</p>
          {remedy}
        </div>
      )}
    </li>
  )
}

interface WithWarningsProps {
  readonly of: Pick<DiffView, 'warnings' | 'protection'>
  /** The changes of the preview. */
  readonly children?: ComponentChildren
}

/** A preview's warnings concern the change, so they come before it. Its findings concern the groups, and come after it. */
export function WithWarnings({ of, children }: WithWarningsProps) {
  const { protection = [] } = of
  return (
    <>
      <Warnings of={unreplacedWarnings(of)} />
      {children}
      {protection.length > 0 && (
        <>
          <h3>Protection</h3>
          <ul class="finding-list" aria-label="Findings">
            {protection.map(({ groups: [first, ...others], ...finding }) => (
              <Finding key={finding.code} of={finding}>
                <span class="quiet">
                  in {first}
                  {others.length > 0 && `, and also in ${namesText(others, FINDING_GROUPS_MAX)}`}
                </span>
              </Finding>
            ))}
          </ul>
          <p class="quiet">Findings do not prevent you from continuing.</p>
        </>
      )}
    </>
  )
}
