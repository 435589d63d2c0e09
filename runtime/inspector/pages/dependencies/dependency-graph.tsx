import { type ComponentChild, h } from 'preact'
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import type { DependenciesView } from '../../../core/contract/platform-views.ts'
import type { Placed } from '../../../core/drawing/statechart-drawing.ts'
import { offerOf, pictureOf } from '../../../core/drawing/dependency-picture.ts'
import { type Box, folderOf } from '../../../core/drawing/collapse-dependencies.ts'
import type { Shape } from '../../../core/drawing/shapes.ts'
import { withQuery } from '../../app/route.ts'
import { placeInWorker } from '../../statechart/statechart.tsx'
import { deploymentHref } from '../../parts/format-text.ts'

/** Text is unreadable below this scale, so a wider graph scrolls. */
const SCALE_MIN = 0.85

interface DependencyGraphProps {
  readonly view: DependenciesView
  readonly selected: string | undefined
}

/** The graph of `konor get dependencies -o svg`, with links. */
export function DependencyGraph({ view, selected }: DependencyGraphProps) {
  const picture = useMemo(() => pictureOf(view, selected), [view, selected])
  const key = JSON.stringify(picture.graph)
  const [laid, setLaid] = useState<{ readonly key: string; readonly placed?: Placed }>()
  useEffect(() => {
    let isGone = false
    placeInWorker(picture.graph).then(
      placed => isGone || setLaid({ key, placed }),
      () => isGone || setLaid({ key }),
    )
    return () => {
      isGone = true
    }
  }, [key])
  // Keep the previous graph while the next one is laid out.
  const shown = useRef<Shape | undefined>(undefined)
  if (laid?.key === key) shown.current = laid.placed && picture.shapes(laid.placed, hrefOf)
  const svg = shown.current
  if (svg === undefined)
    return <p class="quiet">{laid?.key === key ? 'The graph could not be drawn.' : 'Drawing the graph…'}</p>
  const width = Number(svg.attributes?.['width'])
  const style = { width: '100%', height: 'auto', maxWidth: `${width}px`, minWidth: `${width * SCALE_MIN}px` }
  return (
    <>
      <p class="quiet">
        Arrows show the flow of outputs. Deployments on the left are created first and deleted last.
        {picture.isFolded && ' A stacked box represents several deployments and links to their list.'}
      </p>
      <div class="scrolling" tabIndex={0} role="group" aria-label="Dependency graph">
        {h('svg', { ...svg.attributes, style }, svg.children?.map(elementOf))}
      </div>
    </>
  )
}

function elementOf({ tag, attributes, fill, stroke, text, children }: Shape): ComponentChild {
  const style = { ...(fill && { fill: `var(--${fill})` }), ...(stroke && { stroke: `var(--${stroke})` }) }
  return h(tag, { ...attributes, style }, text, children?.map(elementOf))
}

function hrefOf(box: Box): string {
  if (box.length === 1) return deploymentHref(folderOf(box))
  const list = { path: '/deployments', query: new URLSearchParams() }
  return withQuery(list, { below: folderOf(box), uses: offerOf(box) ?? null })
}
