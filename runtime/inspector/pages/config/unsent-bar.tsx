import '../../styles/changes.css'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { currentRoute, navigate } from '../../app/route.ts'
import { createStore, useStore } from '../../data/store.ts'
import { useResource } from '../../data/resource.ts'
import { useStoredDraft, useStoredDrafts } from '../../data/stored-drafts.ts'
import { namesText, pathHref, plural } from '../../parts/format-text.ts'
import { type Draft, DRAFT_PREFIX, draftName, unsentKeys } from './edits.ts'

/** Further ConfigSets are only counted, so that the bar stays small on a phone. */
const SETS_MAX = 2
/** The space between a focused field and the bar. */
const CLEARANCE_PX = 16

/** What blocks the edits of the open ConfigSet, or central's warnings about them. */
export const reviewProblem = createStore<{ readonly path: string; readonly text: string } | undefined>(
  undefined,
)
/** The ConfigSet whose review takes the focus as soon as it is shown. */
export const requestedReview = createStore<string | undefined>(undefined)

/** Keeps the unsent edits of all ConfigSets in sight, on every page. */
export function UnsentBar() {
  const problem = useStore(reviewProblem)
  const sets = useStoredDrafts<Draft>(DRAFT_PREFIX)
    .map(([path, draft]) => ({ path, count: unsentKeys(draft).length, dropped: draft.dropped }))
    .filter(({ count, dropped }) => count + dropped.length > 0)
    .toReversed()
    .toSorted((a, b) => Number(b.path === problem?.path) - Number(a.path === problem?.path))
  const bar = useUncoveredFocus(sets.length > 0)
  if (sets.length === 0) return null
  return (
    <aside ref={bar} class="unsent-bar" aria-label="Unsent changes" aria-live="polite">
      {sets.slice(0, SETS_MAX).map(set => (
        <UnsentSet key={set.path} {...set} problem={problem?.path === set.path ? problem.text : undefined} />
      ))}
      {sets.length > SETS_MAX && (
        <p>
          and edits in <a href="/config">{plural(sets.length - SETS_MAX, 'more ConfigSet')}</a>
        </p>
      )}
    </aside>
  )
}

interface UnsentSetProps extends Pick<Draft, 'dropped'> {
  readonly path: string
  readonly count: number
  readonly problem: string | undefined
}

function UnsentSet({ path, count, dropped, problem }: UnsentSetProps) {
  const [, keep] = useStoredDraft<Draft>(draftName(path))
  const status = useResource(`/config${path}/?limit=1`, { spansAllHistory: true }).problem?.status
  // Without its ConfigSet, an edit has no review in which to discard it.
  const isGone = status === 404 || status === 403
  const text = isGone ? 'This ConfigSet was deleted, or you may no longer view it.' : problem
  return (
    <>
      <p>
        <strong>{count > 0 ? plural(count, 'unsent change') : 'Discarded edit'}</strong> in{' '}
        <code>{path}</code>
        {text !== undefined && <span class="bad">{text}</span>}
        {dropped.length > 0 && (
          <span class="warn">The reload discarded your edit of {namesText(dropped, 3)}.</span>
        )}
      </p>
      {isGone ? (
        <button type="button" aria-label={`Discard the edits of ${path}`} onClick={() => keep(undefined)}>
          Discard
        </button>
      ) : (
        <a
          class="button"
          href={pathHref(path)}
          aria-label={`Review ${path}`}
          data-now
          onClick={event => count > 0 && openReview(event, path)}
        >
          Review
        </a>
      )}
    </>
  )
}

/** A new tab has no drafts, so the review always opens in this one. */
function openReview(event: MouseEvent, path: string): void {
  event.preventDefault()
  const route = currentRoute()
  if (route.path !== pathHref(path) || route.query.has('at')) navigate(pathHref(path))
  requestedReview.set(path)
}

/** Makes the browser scroll a focused field clear of the bar, also when the bar appears or grows over it. */
function useUncoveredFocus(isShown: boolean) {
  const bar = useRef<HTMLElement>(null)
  useLayoutEffect(() => {
    const { current: element } = bar
    if (element === null) return undefined
    const { style } = document.documentElement
    const observer = new ResizeObserver(() => {
      const { top, height } = element.getBoundingClientRect()
      style.scrollPaddingBottom = `${height + CLEARANCE_PX}px`
      const focused = document.querySelector('main :focus:not(dialog *)')
      const box = focused?.getBoundingClientRect()
      if (box && box.bottom > top && box.top < innerHeight) focused?.scrollIntoView({ block: 'nearest' })
    })
    observer.observe(element)
    return () => {
      observer.disconnect()
      style.scrollPaddingBottom = ''
    }
  }, [isShown])
  return bar
}
