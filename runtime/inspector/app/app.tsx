import { Fragment } from 'preact'
import { useEffect, useLayoutEffect } from 'preact/hooks'
import type { CentralView } from '../../core/contract/fleet-views.ts'
import type { NeedsView } from '../../core/contract/overview-views.ts'
import { isCutOff } from '../data/api.ts'
import { connection, isUnreachable, listen } from '../data/live.ts'
import { usePointInTime } from '../data/point-in-time.ts'
import { Needs } from '../data/needs.ts'
import { useResource } from '../data/resource.ts'
import { failOverTo, watchForFailover, otherCentrals } from '../data/other-centrals.ts'
import { failedOverFrom, isSessionExpired, session } from '../data/session.ts'
import { useStore } from '../data/store.ts'
import { hasUnsavedInput } from '../data/unsaved-input.ts'
import { useNow } from '../parts/time.tsx'
import { LeftWriteBanners } from '../parts/write-result.tsx'
import { formatSpan } from '../parts/format-text.ts'
import { UnsentBar } from '../pages/config/unsent-bar.tsx'
import { SignInPage } from '../pages/sign-in/sign-in-page.tsx'
import { listenForShortcuts } from './shortcuts.tsx'
import { Navigation } from './navigation.tsx'
import { pageAt } from './pages.tsx'
import { currentHref, useRoute, withQuery } from './route.ts'
import { DialogHost } from '../parts/dialogs.tsx'

/** Above this luminance, black has more contrast than white. The better of the two always reaches 4.5:1 (WCAG 2). */
const LIGHT_LUMINANCE_MIN = 0.179

export function App() {
  const who = useStore(session)
  const isAway = useStore(isUnreachable)
  if (who === undefined)
    return (
      <p class="quiet" role="status">
        {isAway ? 'Central is unreachable. Retrying…' : 'Loading…'}
      </p>
    )
  return who === null ? <SignInPage /> : <Shell />
}

function Shell() {
  const { path } = useRoute()
  const who = useStore(session)
  useEffect(listen, [])
  useEffect(watchForFailover, [])
  useEffect(listenForShortcuts, [])
  // Focus the heading, so that screen readers announce the new page. A deferred effect could interrupt typing.
  useLayoutEffect(() => document.querySelector<HTMLElement>('h1')?.focus({ preventScroll: true }), [path])
  const needs = useResource<NeedsView>('/needs')
  return (
    <Needs.Provider value={needs}>
      <a class="skip" href="#main">
        Skip to main content
      </a>
      {who?.environment !== undefined && (
        <p class="environment" style={labelColours(who.environment.colour)}>
          {who.environment.label}
        </p>
      )}
      <Navigation />
      <div class="page">
        <SessionExpiredBanner />
        {who?.warning !== undefined && (
          <p class="banner bad" role="status">
            {who.warning}
          </p>
        )}
        <UnreachableBanner />
        <LeftWriteBanners />
        <CutOffBanner />
        <FailedOverBanner />
        <HistoricalViewBanner />
        <main id="main">
          {pageAt(path)}
          <DialogHost />
        </main>
        <UnsentBar />
      </div>
    </Needs.Provider>
  )
}

/** A page with unsaved input stays open after the session expires. */
function SessionExpiredBanner() {
  if (!useStore(isSessionExpired)) return null
  return (
    <p class="banner bad" role="status">
      Your session has expired. To keep your unsaved changes,{' '}
      <a href="/" target="_blank" rel="noreferrer">
        sign in in another tab
      </a>
      , then continue here.
    </p>
  )
}

/** Banner for an unreachable central. Shows the age of the displayed data. */
function UnreachableBanner() {
  const { lastSeenMs } = useStore(connection)
  const others = useStore(otherCentrals)
  const now = useNow(1_000)
  const isAway = useStore(isUnreachable)
  const isOut = useStore(isSessionExpired)
  if (isOut || !isAway) return null
  return (
    <p class="banner bad" role="status">
      Central is unreachable. This page was last updated {formatSpan(now - lastSeenMs)} ago. Retrying
      automatically.
      {others.length > 0 &&
        (hasUnsavedInput()
          ? ' This page will not fail over, because it has unsaved changes. To discard them, switch to '
          : ' If central stays unreachable, this page fails over to ')}
      <FailoverLinks centrals={others} />
    </p>
  )
}

/** The page does not move automatically, because it cannot learn whether another central is cut off too. */
function CutOffBanner() {
  const others = useStore(otherCentrals)
  if (!useStore(isCutOff)) return null
  return (
    <p class="banner bad" role="status">
      This central has no contact with a leader, so this page may be out of date.
      {others.length > 0 && ' You can switch to '}
      <FailoverLinks centrals={others} />
    </p>
  )
}

function FailoverLinks({ centrals }: { readonly centrals: readonly CentralView[] }) {
  return (
    <>
      {centrals.map((other, at) => (
        <Fragment key={other.url}>
          {at > 0 && (at === centrals.length - 1 ? ' or ' : ', ')}
          <FailoverLink central={other} />
        </Fragment>
      ))}
    </>
  )
}

/** Links to the same page on another central, which continues this session. */
function FailoverLink({ central }: { readonly central: CentralView }) {
  const go = (event: MouseEvent): void => {
    event.preventDefault()
    failOverTo(central)
  }
  return (
    <a href={`${central.url}${currentHref()}`} onClick={go}>
      {central.name}
    </a>
  )
}

/** Failover banner. Stays until the user dismisses it. */
function FailedOverBanner() {
  const from = useStore(failedOverFrom)
  if (from === undefined) return null
  return (
    <p class="banner" role="status">
      This page failed over to {location.host} because {from} is unreachable.{' '}
      <button type="button" onClick={() => failedOverFrom.set(undefined)}>
        Dismiss
      </button>
    </p>
  )
}

/** Marks a historical view, so that it is not mistaken for the current state. */
function HistoricalViewBanner() {
  const route = useRoute()
  const { seq } = usePointInTime()
  if (seq === undefined) return null
  return (
    <p class="banner past" role="status">
      You are viewing the state at journal record {seq}. This view is read-only.{' '}
      <a href={withQuery(route, { at: null })} data-now>
        Return to the present
      </a>
    </p>
  )
}

/** Returns the `--label` color as an opaque background, with black or white text. */
function labelColours(colour: string | undefined): { background?: string; color?: string } {
  const canvas = document.createElement('canvas').getContext('2d')
  if (colour === undefined || canvas === null || !CSS.supports('color', colour)) return {}
  canvas.fillStyle = colour
  canvas.fillRect(0, 0, 1, 1)
  const [red = 0, green = 0, blue = 0] = canvas.getImageData(0, 0, 1, 1).data
  const luminance = 0.2126 * linear(red) + 0.7152 * linear(green) + 0.0722 * linear(blue)
  return {
    background: `rgb(${red} ${green} ${blue})`,
    color: luminance > LIGHT_LUMINANCE_MIN ? 'black' : 'white',
  }
}

function linear(byte: number): number {
  const share = byte / 255
  return share <= 0.04045 ? share / 12.92 : ((share + 0.055) / 1.055) ** 2.4
}
