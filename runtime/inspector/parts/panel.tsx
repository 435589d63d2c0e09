import type { ComponentChildren } from 'preact'
import { useEffect } from 'preact/hooks'
import type { Resource } from '../data/resource.ts'
import { span } from './words.ts'

interface PanelProps {
  readonly title: string
  /** Beside the title: what can be done with all of it. */
  readonly aside?: ComponentChildren
  /** `main` is what the page was opened for, and stands on a card; `minor` is there to be looked up. */
  readonly weight?: 'main' | 'minor' | undefined
  /** Marks the edge of a section that holds trouble or waits for a person. Its words must say so too. */
  readonly tone?: 'waits' | 'warn' | 'bad' | undefined
  readonly children: ComponentChildren
}

export function Panel({ title, aside, weight, tone, children }: PanelProps) {
  return (
    <section class="panel" data-weight={weight} data-tone={tone} aria-label={title}>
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
  /** What is said where there is nothing. */
  readonly children: (data: Body) => ComponentChildren
}

/** What was asked for once it is there; a refusal in its own words; what is old says so and stays. */
export function Loaded<Body>({ of: { data, problem, atMs }, children }: LoadedProps<Body>) {
  if (data === undefined)
    return problem === undefined ? <p class="quiet">Loading…</p> : <ProblemNotice problem={problem} />
  const isOld = problem !== undefined && atMs > 0
  return (
    <>
      {isOld && (
        <p class="note warn">
          Last updated {span(Date.now() - atMs)} ago. Refresh failed: {problem.message}
        </p>
      )}
      {children(data)}
    </>
  )
}

export function ProblemNotice({
  problem,
}: {
  readonly problem: { readonly message: string; readonly errors: readonly string[] }
}) {
  return (
    <div class="note bad" role="alert">
      <p>{problem.message}</p>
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
  /** The object that the page is about. */
  readonly title: string
  /** What it is; left out for lists. */
  readonly kind?: string
  readonly aside?: ComponentChildren
  readonly children?: ComponentChildren
}

/** Names the object of a page, also in the title of the window. */
export function Heading({ title, kind, aside, children }: HeadingProps) {
  useEffect(() => {
    document.title = `${title} · Konorkestra`
  }, [title])
  return (
    <header class="heading">
      <h1 tabIndex={-1}>{title}</h1>
      {kind !== undefined && <span class="quiet">{kind}</span>}
      {children}
      {aside !== undefined && <span class="aside">{aside}</span>}
    </header>
  )
}
