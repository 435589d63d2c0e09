import type {
  StatechartDrawing,
  DrawnBorder,
  DrawnState,
  DrawnText,
  DrawnTransition,
} from './statechart-drawing.ts'
import { escaped } from './shapes.ts'

const STYLE = `
text { font: 14px system-ui, sans-serif; text-anchor: middle; fill: #1c2733 }
rect { fill: #fff; stroke: #a9b4c0 }
.usual rect { stroke: #1c2733; stroke-width: 1.5 }
.beginning rect { fill: #1c2733; stroke: none }
.any rect { stroke-dasharray: 4 3 }
.transition { fill: none; stroke: #a9b4c0 }
.transition.usual { stroke: #1c2733; stroke-width: 2 }
.plate { stroke: none }
.words { font-size: 12px; fill: #4a5a6a }
g > .words { text-anchor: start }
marker path { fill: #5b6b7c }`

/** Renders a statechart as a standalone SVG file. */
export function statechartSvg({ width, height, states, transitions }: StatechartDrawing): string {
  const size = `${Math.ceil(width)} ${Math.ceil(height)}`
  const [wide, high] = size.split(' ')
  return `${[
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${size}" width="${wide}" height="${high}">`,
    `<style>${STYLE}\n</style>`,
    '<defs><marker id="arrow" viewBox="0 0 8 8" refX="7" refY="4" markerUnits="userSpaceOnUse" markerWidth="9" markerHeight="9" orient="auto"><path d="M0 0 8 4 0 8Z"/></marker></defs>',
    `<rect class="plate" width="${wide}" height="${high}"/>`,
    ...states.map(stateSvg),
    ...transitions.map(arrowSvg),
    ...transitions.map(labelSvg),
    '</svg>',
  ].join('\n')}\n`
}

function stateSvg({ mark, borders, title, notes, isMainPath }: DrawnState): string {
  const rects = borders.map(border => rectSvg(border)).join('')
  const texts = `${title.text === '' ? '' : textSvg(title)}${linesSvg(notes)}`
  return `<g class="${mark ?? 'state'}${isMainPath ? ' usual' : ''}">${rects}${texts}</g>`
}

function arrowSvg({ path, isMainPath }: DrawnTransition): string {
  return `<path class="transition${isMainPath ? ' usual' : ''}" d="${path}" marker-end="url(#arrow)"/>`
}

function labelSvg({ labelBackgrounds, lines }: DrawnTransition): string {
  return `${labelBackgrounds.map(plate => rectSvg(plate, ' class="plate"')).join('')}${linesSvg(lines)}`
}

function rectSvg({ x, y, width, height, rx }: DrawnBorder, attributes = ''): string {
  const position = `x="${roundToTenth(x)}" y="${roundToTenth(y)}"`
  const size = `width="${roundToTenth(width)}" height="${roundToTenth(height)}"`
  return `<rect${attributes} ${position} ${size} rx="${rx}"/>`
}

function linesSvg(lines: readonly DrawnText[]): string {
  return lines.map(line => textSvg(line, ' class="words"')).join('')
}

function textSvg({ text, x, y }: DrawnText, attributes = ''): string {
  return `<text${attributes} x="${roundToTenth(x)}" y="${roundToTenth(y)}">${escaped(text)}</text>`
}

/** Finer precision is not visible. */
function roundToTenth(value: number): number {
  return Math.round(value * 10) / 10
}
