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
    ...states.map(stateOf),
    ...transitions.map(arrowOf),
    ...transitions.map(labelOf),
    '</svg>',
  ].join('\n')}\n`
}

function stateOf({ mark, borders, title, notes, isUsual }: DrawnState): string {
  const rects = borders.map(border => rectOf(border)).join('')
  const texts = `${title.text === '' ? '' : textOf(title)}${wordsOf(notes)}`
  return `<g class="${mark ?? 'state'}${isUsual ? ' usual' : ''}">${rects}${texts}</g>`
}

function arrowOf({ path, isUsual }: DrawnTransition): string {
  return `<path class="transition${isUsual ? ' usual' : ''}" d="${path}" marker-end="url(#arrow)"/>`
}

function labelOf({ plates, lines }: DrawnTransition): string {
  return `${plates.map(plate => rectOf(plate, ' class="plate"')).join('')}${wordsOf(lines)}`
}

function rectOf({ x, y, width, height, rx }: DrawnBorder, attributes = ''): string {
  return `<rect${attributes} x="${tenth(x)}" y="${tenth(y)}" width="${tenth(width)}" height="${tenth(height)}" rx="${rx}"/>`
}

function wordsOf(lines: readonly DrawnText[]): string {
  return lines.map(line => textOf(line, ' class="words"')).join('')
}

function textOf({ text, x, y }: DrawnText, attributes = ''): string {
  return `<text${attributes} x="${tenth(x)}" y="${tenth(y)}">${escaped(text)}</text>`
}

/** Finer precision is not visible. */
function tenth(value: number): number {
  return Math.round(value * 10) / 10
}
