import type { ChartDrawing, DrawnState, DrawnText } from './chart-drawing.ts'
import { escaped } from './shapes.ts'

const STYLE = `
text { font: 12px system-ui, sans-serif; text-anchor: middle; fill: #1c2733 }
rect { fill: #fff; stroke: #8494a5; stroke-width: 1.5 }
.beginning rect { fill: #1c2733; stroke: none }
.any rect { stroke-dasharray: 4 3 }
.transition { fill: none; stroke: #5b6b7c }
.words { font-size: 11px; fill: #4a5a6a }
marker path { fill: #5b6b7c }`

/** A chart as an SVG file that stands by itself. */
export function chartSvg({ width, height, states, transitions }: ChartDrawing): string {
  const size = `${Math.ceil(width)} ${Math.ceil(height)}`
  const [wide, high] = size.split(' ')
  return `${[
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${size}" width="${wide}" height="${high}">`,
    `<style>${STYLE}\n</style>`,
    '<defs><marker id="arrow" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="7" markerHeight="7" orient="auto"><path d="M0 0 8 4 0 8Z"/></marker></defs>',
    ...states.map(stateOf),
    ...transitions.map(
      ({ path, lines }) =>
        `<path class="transition" d="${path}" marker-end="url(#arrow)"/>${lines.map(line => textOf(line, ' class="words"')).join('')}`,
    ),
    '</svg>',
  ].join('\n')}\n`
}

function stateOf({ mark, borders, title }: DrawnState): string {
  const rects = borders.map(
    ({ x, y, width, height, rx }) =>
      `<rect x="${tenth(x)}" y="${tenth(y)}" width="${tenth(width)}" height="${tenth(height)}" rx="${rx}"/>`,
  )
  return `<g class="${mark ?? 'state'}">${rects.join('')}${title.text === '' ? '' : textOf(title)}</g>`
}

function textOf({ text, x, y }: DrawnText, attributes = ''): string {
  return `<text${attributes} x="${tenth(x)}" y="${tenth(y)}">${escaped(text)}</text>`
}

/** Finer than that nobody sees. */
function tenth(value: number): number {
  return Math.round(value * 10) / 10
}
