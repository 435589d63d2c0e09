import { Fragment } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import type { CentralView } from '../../core/contract/fleet-views.ts'
import { connection, listen } from '../data/live.ts'
import { useMoment } from '../data/moment.ts'
import { Needs, useAskedNeeds } from '../data/needs.ts'
import { goOnAt, goOnElsewhere, otherCentrals } from '../data/other-centrals.ts'
import { cameFrom, isCutOff, session } from '../data/session.ts'
import { useStore } from '../data/store.ts'
import { hasUnsent } from '../data/unsent.ts'
import { useNow } from '../parts/time.tsx'
import { span } from '../parts/words.ts'
import { SignInPage } from '../pages/sign-in/sign-in-page.tsx'
import { listenToKeys } from './keys.tsx'
import { Navigation } from './navigation.tsx'
import { pageAt } from './pages.tsx'
import { labelColours } from './label-colours.ts'
import { here, useRoute, withQuery } from './route.ts'

export function App() {
  const who = useStore(session)
  const { state } = useStore(connection)
  if (who === undefined)
    return (
      <p class="quiet" role="status">
        {state === 'away' ? 'Central is unreachable. Retrying…' : 'Loading…'}
      </p>
    )
  return who === null ? <SignInPage /> : <Shell />
}

function Shell() {
  const { path } = useRoute()
  const who = useStore(session)
  useEffect(listen, [])
  useEffect(goOnElsewhere, [])
  useEffect(listenToKeys, [])
  // Somebody who hears the page is told where they are.
  useEffect(() => document.querySelector<HTMLElement>('h1')?.focus({ preventScroll: true }), [path])
  const needs = useAskedNeeds()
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
        <CutOff />
        {who?.warning !== undefined && (
          <p class="banner bad" role="status">
            {who.warning}
          </p>
        )}
        <Away />
        <Arrived />
        <Past />
        <main id="main">{pageAt(path)}</main>
      </div>
    </Needs.Provider>
  )
}

/** A page that holds what somebody typed is not taken away from them. */
function CutOff() {
  if (!useStore(isCutOff)) return null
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

/** A stream that ends because central takes up another role is open again by then: nobody need be told. */
const TOLD_AFTER_MS = 1_000

/** Central does not answer: how old is what one sees? */
function Away() {
  const { state, heardMs } = useStore(connection)
  const others = useStore(otherCentrals)
  const now = useNow(1_000)
  const awayMs = useRef(0)
  const isOut = useStore(isCutOff)
  if (state !== 'away') awayMs.current = now
  if (isOut || now - awayMs.current < TOLD_AFTER_MS) return null
  return (
    <p class="banner bad" role="status">
      Central is unreachable. This page was last updated {span(now - heardMs)} ago. Retrying automatically.
      {others.length > 0 &&
        (hasUnsent()
          ? ' This page will not fail over, because it has unsaved changes. To discard them, switch to '
          : ' If central stays unreachable, this page fails over to ')}
      {others.map((other, at) => (
        <Fragment key={other.url}>
          {at > 0 && (at === others.length - 1 ? ' or ' : ', ')}
          <Elsewhere central={other} />
        </Fragment>
      ))}
    </p>
  )
}

/** The same page at another central, which takes over the session of this one. */
function Elsewhere({ central }: { readonly central: CentralView }) {
  const go = (event: MouseEvent): void => {
    event.preventDefault()
    goOnAt(central)
  }
  return (
    <a href={`${central.url}${here()}`} onClick={go}>
      {central.name}
    </a>
  )
}

/** Said until somebody has read it. */
function Arrived() {
  const from = useStore(cameFrom)
  if (from === undefined) return null
  return (
    <p class="banner" role="status">
      This page failed over to {location.host} because {from} is unreachable.{' '}
      <button type="button" onClick={() => cameFrom.set(undefined)}>
        Dismiss
      </button>
    </p>
  )
}

/** The past looks like the past, and cannot be taken for the present. */
function Past() {
  const route = useRoute()
  const { seq } = useMoment()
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
