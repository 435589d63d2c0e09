import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import type { JobLogView } from '../../../core/contract/deployment-views.ts'
import { useResource } from '../../data/resource.ts'
import { LiveOnly } from '../../parts/action.tsx'
import { Loaded, Panel } from '../../parts/panel.tsx'

/** Within this distance of the end, the view follows new lines. */
const NEAR_END_PX = 24

interface JobLogProps {
  readonly job: string
  /** Shows only the parts about this deployment. */
  readonly path?: string
  readonly aside?: ComponentChildren
}

/** Shows the engine output of a job. */
export function JobLog({ job, path, aside }: JobLogProps) {
  return (
    <Panel title="Log" aside={aside}>
      <LiveOnly what="Logs">
        <Parts job={job} only={path} />
      </LiveOnly>
    </Panel>
  )
}

/** Polls instead of streaming, because a stream would use one of the browser's six connections in each tab. */
function Parts({ job, only }: { readonly job: string; readonly only: string | undefined }) {
  const log = useResource<JobLogView>(`/jobs/${encodeURIComponent(job)}/log`, {
    changesContinuously: ({ isEnded }) => !isEnded,
  })
  return (
    <Loaded of={log}>
      {({ parts, isEnded }) => {
        const shown = parts.filter(({ path, lines }) => path === (only ?? path) && lines.length > 0)
        if (shown.length === 0) return <p class="quiet">No engine output{isEnded ? '' : ' yet'}.</p>
        return shown.map(({ id, path, step, on, lines }) => (
          <Part key={id} title={`${step} ${only === undefined ? `of ${path} ` : ''}on ${on}`} lines={lines} />
        ))
      }}
    </Loaded>
  )
}

/** Follows new lines until the user scrolls up. */
function Part({ title, lines }: { readonly title: string; readonly lines: readonly string[] }) {
  const box = useRef<HTMLPreElement>(null)
  const isFollowing = useRef(true)
  useLayoutEffect(() => {
    if (isFollowing.current) box.current?.scrollTo({ top: box.current.scrollHeight })
  }, [lines.length])
  return (
    <>
      <h3 class="reason">{title}</h3>
      <pre
        ref={box}
        class="engine-text wrapped log"
        tabIndex={0}
        role="group"
        aria-label={title}
        onScroll={({ currentTarget: { scrollHeight, scrollTop, clientHeight } }) => {
          isFollowing.current = scrollHeight - scrollTop - clientHeight < NEAR_END_PX
        }}
      >
        {lines.join('\n')}
      </pre>
    </>
  )
}
