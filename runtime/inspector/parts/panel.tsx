import type { ComponentChildren } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { Resource } from '../data/resource.ts'
import { formatSpan } from './format-text.ts'
import { Problem, problemOf } from '../data/api.ts'

interface PanelProps {
  readonly title: string
  /** Actions for the whole panel, shown next to the title. */
  readonly aside?: ComponentChildren
  /** `main` is the page's primary content and appears on a card. `minor` is reference information. */
  readonly weight?: 'main' | 'minor' | undefined
  readonly children: ComponentChildren
}

export function Panel({ title, aside, weight, children }: PanelProps) {
  return (
    <section class="panel" data-weight={weight} aria-label={title}>
      <header>
        <h2>{title}</h2>
        {aside}
      </header>
      {children}
    </section>
  )
}

interface LoadedProps<Body> {
  readonly of: Resource<Body>
  /** Renders the loaded data. */
  readonly children: (data: Body) => ComponentChildren
}

/** Renders a resource once it has loaded, or its error. Stale data stays visible with a warning. */
export function Loaded<Body>({ of: { data, problem, atMs }, children }: LoadedProps<Body>) {
  if (data === undefined)
    return problem === undefined ? <p class="quiet">Loading…</p> : <ProblemNotice problem={problem} />
  const isOld = problem !== undefined && atMs > 0
  return (
    <>
      {isOld && (
        <p class="note warn">
          Last updated {formatSpan(Date.now() - atMs)} ago. Refresh failed: {problem.message}
        </p>
      )}
      {children(data)}
    </>
  )
}

export function ProblemNotice({
  problem,
}: {
  readonly problem: {
    readonly message: string
    readonly errors: readonly string[]
    readonly job?: string | undefined
  }
}) {
  return (
    <div class="note bad" role="alert">
      <p>{problem.message}</p>
      {problem.job !== undefined && (
        <p>
          <a href={`/jobs/${problem.job}`}>View the conflicting job</a>
        </p>
      )}
      {problem.errors.length > 0 && (
        <ul>
          {problem.errors.map(error => (
            <li key={error}>{error}</li>
          ))}
        </ul>
      )}
    </div>
  )
}

interface HeadingProps {
  /** The name of the page's resource. */
  readonly title: string
  /** The resource's kind. Omitted for lists. */
  readonly kind?: string
  readonly aside?: ComponentChildren
  readonly children?: ComponentChildren
}

/** The page's heading. It also sets the window title. */
export function Heading({ title, kind, aside, children }: HeadingProps) {
  useEffect(() => {
    document.title = `${title} · Konorkestra`
  }, [title])
  // A heading that waits for its data appears after the navigation, when nothing has the focus.
  const heading = useRef<HTMLHeadingElement>(null)
  useLayoutEffect(() => {
    if (document.activeElement === document.body) heading.current?.focus({ preventScroll: true })
  }, [])
  return (
    <header class="heading">
      <h1 ref={heading} tabIndex={-1}>
        {title}
      </h1>
      {kind !== undefined && <span class="quiet">{kind}</span>}
      {children}
      {aside !== undefined && <span class="aside">{aside}</span>}
    </header>
  )
}

export function Warnings({ of = [] }: { readonly of: readonly string[] | undefined }) {
  return of.map(warning => (
    <p key={warning} class="note warn">
      {warning}
    </p>
  ))
}

/** Takes the keyboard focus when it appears. On a narrow screen, a result is below its form and out of view. */
export function FocusedHeading({ children }: { readonly children: ComponentChildren }) {
  const heading = useRef<HTMLHeadingElement>(null)
  useLayoutEffect(() => heading.current?.focus(), [])
  return (
    <h2 ref={heading} tabIndex={-1}>
      {children}
    </h2>
  )
}

/** Returns a notice about the latest failed attempt, and a function that makes an attempt. */
export function useAttempt(): readonly [ComponentChildren, (act: () => Promise<unknown>) => Promise<void>] {
  const [problem, setProblem] = useState<Problem>()
  const attempt = async (act: () => Promise<unknown>): Promise<void> => {
    setProblem(undefined)
    try {
      await act()
    } catch (thrown) {
      setProblem(problemOf(thrown))
    }
  }
  return [problem !== undefined && <ProblemNotice problem={problem} />, attempt]
}
